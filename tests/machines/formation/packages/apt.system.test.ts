/** Chooses and installs packages with the real apt, on temporary roots. */
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { previewInstalls, resolveInstalls, runInstalls } from "../../../../provider/src/machines/formation/installs";
import { AptMachine, needsApt, type Packages } from "./aptMachine";
import { install, planFor, plannedPackages, surveyOf } from "./localMachine";

const tools: Packages = { nftables: {}, python3: {} };
const stack: Packages = {
  pacemaker: {},
  corosync: {},
  pcs: {},
  "pacemaker-cli-utils": { Source: "pacemaker" },
  ...tools,
};
const parts = ["resource-agents-base", "resource-agents-extra"];
const split: Packages = { "resource-agents-base": {}, "resource-agents-extra": {} };
const provider = { Provides: "resource-agents" };

describe("the names of the packages", needsApt, () => {
  const sources: [string, Packages, string[]][] = [
    ["a real package", { "resource-agents": {} }, ["resource-agents"]],
    ["absent", split, parts],
    ["transitional", { ...split, "resource-agents": { Depends: parts.join(", ") } }, parts],
    ["provided by one part", { ...split, "resource-agents-base": provider }, parts],
    ["provided by both parts", { "resource-agents-base": provider, "resource-agents-extra": provider }, parts],
  ];
  for (const [kind, agents, expected] of sources)
    test(`a machine without package lists gets all agents in one update if resource-agents is ${kind}`, async (t) => {
      const machine = new AptMachine(t);
      machine.offer({ ...stack, ...agents });
      await install([machine]);
      assert.deepEqual(
        machine.installed().filter((line) => line.startsWith("resource-agents")),
        expected.map((name) => `${name} 1`),
      );
      assert.deepEqual(await plannedPackages([machine], ["resource-agents"]), []);
    });

  test("a plan has the names and versions that the package lists have", async (t) => {
    const machine = new AptMachine(t);
    machine.offer({ ...stack, ...split, corosync: { Version: "1:3.1.7-1" } });
    machine.run("apt-get update");
    const survey = await surveyOf([machine]);
    assert.deepEqual(
      [...planFor(survey).values()],
      [["pacemaker", "corosync", "pcs", ...parts, "pacemaker-cli-utils", "nftables", "python3"]],
    );
    assert.deepEqual(survey.machines.get(machine.address)?.facts.versions, {
      pacemaker: "1",
      corosync: "3.1.7",
      pcs: "1",
    });
  });

  test("a virtual package is present once its provider is, but a real one is not", async (t) => {
    const machine = new AptMachine(t);
    machine.runCorosync({ isConfigured: true });
    machine.offer({ postfix: { Provides: "mail-transport-agent, mailer (= 1)" }, mailer: {} });
    await install([machine], ["mail-transport-agent"]);
    assert.deepEqual(await plannedPackages([machine], ["mail-transport-agent", "mailer"]), ["mailer"]);
  });
});

test("needrestart's hook is told to restart nothing", needsApt, async (t) => {
  const machine = new AptMachine(t);
  machine.runCorosync({ isConfigured: true });
  machine.offer({ postfix: {} });
  machine.write(
    "etc/apt/apt.conf.d/99hook",
    `DPkg::Post-Invoke { "echo $NEEDRESTART_SUSPEND >${machine.path("hook")}"; };`,
  );
  await install([machine], ["postfix"]);
  assert.equal(machine.read("hook"), "1\n");
});

describe("an installation that needs a newer version of an installed package", needsApt, () => {
  /** Returns a running node with version 1 of the package, whose source has since got version 2 and "addon". */
  function nodeWith(t: TestContext, name: string, Source: string, isConfigured = true): AptMachine {
    const machine = new AptMachine(t);
    machine.runCorosync({ isConfigured });
    machine.offer({ [name]: { Source } });
    machine.run(`apt-get update; dpkg --install source/${name}_1.deb`);
    machine.offer({ [name]: { Source, Version: "2" }, addon: { Depends: `${name} (>= 2)` } });
    return machine;
  }

  for (const [name, source] of Object.entries({
    corosync: "corosync",
    libknet1t64: "kronosnet",
    libcib27: "pacemaker",
  }))
    test(`is refused for ${name}, before any machine gets a package`, async (t) => {
      const [node, other] = [nodeWith(t, name, source), new AptMachine(t, 2)];
      other.runCorosync({ isConfigured: true });
      other.offer({ addon: {} });
      await assert.rejects(install([other, node], ["addon"]), {
        kind: "conflict",
        message: new RegExp(`^10.0.0.1: installing addon would also upgrade ${name}, .* one node at a time`),
      });
      assert.deepEqual([node.installed(), other.installed()], [[`${name} 1`], []]);
    });

  test("is refused in a preview once the package lists show it, which the preview does not update", async (t) => {
    const node = nodeWith(t, "libqb100", "libqb");
    const survey = await surveyOf([node], { packages: ["addon"] });
    await previewInstalls(survey, planFor(survey));
    node.run("apt-get update");
    await assert.rejects(previewInstalls(survey, planFor(survey)), { message: /would also upgrade libqb100,/ });
  });

  test("is refused if that has become so while another process held the lock", async (t) => {
    const node = nodeWith(t, "corosync", "corosync");
    node.offer({ postfix: {} });
    const survey = await surveyOf([node], { packages: ["postfix"] });
    const installs = await resolveInstalls(survey, planFor(survey));
    node.offer({ postfix: { Version: "2", Depends: "corosync (>= 2)" } });
    node.run("apt-get update");
    node.stub(
      "dpkg",
      `case "$*" in *--pending) echo "dpkg frontend lock was locked by another process"; exit 2;; esac\n${node.read("bin/dpkg")}`,
    );
    await assert.rejects(runInstalls(survey, installs), { message: /installing postfix would also upgrade corosync,/ });
  });

  test("is refused if it would finish an interrupted upgrade of the stack", async (t) => {
    const node = nodeWith(t, "corosync", "corosync");
    node.offer({ postfix: {} });
    node.run("dpkg --unpack source/corosync_2.deb");
    await assert.rejects(install([node], ["postfix"]), { message: /would also upgrade corosync,/ });
  });

  test("is made for a package outside the stack, and finishes the interrupted first installation of one inside", async (t) => {
    const node = nodeWith(t, "zlib1g", "zlib");
    node.offer({ "corosync-qdevice": {} });
    node.run("dpkg --unpack source/corosync-qdevice_1.deb");
    await install([node], ["addon", "corosync-qdevice"]);
    assert.deepEqual(node.installed(), ["addon 1", "corosync-qdevice 1", "zlib1g 2"]);
  });

  test("is made on a node whose corosync is stopped", async (t) => {
    const node = nodeWith(t, "corosync", "corosync");
    node.stub("systemctl", "exit 1");
    await install([node], ["addon"]);
    assert.deepEqual(node.installed(), ["addon 1", "corosync 2"]);
  });

  test("is made on a machine that only runs the default cluster of the package", async (t) => {
    const machine = nodeWith(t, "corosync", "corosync", false);
    machine.offer({ pacemaker: {}, pcs: {}, "pacemaker-cli-utils": {}, "resource-agents": {}, ...tools });
    await install([machine], ["addon"]);
    assert.ok(machine.installed().includes("corosync 2"));
  });
});
