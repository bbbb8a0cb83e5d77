/** Runs the staging script in a real shell, with stubs in the place of pcs and Pacemaker's tools. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExecResult } from "../../../provider/src/ssh/exec";

interface StubRun {
  result: ExecResult;
  /** The changed CIB that crm_simulate was given, if it ran. */
  simulated: string | undefined;
}

/** The stubs depend only on the script and its variables, so each combination of the two runs once. */
export class StubShell {
  private readonly runs = new Map<string, Promise<StubRun>>();

  async run(script: string, env: Record<string, string>): Promise<StubRun> {
    // The boundary and the id of the runner are random. They get numbers, which are translated back in the output.
    const randomId = /(?<=-)[0-9a-f]{24}\b/g;
    const ids = [...new Set(script.match(randomId))];
    const numbered = script.replace(randomId, (id) => String(ids.indexOf(id)).padStart(24, "0"));
    const key = createHash("sha1").update(numbered).update(JSON.stringify(env)).digest("hex");
    if (!this.runs.has(key)) this.runs.set(key, runWithStubs(numbered, env));
    const { result, simulated } = await this.runs.get(key)!;
    return { result: { ...result, stdout: result.stdout.replace(randomId, (id) => ids[Number(id)] ?? id) }, simulated };
  }
}

async function runWithStubs(script: string, env: Record<string, string>): Promise<StubRun> {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-stubs-"));
  try {
    writeStubs(folder);
    const copy = join(folder, "copy");
    const result = await runScript(script, folder, { ...env, COPY: copy });
    return { result, simulated: existsSync(copy) ? readFileSync(copy, "utf8") : undefined };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function writeStubs(folder: string): void {
  const stub = (name: string, text: string): void => {
    const path = join(folder, name);
    writeFileSync(path, `#!/bin/sh\n${text}`);
    chmodSync(path, 0o755);
  };
  const record = `printf '<command argv="%s"/>\\n' "$(printf '%s\\0' "$@" | base64 -w0)" >>"$file"\n`;
  const refuse = `case "$*" in *"$REFUSED"*) printf '%s\\n' "$REFUSAL" >&2; exit "$REFUSED_CODE";; esac\n`;
  stub("pcs", `[ "$1" = -f ] || exit 99\nfile=$2; shift 2\n${refuse}${record}`);
  // What it reads is written down as if it had been an argument.
  const spelled = `left=$#\nwhile [ "$left" -gt 0 ]; do word=$1; shift; left=$((left - 1)); case $word in --xml-pipe) set -- "$@" --xml-text "$(cat)";; *) set -- "$@" "$word";; esac; done\n`;
  stub("cibadmin", `file=$CIB_file\n${spelled}set -- cibadmin "$@"\n${refuse}${record}`);
  stub(
    "crm_verify",
    `case "$2" in */old.xml) printf %s "$VERIFY_OLD"; exit "$VERIFY_OLD_CODE";; */reference.xml) printf %s "$VERIFY_REFERENCE"; exit 78;; *) printf %s "$VERIFY_NEW"; exit "$VERIFY_NEW_CODE";; esac\n`,
  );
  const simulation = (actions: string): string =>
    `printf '<pacemaker-result><actions>%s</actions></pacemaker-result>\\n' "${actions}"`;
  stub(
    "crm_simulate",
    `[ "$3 $4" = "--run --output-as=xml" ] || exit 99\ncase "$2" in */old.xml) ${simulation("$ACTIONS_OLD")};; *) cp "$2" "$COPY"; ${simulation("$ACTIONS_NEW")};; esac\necho 'beside the XML' >&2\n`,
  );
  stub(
    "crm_diff",
    `cmp -s "$2" "$4" && exit 0\necho '<diff format="2">'\ntail -n "+$(($(wc -l <"$2") + 1))" "$4"\necho '</diff>'\nexit 1\n`,
  );
}

/** Runs the staging script in a real shell, with the stubs before all else in its PATH. */
export function runScript(script: string, stubs: string, env: NodeJS.ProcessEnv = {}): Promise<ExecResult> {
  const line = "PATH=/usr/sbin:/usr/bin:/sbin:/bin\n";
  if (!script.includes(line)) throw new Error("the script sets no PATH");
  const child = spawn("/bin/sh", ["-s"], { env: { PATH: process.env.PATH, TMPDIR: tmpdir(), ...env } });
  child.stdin.on("error", () => undefined);
  child.stdin.end(script.replace(line, () => `PATH='${stubs}':/usr/sbin:/usr/bin:/sbin:/bin\n`));
  let stdout = "";
  let stderr = "";
  child.stdout.setEncoding("utf8").on("data", (text) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text) => (stderr += text));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => resolve({ code: code ?? 1, stdout, stderr }));
  });
}
