/** Detection of systemd units that start a service outside of Pacemaker's control, with the real systemd. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, onEveryNode, onLab, onNode, succeeded, suitesOr } from "../harness";
import { runInLab } from "../harness/pulumi";
import { ours } from "../postfix/command";
import { makeUnit } from "./programs";

/** By unit name: the systemd setting that starts the service, and the phrase that the warning has for it. */
const starters = {
  "s-upholds": ["Upholds", "again whenever Pacemaker stops it"],
  [String.raw`s-on\x2dfailure`]: ["OnFailure", "whenever it fails"],
  "s-success": ["OnSuccess", "whenever it exits successfully"],
};

for (const suite of suitesOr("bookworm"))
  onLab(suite, "unit starters", (lab) => {
    test("preview and lint name each systemd unit that starts the service", async (t) => {
      const all = { ...starters, "s-binds": ["BindsTo"] };
      const names = Object.keys(all).map((name) => `'${name}'`);
      t.after(() => onEveryNode(lab(), `systemctl stop ${names.join(" ")} s-demo || true`));
      await makeUnit(t, lab(), "s-demo");
      for (const [name, [setting]] of Object.entries(all))
        await makeUnit(t, lab(), `'${name}'`, ["[Unit]", `${setting}=s-demo.service`]);
      await onEveryNode(
        lab(),
        `systemctl enable --quiet ${names.join(" ")}; systemctl start s-upholds; systemctl stop s-demo`,
      );
      await eventually("systemd to start the upheld unit again", async () => {
        const states = await onEveryNode(lab(), "systemctl show --value -p ActiveState s-demo");
        return Object.values(states).every((state) => state.trim() === "active");
      });

      const project = await makeProject(t, lab(), { program: "" });
      const node = (script: string) =>
        runInLab(lab(), [process.execPath, "-e", script], { cwd: project.dir, env: project.env, timeoutSeconds: 120 });
      const { stderr: preview } = succeeded(
        await node(`
          const { connection } = JSON.parse(process.env.LAB);
          require("pulumi-pacemaker/provider").systemdResource
            .check({}, { connection, resourceId: "demo", unit: "s-demo" })
            .then(() => process.exit(0));`),
      );
      await onNode(lab(), "node-01", "pcs", "resource", "create", "demo", "systemd:s-demo", "meta", "is-managed=false");
      const { stdout } = await ours(lab(), ["lint", "--json"]);
      const findings = (
        JSON.parse(stdout) as { findings: { name: string; why: string; command?: string }[] }
      ).findings.filter(({ name }) => name === "started-by-unit");

      for (const [name, [setting, occasion]] of Object.entries(starters)) {
        const sentence = `${name}.service starts s-demo.service ${occasion} (${setting}=).`;
        assert.ok(preview.includes(sentence), preview);
        assert.ok(
          findings.some(({ why }) => why.endsWith(sentence)),
          stdout,
        );
      }
      assert.match(preview, /"systemctl disable s-binds\.service" there to prevent this/);
      assert.deepEqual(
        findings.flatMap(({ command }) => command ?? []),
        ["systemctl disable s-binds.service"],
      );
      assert.equal(findings.length, 4, stdout);
    });
  });
