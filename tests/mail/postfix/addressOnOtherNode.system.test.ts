/** Postfix's tools on a node where main.cf names an address that is on another node, and does not set mynetworks. */
import type { ClusterNode } from "../../../provider/src/pacemaker/nodes/clusterNode";
import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { describe } from "node:test";
import { readFailoverLogScript } from "../../../provider/src/cli/drill/fault";
import { buildInspectionScript } from "../../../provider/src/inspect/lint/collect/probe";
import { readPostfixSettings } from "../../../provider/src/mail/service/instance";
import { ownWords } from "../../../provider/src/pacemaker/model/files";
import { postfixCheckScript } from "../../../provider/src/mail/configuration/model/check";
import { countQueueCommand } from "../../../provider/src/mail/queues/model/queues";
import { postfixSetupScript } from "../../../provider/src/mail/comparison/model/sync";
import { postfixConfiguration } from "../../support/provider";

const root = mkdtempSync(join(tmpdir(), "pacemaker-elsewhere-"));
test.after(() => rmSync(root, { recursive: true, force: true }));
const bin = join(root, "bin");
const folder = join(root, "postfix");
for (const one of [bin, folder]) mkdirSync(one);
for (const one of ["main.cf", "master.cf"]) writeFileSync(join(folder, one), "");

/**
 * A stub of postconf 3.7 and 3.10. An overridden value replaces the one in main.cf, so a parameter that only the
 * replaced value refers to is reported as unused.
 */
const postconf = `case " $* " in
*" -e "*) exit;;
*" -d ") echo "myhostname = node-01.example.org"; exit;;
*" -d "*|*" -m "*) ;;
*mynetworks=*) unused="networks typing";;
*inet_interfaces=*|*.check\\ *) unused="address typing";;
*) echo "postconf: fatal: parameter inet_interfaces: no local interface found for 192.0.2.25" >&2; exit 1;;
esac
case " $* " in
*" -n "*)
  for one in $unused; do echo "postconf: warning: ${folder}/main.cf: unused parameter: $one=1" >&2; done
  case "$*" in *" mynetworks") echo "mynetworks = 192.0.2.0/24"; exit;; esac
  case "$*" in *" inet_interfaces=loopback-only")
    printf '%s\\n' "inet_interfaces = loopback-only" "mynetworks = 192.0.2.0/24"; exit;; esac
  printf '%s\\n' "inet_interfaces = 192.0.2.25" "mynetworks =";;
*" -M "*)
  # It calls itself as it was called.
  case "$*" in *.check\\ *) echo "$0: warning: ${folder}/main.cf, line 9: overriding earlier entry: relayhost=" >&2;; esac
  echo "smtp inet n - y - - smtpd";;
*config_directory*|*queue_directory*) echo ${folder};;
*daemon_directory*) echo ${bin};;
*mail_version*) echo 3.7.11;;
*syslog_name*) echo postfix-out;;
*inet_interfaces*) echo "inet_interfaces = 192.0.2.25";;
*) echo hash;;
esac`;

const tools = {
  postconf,
  postfix: "exit 0",
  smtpd: "exit 0",
  systemctl: "exit 3",
  journalctl: `echo "Result of $*"`,
};
for (const [name, text] of Object.entries(tools))
  writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

/** Runs one of the provider's commands with the stubs instead of the tools in /usr/sbin. */
function run([program = "", ...words]: readonly string[], input = "") {
  const ours = (text: string) => text.replaceAll("/usr/sbin", bin);
  const { status, stdout, stderr } = spawnSync(ours(program), words.map(ours), {
    input: ours(input),
    encoding: "utf8",
  });
  return { code: status ?? 1, stdout, stderr };
}

const python = ["/usr/bin/python3", "-I", "-"];

describe("when inet_interfaces names an address that is on another node", () => {
  test("the command that counts the queue finds the queue directory", () => {
    const { code, stdout } = run(countQueueCommand("-", false));
    assert.equal(code, 0);
    assert.match(stdout, new RegExp(`^queue ${folder}$`, "m"));
  });

  test("the effective parameters and services are read", async () => {
    const host = { exec: async (argv: readonly string[]) => run(argv) };
    const { parameters, services } = await readPostfixSettings(
      { node: "node-01", host } as unknown as ClusterNode,
      "-",
      ["inet_interfaces"],
    );
    assert.equal(parameters.get("inet_interfaces"), "192.0.2.25");
    assert.equal(services.length, 1);
  });

  test("the setup script reports the mynetworks value from main.cf", () => {
    const { stdout, stderr } = run(python, postfixSetupScript("-"));
    assert.equal(stderr, "");
    assert.deepEqual(JSON.parse(stdout).main, { inet_interfaces: "192.0.2.25", mynetworks: "192.0.2.0/24" });
  });

  test("lint's inspection script reads the Postfix folder, setup and settings", () => {
    const asked = { units: [], addresses: [], stoppedAddresses: [], postfix: ["-"] };
    const { stdout } = run(python, buildInspectionScript({ ...asked, agents: new Map() }));
    const answers = JSON.parse(stdout);
    for (const name of ["folder -", "setup -", "settings -"]) assert.equal(answers[name].code, 0, answers[name].stderr);
  });

  test("a drill reads the log under the instance's syslog_name", () => {
    const { stdout } = run(["/bin/sh", "-c", readFailoverLogScript(0)]);
    assert.match(stdout, /postfix-out\/master/);
  });

  test("the postconf commands of PostfixConfiguration's check print no error", async () => {
    const { cluster, connection } = newCluster();
    const asked: string[][] = [];
    for (const node of cluster.nodes)
      node.answer = (_, { stdin } = {}) => {
        const [, request] = /b64decode\("([^"]+)"\)/.exec(stdin ?? "") ?? [];
        if (request !== undefined) asked.push(...JSON.parse(Buffer.from(request, "base64").toString()).reports);
        return undefined;
      };
    await postfixConfiguration.check({}, { connection, resourceId: "smtp_postfix", main: { biff: "no" } });
    const reports = asked.filter(([program]) => program?.endsWith("postconf"));
    assert.ok(reports.length >= 2);
    for (const argv of reports) assert.equal(run(argv).stderr, "");
  });

  test("the check script reports only the parameter that is really unused", () => {
    const names = ["address", "networks", "typing"];
    const { code, stdout } = run(["/bin/sh", "-c", postfixCheckScript(), "check", folder, ...names]);
    assert.equal(
      stdout.replaceAll(ownWords, "").trim(),
      "typing is no parameter of this Postfix, and nothing refers to it: check the spelling",
    );
    assert.equal(code, 1);
  });
});

test("the check script works without os.waitstatus_to_exitcode, which Python 3.6 lacks", () => {
  const old = postfixCheckScript().replace(
    /import (os, )?pty, sys/,
    'import os, pty, sys\nvars(os).pop("waitstatus_to_exitcode", None)',
  );
  assert.match(old, /vars\(os\)/);
  assert.equal(run(["/bin/sh", "-c", old, "check", folder]).code, 0);
});
