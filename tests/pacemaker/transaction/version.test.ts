/** The fixtures are the output of Debian 11's crm_mon on a one-node cluster, before and after the DC election. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { inspectFiles } from "../../../provider/src/engine/files/script";
import { observe } from "../../../provider/src/pacemaker/cib/cibReader";
import type { ExecResult } from "../../../provider/src/ssh/exec";
import { fixture, suites } from "../model/fixtures";
import { FakeCluster } from "./fakeCluster";
import { sessionFor } from "../../support/deployment";

const old = (name: string) => readFileSync(join(__dirname, "fixtures/pacemaker-2.0.5", name), "utf8");

const ok = (stdout: string) => ({ code: 0, stdout, stderr: "" });

function clusterWith(status: ExecResult, version = "", nodes = ["node-01"]) {
  const fake = new FakeCluster(nodes);
  for (const node of fake.nodes)
    node.answer = ([program, option]) => {
      if (program !== "/usr/sbin/crm_mon") return undefined;
      return option === "--version" ? ok(version) : status;
    };
  return {
    observed: observe(sessionFor(fake.connection, fake.open)),
    commands: () => fake.log.map((line) => line.replace(/^.*\/sbin\//, "")),
  };
}

const refusal = (version: string) => ({
  kind: "configuration",
  message: new RegExp(
    `^the cluster of \\S+ runs Pacemaker ${version}, and pulumi-pacemaker needs 2\\.1 or later\\. Upgrade Pacemaker on every node\\.$`,
  ),
});

const firstContact = ["crm_node --name", "crm_mon --output-as=xml --inactive"];

test("Pacemaker 2.0.5 is refused based on the first crm_mon status, without another command", async () => {
  const { observed, commands } = clusterWith(ok(old("mon.xml")));
  await assert.rejects(observed, refusal("2.0.5"));
  assert.deepEqual(commands(), firstContact);
});

test("with several hosts, the error names the version for each", async () => {
  const { observed } = clusterWith(ok(old("mon.xml")), "", ["node-01", "node-02"]);
  await assert.rejects(observed, {
    kind: "configuration",
    message: /can be used:(\n- .* runs Pacemaker 2\.0\.5, .*){2}$/,
  });
});

test("Pacemaker 2.0.5 without a DC is refused based on crm_mon --version", async () => {
  const { observed } = clusterWith(ok(old("mon-no-dc.xml")), old("version.txt"));
  await assert.rejects(observed, refusal("2.0.5"));
});

test("a newer node is refused while the DC runs 2.0.5", async () => {
  const status = fixture("bookworm", "mon-started.xml").replace("2.1.5-a3f44794f94", "2.0.5-ba59be7122");
  await assert.rejects(clusterWith(ok(status)).observed, refusal("2.0.5"));
});

// Before 2.0.3, crm_mon answers --output-as with its help text.
for (const [version, code] of [
  ["2.0.1", 64],
  ["1.1.23-1.el7_9.1", 0],
] as const)
  test(`Pacemaker ${version}, which prints no XML, is refused with an error that names its version`, async () => {
    const { observed } = clusterWith(
      { code, stdout: "crm_mon - Provides a summary", stderr: "" },
      `Pacemaker ${version}\n`,
    );
    await assert.rejects(observed, refusal(version.split("-")[0]!));
  });

test("a crm_mon failure on a supported version is reported with its exit code and stderr", async () => {
  const { observed } = clusterWith({ code: 1, stdout: "", stderr: "broken" }, "Pacemaker 2.1.0\n");
  await assert.rejects(observed, { kind: "cluster", message: /exit code 1:\n +broken/ });
});

const supported = {
  ...Object.fromEntries(suites.map((suite) => [suite, fixture(suite, "mon-started.xml")])),
  "2.1.0": old("mon.xml").replace('"2.3"', '"2.9"').replace("2.0.5", "2.1.0"),
  "2.10.0": old("mon.xml").replace('"2.3"', '"2.100"').replace("2.0.5", "2.10.0"),
};
for (const [name, status] of Object.entries(supported))
  test(`${name} is accepted without running crm_mon --version`, async () => {
    const { observed, commands } = clusterWith(ok(status));
    await observed;
    assert.deepEqual(
      commands().filter((line) => !line.startsWith("cibadmin")),
      firstContact,
    );
  });

test("inspectFiles refuses Pacemaker 2.0.5 even while Pacemaker is stopped", async () => {
  const looked = { hostName: "node-01", status: "", version: old("version.txt") };
  const host = { address: "node-01", label: "node-01", exec: async () => ok(JSON.stringify(looked)) };
  await assert.rejects(
    inspectFiles({ host, user: "root", resource: "files" }, { paths: [], texts: [], owners: [], reports: [] }),
    refusal("2.0.5"),
  );
});
