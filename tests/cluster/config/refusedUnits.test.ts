/** What `explain` predicts of a unit on a standby, compared with what systemd does when it is told to start the unit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode } from "../../../lab";
import { bothSuites, onEveryNode, onFileCluster, onNode } from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { createXml, shell } from "./helpers";

const folder = "/run/systemd/system";
const plain = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n";

/** Units that the cluster does not manage. */
const others = {
  asserts: "[Unit]\nAssertPathExists=/absent",
  skips: "[Unit]\nConditionPathExists=/absent",
  sound: "",
  idle: "",
};
const needs = (setting: string, other: string) =>
  `[Unit]\n${setting}=trial-${other}.service\nAfter=trial-${other}.service`;

/** What the standby adds to each unit. */
const settings = [
  "",
  "[Unit]\nAssertPathExists=/etc/%N/100%%",
  "[Unit]\nAssertPathExists=!/etc/passwd",
  "[Unit]\nAssertPathExists=/etc/passwd",
  "[Unit]\nConditionHost=node-01",
  "[Unit]\nConditionPathExists=|/absent\nConditionHost=|node-02",
  "[Unit]\nConditionPathExists=|/absent\nConditionHost=|node-01",
  "[Unit]\nRefuseManualStart=yes",
  "Type=simple\nExecStart=/bin/true",
  "ExecStartPre=/absent",
  "ExecStartPre=-/absent",
  "ExecStartPre=absent-program",
  "ExecStartPre=true",
  "ExecStartPre=/etc/passwd",
  "EnvironmentFile=/absent",
  "EnvironmentFile=-/absent",
  "WorkingDirectory=/absent",
  "WorkingDirectory=-/absent",
  "RuntimeDirectory=trial\nWorkingDirectory=/run/trial",
  "ReadWritePaths=/absent",
  "User=absent",
  "Group=absent",
  "User=nobody",
  ...["absent", "masked", "asserts", "skips", "sound"].map((other) => needs("Requires", other)),
  needs("BindsTo", "skips"),
  needs("Requisite", "idle"),
  needs("Wants", "absent"),
];

const write = (name: string | number, text = "") => `printf '%s\\n' '${plain}${text}' >${folder}/trial-${name}.service`;
const unit = (name: string | number) => `<primitive id="trial-${name}" class="systemd" type="trial-${name}"/>`;

for (const suite of bothSuites("trixie"))
  onFileCluster(suite, "a unit that systemd would refuse", (lab) => {
    const onStandby = (...lines: string[]) =>
      onNode(lab(), "node-02", "sh", "-ec", [...lines, "systemctl daemon-reload"].join("\n"));
    const removeUnits = () =>
      onEveryNode(
        lab(),
        `systemctl stop 'trial-*'; rm ${folder}/trial-*; systemctl daemon-reload; systemctl reset-failed`,
      );

    test("is reported exactly if its start fails", async (t) => {
      t.after(removeUnits);
      await onEveryNode(lab(), settings.map((_, index) => write(index)).join("\n"));
      await onStandby(
        ...[...settings.entries(), ...Object.entries(others)].map(([name, text]) => write(name, text)),
        `ln -s /dev/null ${folder}/trial-masked.service`,
      );
      await shell(lab(), createXml("resources", `<group id="all">${[...settings.keys()].map(unit).join("")}</group>`));
      const { stdout } = await ours(lab(), ["explain", "--json"]);
      assert.doesNotMatch(stdout, /node-0[13] would refuse/);
      const failed: string[] = [];
      for (const [index, text] of settings.entries()) {
        const start = `systemctl start trial-${index} && systemctl is-active trial-${index}`;
        if ((await execOnNode(lab(), "node-02", ["sh", "-c", start])).code !== 0) failed.push(text);
      }
      assert.ok(failed.includes("User=absent") && !failed.includes(""));
      assert.deepEqual(
        settings.filter((_, index) => stdout.includes(`node-02 would refuse to start trial-${index}.service`)),
        failed,
      );
    });

    test("is a warning, unless the node is no standby or the cluster brings the file", async (t) => {
      t.after(removeUnits);
      await onEveryNode(lab(), write("web"));
      await onStandby(write("web", "[Unit]\nAssertPathExists=/srv/data/web.conf"));
      await shell(lab(), createXml("resources", `<group id="all">${unit("web")}</group>`));
      assert.match(
        await checkLine(lab()),
        /^1 .*systemd on node-02 would refuse to start trial-web.service \(AssertPathExists=\/srv\/data\/web.conf does not hold\)/,
      );
      await shell(lab(), "crm_resource --resource all --ban --node node-02");
      assert.doesNotMatch(await checkLine(lab()), /would refuse/);
      await shell(
        lab(),
        `crm_resource --resource all --clear
      pcs resource create data ocf:heartbeat:Filesystem device=none directory=/srv/data fstype=tmpfs --group all --before trial-web`,
      );
      assert.doesNotMatch(await checkLine(lab()), /would refuse/);
      await onStandby(`ln -sf /dev/null ${folder}/trial-web.service`);
      assert.match(await checkLine(lab()), /^1 .*its LoadState is masked/);
    });
  });
