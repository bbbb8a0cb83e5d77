/** The locks of root's scripts, with the real flock. A temporary folder stands for /run, and stubs for the node's tools. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { fenceHandlerText } from "../../../provider/src/machines/replicatedDisk/apply";
import { machineScript } from "../../../provider/src/machines/setup/scripts";
import { endFaultScript } from "../../../provider/src/cli/drill/fault";
import { spoolNodeFiles } from "../../../provider/src/mail/spool/model/nodeFiles";

const spoolScript = Object.entries(spoolNodeFiles("spool", "-", "/spool", []).files).find(([path]) =>
  path.endsWith("/spool.sh"),
)![1].content;

/** Each script, with arguments that make it take its lock. */
const scripts = {
  "node.sh": [machineScript("node.sh"), "claim-device", "mail", "", ""],
  "firewall.sh": [machineScript("firewall.sh"), "record", "5405/udp", "ufw", "-", "mail"],
  "fence.sh": [fenceHandlerText(), "unfence", "n1", "n2"],
  "spool.sh": [spoolScript, "mail", "/etc/postfix", "spool", "drain", "view"],
  "a drill": [endFaultScript("standby", { node: "n1" }, "1")],
} as const;

function machine(t: TestContext) {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "pacemaker-locks-")));
  t.after(() => fs.rmSync(root, { recursive: true }));
  for (const folder of ["bin", "run", "spool", "view/spool"]) fs.mkdirSync(join(root, folder), { recursive: true });
  const stub = (name: string, text: string) =>
    fs.writeFileSync(join(root, "bin", name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  for (const tool of ["mount", "systemctl", "crm_attribute", "cibadmin", "logger"]) stub(tool, "");
  stub("flock", `readlink /proc/$$/fd/9 >${root}/locked; exec /usr/bin/flock "$@"`);
  /** @param held a file that another process has locked while the script runs */
  const run = (name: keyof typeof scripts, held?: string) => {
    const [text, ...args] = scripts[name];
    const local = text
      .replace(/\/(run|var\/lib|proc(?=\/drbd))\//g, `${root}$&`)
      .replace(/PATH=(?=\/)/, `PATH=${root}/bin:`);
    const shell = ["/bin/sh", "-c", `umask 022; timeout_percent=1\n${local}`, "sh", ...args];
    const [program, ...argv] = held ? ["/usr/bin/flock", "--close", held, ...shell] : shell;
    const env = { PATH: `${root}/bin:/usr/bin:/bin`, DRBD_RESOURCE: "data", DRBD_MINOR: "7788" };
    return spawnSync(program!, argv, { cwd: root, env, encoding: "utf8", timeout: 30_000, stdio: "pipe" });
  };
  return { root, run, lockFile: () => fs.readFileSync(join(root, "locked"), "utf8").trim() };
}

for (const name of Object.keys(scripts) as (keyof typeof scripts)[])
  test(`the lock of ${name} is in a folder that no other user can enter`, (t) => {
    const { run, lockFile } = machine(t);
    const { status, stderr } = run(name);
    assert.equal(status, 0, stderr);
    assert.equal((fs.statSync(dirname(lockFile())).mode & 0o777).toString(8), "700");
  });

for (const [name, message] of [
  ["node.sh", "Another run has been changing the cluster's configuration on this machine for 2 s.\n"],
  ["firewall.sh", "Another run has been changing the firewall for 1 s.\n"],
] as const)
  test(`${name} gives up if the lock stays taken, and changes nothing`, (t) => {
    const { root, run, lockFile } = machine(t);
    run(name);
    fs.rmSync(join(root, "var"), { recursive: true, force: true });
    const { status, stderr } = run(name, lockFile());
    assert.deepEqual([status, stderr, fs.existsSync(join(root, "var"))], [124, message, false]);
  });
