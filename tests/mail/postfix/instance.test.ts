import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { describe } from "node:test";
import {
  formatPostfixCommand,
  findPostfixServiceCommand,
  postfixConfigFolder,
  instanceShellFunctions,
  postfixInstanceOfUnit,
  instanceOption,
  postfixServiceNames,
  ensurePostfixRunningCommand,
} from "../../../provider/src/mail/model/instance";

test("a Postfix unit and its instance are recognized from the unit name", () => {
  const table: Record<string, string | undefined> = {
    postfix: "-",
    "postfix.service": "-",
    "postfix@-": "-",
    "postfix@-.service": "-",
    "postfix@second": "second",
    "postfix@out.service": "out",
    "postfix@postfix-out.service": "postfix-out",
    nginx: undefined,
    postfixadmin: undefined,
    "postfix@": undefined,
    "postfix@a;b": undefined,
    "postfix-policyd": undefined,
  };
  for (const [unit, instance] of Object.entries(table)) assert.equal(postfixInstanceOfUnit(unit), instance, unit);
});

test("an instance name maps to the same folder and units with and without the postfix- prefix", () => {
  assert.equal(postfixConfigFolder("-"), "/etc/postfix");
  for (const name of ["mx", "postfix-mx"]) {
    assert.equal(postfixConfigFolder(name), "/etc/postfix-mx");
    assert.deepEqual(postfixServiceNames(name).sort(), ["postfix@mx.service", "postfix@postfix-mx.service"]);
  }
  assert.deepEqual(postfixServiceNames("-"), ["postfix@-.service", "postfix.service"]);
});

test("commands name the instance unless it is the default one", () => {
  assert.equal(instanceOption("-"), "");
  assert.equal(instanceOption("mx"), " --instance mx");
  assert.equal(formatPostfixCommand("-", "/etc/postfix", "postqueue -f"), "postqueue -f");
  assert.equal(formatPostfixCommand("mx", "/srv/mx", "postsuper -H ALL"), "postsuper -c /srv/mx -H ALL");
});

/** Stubs of postconf, which lists two instances, and of systemctl, which reports MAIL_CONFIG only for `unit`. */
const tools = (root: string, unit: string) => ({
  postconf: `case "$*" in
"-omynetworks= -h config_directory") echo /etc/postfix;;
"-omynetworks= -h multi_instance_directories") echo "${root}/postfix-mx, ${root}/out";;
"-c ${root}/postfix-mx -omynetworks= -h multi_instance_name") echo postfix-mx;;
"-c ${root}/out -omynetworks= -h multi_instance_name") echo postfix-second;;
*"-h multi_instance_name") echo;;
*) exit 1;;
esac`,
  systemctl: `case "$4" in ${unit}) echo "LANG=C MAIL_CONFIG=${root}/postfix-mx";; *) echo;; esac`,
});

describe("the folder of an instance on a node", () => {
  const root = mkdtempSync(join(tmpdir(), "pacemaker-instance-"));
  test.after(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, "postfix-mx"));
  writeFileSync(join(root, "postfix-mx/main.cf"), "");

  const ask = (unit: string, name: string) => {
    const bin = mkdtempSync(join(root, "bin-"));
    for (const [tool, text] of Object.entries(tools(root, unit)))
      writeFileSync(join(bin, tool), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const { stdout, stderr, status } = spawnSync(
      "/bin/sh",
      ["-c", `${instanceShellFunctions}\nconfigOf "$1"`, "ask", name],
      { env: { PATH: `${bin}:${process.env.PATH ?? ""}` }, encoding: "utf8" },
    );
    return { printed: stdout.trim(), stderr, status };
  };

  test("is the unit's MAIL_CONFIG, or the matching entry of multi_instance_directories", () => {
    const mx = join(root, "postfix-mx");
    assert.equal(ask("none", "-").printed, "/etc/postfix");
    // Debian 13: the unit names the folder.
    assert.equal(ask("postfix@mx.service", "mx").printed, mx);
    // Debian 12: the unit names the instance.
    for (const name of ["mx", "postfix-mx"]) assert.equal(ask("none", name).printed, mx, name);
    // An instance matches by its multi_instance_name, or by the name of its folder.
    for (const name of ["second", "postfix-second", "out"])
      assert.equal(ask("none", name).printed, join(root, "out"), name);
  });

  test("is not found by a prefix of the instance's name", () => {
    const { printed, status, stderr } = ask("none", "m");
    assert.deepEqual([printed, status], ["", 1]);
    assert.match(stderr, /There is no instance m of Postfix here: "postmulti -l"/);
  });
});

describe("restarting a Postfix instance", () => {
  const root = mkdtempSync(join(tmpdir(), "pacemaker-ended-"));
  test.after(() => rmSync(root, { recursive: true, force: true }));

  /** Runs one of the provider's commands with stub tools, and with the temporary folder instead of /proc. */
  const run = ([program = "", ...words]: readonly string[], tools: Readonly<Record<string, string>>): string => {
    for (const [tool, text] of Object.entries(tools))
      writeFileSync(join(root, tool), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const ours = words.map((word) => word.replaceAll("/usr/sbin", root).replaceAll("/proc/", `${root}/`));
    const env = { PATH: `${root}:${process.env.PATH ?? ""}` };
    return spawnSync(program, ours, { env, encoding: "utf8" }).stdout.trim();
  };

  test("finds its systemd service from the control group of the master process", () => {
    for (const folder of ["7", "pid"]) mkdirSync(join(root, folder));
    writeFileSync(join(root, "pid/master.pid"), "7\n");
    writeFileSync(join(root, "7/comm"), "master\n");
    symlinkSync(root, join(root, "7/cwd"));
    const table = {
      "0::/system.slice/system-postfix.slice/postfix@-.service": "postfix@-.service",
      "5:pids:/system.slice/postfix.service\n1:name=systemd:/system.slice/postfix.service": "postfix.service",
      // Started by a resource agent, or by hand.
      "0::/system.slice/pacemaker.service": "",
      "0::/user.slice/user-0.slice/session-3.scope": "",
    };
    for (const [groups, service] of Object.entries(table)) {
      writeFileSync(join(root, "7/cgroup"), `${groups}\n`);
      const found = run(findPostfixServiceCommand("-"), { postconf: `echo ${root}` });
      assert.equal(found, service);
    }
  });

  test("starts an inactive service, restarts an active one whose Postfix has exited, and leaves a running Postfix alone", () => {
    const printed = (runs: boolean, isActive: boolean): string =>
      run(ensurePostfixRunningCommand("-", "postfix@-.service"), {
        postfix: `exit ${runs ? 0 : 1}`,
        systemctl: `case "$1" in is-active) exit ${isActive ? 0 : 3};; reset-failed) ;; *) echo "$*";; esac`,
      });
    assert.equal(printed(true, true), "");
    assert.equal(printed(false, false), "start postfix@-.service");
    assert.equal(printed(false, true), "restart postfix@-.service");
  });
});
