/** A node with the Python of RHEL 8: version 3.6, named only in the first line of pcs, and no `python3` on the PATH. */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { Exec, Host } from "../../provider/src/ssh/exec";
import { ensurePython36, python36Obstacle } from "../../harness/tools/python36";

export const needsPython36 = { skip: python36Obstacle() ?? false };

export async function rhel8Node(t: TestContext) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-rhel8-")));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const write = (name: string, content: string) => {
    const path = join(root, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode: 0o755 });
    return path;
  };
  /** Puts a shell script in the place of one of the node's programs. */
  const stub = (name: string, script: string) => write(`sbin/${name}`, `#!/bin/sh\n${script}\n`);

  const python = join(root, "platform-python");
  symlinkSync(await ensurePython36(console.log), python);
  write("sbin/pcs", `#!${python} -Es\n`);
  mkdirSync(join(root, "bin"));
  for (const name of readdirSync("/usr/bin"))
    if (!/python|^ping$/.test(name)) symlinkSync(join("/usr/bin", name), join(root, "bin", name));
  const path = `${root}/sbin:${root}/bin`;

  /** Replaces the fixed paths in a command of ours by those of this node. */
  const local = (command: string) =>
    command
      .replaceAll("/usr/sbin:/usr/bin:/sbin:/bin", path)
      .replaceAll("/usr/bin/python3", `${root}/bin/python3`)
      .replaceAll("/usr/sbin", `${root}/sbin`);

  const commands: (readonly string[])[] = [];
  const exec: Exec = async (argv, { stdin = "" } = {}) => {
    commands.push(argv);
    const [program, ...words] = argv.map(local);
    // The transport sets this locale for every command.
    const child = spawn(program!, words, { env: { PATH: path, LC_ALL: "C" } });
    child.stdin.on("error", () => undefined).end(local(stdin));
    const [code, stdout, stderr] = await Promise.all([
      new Promise<number>((resolve) =>
        child.on("error", () => resolve(127)).on("close", (code) => resolve(code ?? -1)),
      ),
      text(child.stdout),
      text(child.stderr),
    ]);
    return { code, stdout, stderr };
  };
  const host: Host = { address: "node-01", label: "node-01", exec };
  return { root, path, python, write, stub, host, exec, commands };
}

/** The PYTHONPATH with our package. */
export const agentPath = join(__dirname, "../../provider/src/node");
