import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { docs, read } from "./pages";

const manual = docs
  .filter((path) => path.startsWith("docs/postfix"))
  .map(read)
  .join("\n");

/** Matches the command lines that an operator would run. */
const programs = /^(npx|npm|pulumi|pcs|crm_\w+|nft|systemctl|postsuper|postqueue|postmap|postconf|postfix) /;

/** Returns the commands in the pages' code blocks and inline code. */
function commands(): string[] {
  const text = manual.replace(/^```[^]*?^```$/gm, "");
  const blocks = [...text.matchAll(/^ {4}(\S.*)$/gm)].map(([, line]) => line!);
  const spans = [...text.matchAll(/`([^`\n]+)`/g)].map(([, span]) => span!);
  const fenced = [...manual.matchAll(/npx pulumi-pacemaker [\w-]+(?: --[\w-]+)?/g)].map(([command]) => command);
  return [
    ...new Set([...blocks, ...spans.filter((span) => programs.test(span)), ...fenced].map((command) => command.trim())),
  ].sort();
}

const queues = "tests/cluster/postfix/queues.test.ts";
const drill = "tests/cluster/postfix/drill.test.ts";
const healthCheck = "tests/cluster/postfix/healthCheck.test.ts";
const configuration = "tests/cluster/postfix/configuration.test.ts";

const instances = "tests/cluster/postfix/instances.test.ts";
const onCall = "tests/cluster/commands/onCall.test.ts";
const operator = "tests/cluster/config/operatorChanges.test.ts";

/** These strings identify tests that read their commands from the pages. */
const byThePage = 'linesBelow("### A killed master on Debian 12")';
const toMakeOne = 'linesBelow("### To make one")';
const asThePageHasIt = "linesBelow(heading)";

/** For each command, the test file that runs it and the strings that this file must contain. */
const runs: Record<string, readonly [file: string, ...words: string[]]> = {
  "npx pulumi-pacemaker explain": [onCall, `ours(lab(), ["explain"])`],
  "npx pulumi-pacemaker status": [onCall, `oursIn(project, ["status"])`],
  "pcs node standby NODE": [operator, "pcs node standby ${node}"],
  "pcs node unstandby NODE": [operator, "pcs node unstandby ${node}"],
  "pcs resource disable smtp-stack": [operator, "pcs resource disable ${disabled}"],
  "pcs resource enable smtp-stack": [operator, "pcs resource enable ${disabled}"],
  "pcs resource cleanup smtp_service": ["tests/cluster/life/delete.test.ts", "pcs resource cleanup web_service"],
  "npx pulumi-pacemaker queues": [queues, `oursIn(project, ["queues"])`],
  "npx pulumi-pacemaker queues --drain": [queues, `"queues", "--drain", passive`],
  "npx pulumi-pacemaker queues --drain NODE": [queues, `ours(lab, ["queues", "--drain", passive])`],
  "npx pulumi-pacemaker queues --drain NODE --host 192.0.2.11 --host 192.0.2.12 --host 192.0.2.13": [
    "tests/cluster/postfix/command.ts",
    `["--host", host]`,
  ],
  "npx pulumi-pacemaker drill --kind": [drill, `"--kind", kind`],
  "npx pulumi-pacemaker drill --kind kill": [drill, `"--kind", kind`],
  "npx pulumi-pacemaker drill --kind standby": [drill, `ours(lab, ["drill"]`],
  "npx pulumi-pacemaker queues --instance": [instances, `"queues", "--json", "--instance", instance`],
  "npx pulumi-pacemaker queues --instance mx": [instances, `shown(lab, "mx"`],
  "postmulti -e init": [instances, toMakeOne],
  "postmulti -I postfix-mx -e create": [instances, toMakeOne],
  "postmulti -i postfix-mx -e enable": [instances, toMakeOne],
  "systemctl enable postfix@-.service": [instances, asThePageHasIt],
  "systemctl disable postfix.service": [instances, asThePageHasIt],
  "sed '/^PartOf=/d' /usr/lib/systemd/system/postfix@.service >/etc/systemd/system/postfix@.service": [
    instances,
    asThePageHasIt,
  ],
  "postqueue -f": [queues, `onPassive("postqueue -f")`],
  "systemctl stop pulumi-pacemaker-drain": [queues, `"systemctl stop pulumi-pacemaker-drain"`],
  "pulumi preview": [queues, "project.preview()"],
  "pulumi refresh": [queues, "project.refresh()"],
  "pulumi up": [queues, "project.up()"],
  "pulumi up --refresh": ["tests/cluster/life/hot.test.ts", `up(["--refresh"`],
  "pulumi destroy": [queues, "project.destroy()"],
  "pulumi stack output queues": [queues, `"stack", "output", "queues"`],
  "crm_attribute --node NODE --name standby --lifetime reboot --delete": [
    drill,
    "crm_attribute --node ${other} --name standby --lifetime reboot --delete",
  ],
  "nft delete table inet pulumi_pacemaker_drill": [drill, "nft delete table inet pulumi_pacemaker_drill"],
  "mkdir -p /etc/systemd/system/postfix@-.service.d": [drill, byThePage],
  "printf '[Service]\\nPIDFile=/var/spool/postfix/pid/master.pid\\n' >/etc/systemd/system/postfix@-.service.d/main-process.conf":
    [drill, byThePage],
  "systemctl daemon-reload": [drill, byThePage],
  "systemctl kill --signal=CONT UNIT": [healthCheck, "systemctl kill --signal=CONT ${unit}"],
  "attrd_updater --name smtp_check --delete --node NODE": [
    healthCheck,
    "attrd_updater --name smtp_check --delete --node ${node}",
  ],
  "pcs cluster start": [drill, `"pcs cluster start"`],
  "pcs cluster stop": [drill, `"pcs cluster stop"`],
  "pcs cluster config update totem token=MS": [drill, "pcs cluster config update totem token=${value}"],
  "pcs resource disable": ["harness/mail/census.ts", `"pcs", "resource", "disable"`],
  "pcs status": [drill, `"pcs status"`],
  "postconf -Mx": [configuration, "postconf -Mx |"],
  "postconf -n": [configuration, "postconf -n |"],
  "postconf -x": [configuration, "postconf -x |"],
  "postfix check": [configuration, `"postfix check"`],
  "postmap -s": [configuration, "postmap -s "],
};

describe("docs/postfix*.md", () => {
  test("each command is mapped to a test that runs it", () => {
    assert.deepEqual(
      commands(),
      Object.keys(runs).sort(),
      "add a row for what is new, with the test that runs it; take away what is gone",
    );
  });

  for (const [command, [file, ...words]] of Object.entries(runs))
    test(`${command} is covered by ${file}`, () => {
      const text = read(file);
      for (const word of words) assert.ok(text.includes(word), `${file} does not hold ${word}`);
    });
});
