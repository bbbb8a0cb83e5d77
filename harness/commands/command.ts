/** Our own command, as an operator runs it. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { inNamespace, type Lab } from "../../lab";
import type { Project } from "../cluster";

const command = join(__dirname, "../../bin/pulumi-pacemaker.js");

type During = (child: ReturnType<typeof spawn>) => Promise<void>;

/** Runs our command in the lab's network, without Pulumi. @param during is given its process once it runs */
export function ours(lab: Lab, args: readonly string[], during?: During) {
  const hosts = lab.hosts.flatMap((host) => ["--host", host]);
  return run(
    lab,
    [...args, ...hosts, "--identity", lab.privateKeyPath, "--known-hosts", lab.knownHostsPath],
    {},
    during,
  );
}

/** The same in the folder of a project, whose stack knows the connection. */
export function oursIn(project: Project, args: readonly string[]) {
  return run(project.lab, args, { cwd: project.dir, env: project.env });
}

async function run(
  lab: Lab,
  args: readonly string[],
  options: { cwd?: string; env?: Record<string, string> },
  during?: During,
) {
  const [program = "", ...argv] = inNamespace(lab.namespace, [process.execPath, command, ...args]);
  const child = spawn(program, argv, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  let stdout = "";
  let stderr = "";
  child.stdout.setEncoding("utf8").on("data", (text) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text) => (stderr += text));
  const closed = once(child, "close");
  try {
    await during?.(child);
  } catch (error) {
    child.kill("SIGKILL");
    await closed;
    const printed = `${args[0]} had printed:\n${stdout}${stderr}`;
    throw new Error(`${(error as Error).message}\n${printed}`, { cause: error });
  }
  const [code] = (await closed) as [number];
  return { code, stdout, stderr };
}

/** What lint remarks about the cluster of a project's stack: the name of each finding, and its object. */
export async function remarksOn(project: Project): Promise<string[]> {
  const { stdout, stderr } = await oursIn(project, ["lint", "--json"]);
  assert.equal(stderr, "");
  const { findings } = JSON.parse(stdout) as { findings: { name: string; object: string }[] };
  return findings.map(({ name, object }) => `${name} ${object}`);
}

/** The exit code and the line of `explain --check`. */
export async function checkLine(lab: Lab, ...args: string[]): Promise<string> {
  const { code, stdout } = await ours(lab, ["explain", "--check", ...args]);
  return `${code} ${stdout.trim()}`;
}
