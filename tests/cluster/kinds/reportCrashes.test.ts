/** `reportCrashes` for an ungrouped service. The monitor runs hourly, so only a report starts a recovery. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startNode, stopNode, waitMissed, waitOnline } from "../../../lab";
import { onFailShellFunction } from "../../../provider/src/pacemaker/pcs/onFail";
import {
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onEveryNode,
  onLab,
  onNode,
  succeeded,
  oneSuite,
  whereAre,
} from "../../../harness/cluster";
import {
  everywhere,
  filesOnNodes,
  hasReportedFailure,
  installed,
  watchReports,
} from "../../../harness/cluster/crashReport";

const units = {
  // It ignores SIGTERM, so every requested stop ends with SIGKILL. SIGHUP is a clean exit for systemd.
  "app-one": `ExecStart=/bin/sh -c "trap '' TERM; exec sleep infinity"
TimeoutStopSec=10
User=daemon
PrivateNetwork=yes
PrivateDevices=yes
ProtectSystem=strict
NoNewPrivileges=yes`,
  "app-two": "ExecStart=/bin/sleep infinity",
  "app-oneshot": "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true",
  "app-broken": "Type=exec\nExecStart=/nonexistent",
};

const writeUnits = Object.entries(units)
  .map(([name, text]) => `cat >/etc/systemd/system/${name}.service <<'END'\n[Service]\n${text}\nEND\n`)
  .join("");

const removeUnits = `rm -f ${Object.keys(units)
  .map((name) => `/etc/systemd/system/${name}.service`)
  .join(" ")}`;

const program = (inputs: object) =>
  `new pacemaker.SystemdResource("app", { connection, reportCrashes: true, monitorInterval: "3600s", ...${JSON.stringify(inputs)} });`;

onLab(oneSuite("bookworm"), "reportCrashes of a plain resource", (lab) => {
  const files = () => filesOnNodes(lab(), "app-*");
  const sh = (node: string, script: string) => onNode(lab(), node, "sh", "-ec", script);

  test("the nodes tell when a report would get another on-fail than the monitor, or would fence", async () => {
    const pair = (value: string) => `<nvpair name="on-fail" value="${value}"/>`;
    const set = (value: string, rule = "") =>
      `<meta_attributes>${rule && `<rule>${rule}</rule>`}${pair(value)}</meta_attributes>`;
    const op = (name: string, value: string) => `<op name="${name}" on-fail="${value}"/>`;
    const only = (name: string) => `<op_expression name="${name}"/>`;
    const cases: [operations: string, defaults: string, differsAndFences: string][] = [
      ["", "", "no no"],
      [op("monitor", "restart") + op("stop", "fence"), "", "no no"],
      [op("monitor", "standby"), "", "yes no"],
      [`<op name="monitor">${set("block")}</op>`, "", "yes no"],
      [op("monitor", "standby"), set("standby"), "no no"],
      [op("monitor", "standby"), set("standby", '<rsc_expression class="ocf"/>'), "yes no"],
      ["", set("fence"), "no yes"],
      [op("monitor", "restart"), set("fence"), "yes yes"],
      [op("asyncmon", "restart"), set("fence"), "no no"],
      [op("asyncmon", "fence"), "", "no yes"],
      ["", set("fence", only("stop")), "no no"],
      ["", set("fence", only("monitor")), "yes no"],
      [op("monitor", "restart"), set("fence", only("monitor")), "no no"],
      ["", set("fence", only("asyncmon")), "yes yes"],
    ];
    for (const [operations, defaults, expected] of cases) {
      const cib = `<cib validate-with="none"><configuration><resources>
        <primitive id="other"><operations>${op("monitor", "fence")}</operations></primitive>
        <clone><primitive id="app"><operations>${operations}</operations></primitive></clone>
        </resources><op_defaults>${defaults}</op_defaults></configuration><status/></cib>`;
      const answers = await sh(
        "node-01",
        `${onFailShellFunction()}
        export CIB_file=$(mktemp); trap 'rm "$CIB_file"' EXIT; echo '${cib}' >"$CIB_file"
        echo $(on_fail_of_report app differs) $(on_fail_of_report app fences)`,
      );
      assert.equal(answers.trim(), expected, operations + defaults);
    }
  });

  test("reports only unrequested exits of a managed service, and updates its drop-in on every node", async (t) => {
    const loggedReports = await watchReports(lab());
    t.after(() => onEveryNode(lab(), removeUnits));
    await onEveryNode(lab(), `${writeUnits}systemctl daemon-reload`);
    const project = await makeProject(t, lab(), { program: program({ unit: "app-oneshot" }) });
    failedWith(
      await project.preview(),
      "[conflict] ",
      "app-oneshot.service on node-01, node-02, node-03",
      "no main process",
    );
    project.writeProgram(program({ unit: "app-one" }));
    succeeded(await project.up());
    const active = await whereAre(lab(), ["app"]);
    const passive = active === "node-01" ? "node-02" : "node-01";
    const end = async (node: string, signal: string) => {
      await sh(node, `kill -${signal} $(systemctl show --value -p MainPID app-one)`);
      await eventually("the end of the unit", () =>
        sh(node, "systemctl is-active app-one | grep -xE 'failed|inactive'"),
      );
    };
    const settle = () => sh(active, "crm_resource --wait");

    await sh(active, "systemctl restart app-one");
    await sh(passive, "systemctl start app-one");
    await end(passive, "KILL");
    await sh(passive, "systemctl stop pacemaker; systemctl start app-one");
    await end(passive, "KILL");
    await sh(passive, "systemctl start pacemaker");
    await waitOnline(lab());
    await sh(active, `pcs node maintenance ${active}`);
    await settle();
    await end(active, "KILL");
    await sh(active, `systemctl start app-one; pcs node unmaintenance ${active}`);
    await settle();
    assert.equal(await loggedReports(active), 0);
    assert.equal(await loggedReports(passive), 0);

    // A report would not get the monitor's on-fail, until the command in the warning has been run.
    await sh(active, "pcs resource update app op monitor interval=3600s on-fail=standby");
    await settle();
    await end(active, "KILL");
    assert.equal(await loggedReports(active), 0);
    await sh(active, "systemctl start app-one");
    const { output } = succeeded(await project.refresh());
    const [remedy] = /pcs resource op add [^"]+/.exec(output) ?? assert.fail(output);
    await sh(active, remedy);
    await settle();

    await sh(active, "kill -HUP $(systemctl show --value -p MainPID app-one)");
    await eventually("a report", async () => (await hasReportedFailure(lab(), "app")) || undefined);
    await settle();
    await sh(await whereAre(lab(), ["app"]), "systemctl is-active app-one");
    assert.equal(await loggedReports(active), 1);

    // The drop-in follows a change of the unit, also on a node that was offline.
    await stopNode(lab(), "node-03");
    await waitMissed(lab(), "node-03");
    project.writeProgram(program({ unit: "app-two" }));
    assert.match(succeeded(await project.up()).output, /reportCrashes could not be updated on node-03 \(offline\)/);
    await startNode(lab(), "node-03");
    await waitOnline(lab());
    succeeded(await project.up());
    const second = everywhere(lab(), installed("app", "app-two"));
    assert.deepEqual(await files(), second);
    nothingChanged(await project.up(["--expect-no-changes"]));

    // It follows a change of the id, a delete and a rollback.
    project.writeProgram(program({ unit: "app-two", resourceId: "other" }));
    succeeded(await project.up());
    assert.deepEqual(await files(), everywhere(lab(), installed("other", "app-two")));
    succeeded(await project.destroy());
    assert.deepEqual(await files(), everywhere(lab(), ""));

    project.writeProgram(program({ unit: "app-broken", rollback: true }));
    failedWith(await project.up(), "app is no longer in the cluster");
    assert.deepEqual(await files(), everywhere(lab(), ""));
  });
});
