/** Nodes that are simulated by the local Python. Each has a folder of its own in place of those that the package writes to. */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { lockPath } from "../../../provider/src/engine/files/lock";
import type { Exec } from "../../../provider/src/ssh/exec";

export const execLocally: Exec = async ([program, ...words], { stdin } = {}) => {
  const child = spawn(program!, words, { stdio: [stdin === undefined ? "ignore" : "pipe", "pipe", "pipe"] });
  child.stdin?.end(stdin);
  const ended = new Promise<number>((resolve) => child.on("close", (code) => resolve(code ?? -1)));
  const [stdout, stderr] = await Promise.all([text(child.stdout!), text(child.stderr!)]);
  return { code: await ended, stdout, stderr };
};

/** A node that has in the folder `own` what the provider calls by another name. */
export const redirected =
  (exec: Exec, own: string, called: string): Exec =>
  async (argv, options = {}) => {
    const stdin = String(options.stdin ?? "").replace(/(?<=b64decode\(")[^"]*/, (request) =>
      Buffer.from(Buffer.from(request, "base64").toString().replaceAll(called, own)).toString("base64"),
    );
    const result = await exec(argv, options.stdin === undefined ? options : { ...options, stdin });
    return { ...result, stdout: result.stdout.replaceAll(own, called) };
  };

export interface LocalNode {
  readonly exec: Exec;
  /** Returns the local path for one of the node below /srv/app, /var/backups, /var/lib or /etc/systemd/system. */
  readonly local: (path: string) => string;
  readonly remove: () => void;
}

export function localNode(name: string): LocalNode {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-node-")));
  const folders = ["/srv/app", "/var/backups", "/var/lib", "/etc/systemd/system"];
  for (const folder of folders) mkdirSync(root + folder, { recursive: true });
  const withLock = redirected(execLocally, join(root, "lock"), lockPath);
  const inRoot = folders.reduce((exec, folder) => redirected(exec, root + folder, folder), withLock);
  return {
    async exec(argv, options) {
      const result = await inRoot(argv, options);
      return { ...result, stdout: result.stdout.replace(/"hostName": "[^"]*"/, `"hostName": "${name}"`) };
    },
    local: (path) => root + path,
    remove: () => rmSync(root, { recursive: true, force: true }),
  };
}
