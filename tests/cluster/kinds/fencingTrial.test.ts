/** Debian's fence agents against a mock with plugs and against simulated BMCs. The steps build on each other. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually, failedWith, freshLab, makeProject, oneSuite, onNode, withOnly } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { checkLine, ours } from "../../../harness/commands/command";
import { bmcAddress, bmcLogin, Bmcs, ipmiPackages } from "../../../harness/fencing/bmcs";
import { byId, values } from "../../../harness/life/observe";
import { REPO } from "../../../harness/places";
import { nodes } from "../../../harness/production/guide";
import { waitOnline } from "../../../lab";
import { assertRefused, assertUpToDate, declare, deploy, shell } from "../config/helpers";

const suite = oneSuite("bookworm");

const stack = declare("SmtpStack", "smtp", `...${JSON.stringify(withOnly())}, ip, cidrNetmask, prefers: "node-01"`);

const withPlugs = (plugs: number[], inputs = {}) =>
  stack +
  declare("StonithDevice", "power", {
    agent: "fence_docker",
    options: { ip: "192.0.2.1", ipport: 8023, ssl_insecure: true },
    hosts: Object.fromEntries(nodes.map((node, index) => [node, plugs[index]])),
    ...inputs,
  });

/** @param changes by node, the options that differ */
const withBmcs = (changes: Record<string, object> = {}) =>
  stack +
  nodes
    .map((node) =>
      declare("StonithDevice", `bmc-${node}`, {
        agent: "fence_ipmilan",
        options: { ip: bmcAddress(node), lanplus: true, cipher: 3, ...bmcLogin, ...changes[node] },
        hosts: [node],
      }),
    )
    .join("");

test(`fencing devices are tried before they are trusted (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  await Promise.all(nodes.map((node) => installPackage(lab, node, ipmiPackages, ":")));
  const bmcs = await Bmcs.start(lab, nodes);
  const { power } = bmcs;
  t.after(() => bmcs.stop());
  t.after(power.attach([process.execPath, join(REPO, "harness/fencing/plugs.mjs"), power.folder, "192.0.2.1", "8023"]));
  const statusRequests = () => readFileSync(join(power.folder, "requests"), "utf8").match(/^.*\/\d+\/json$/gm)!;
  const project = await makeProject(t, lab, { program: "" });
  const lint = async () => (await ours(lab, ["lint"])).stdout;
  const drill = (node: string) => ours(lab, ["drill", "--kind", "fence", "--node", node, "--seconds", "180"]);
  const mistyped = { password: "canary-mistyped" };

  await t.test("one BMC for several nodes is refused, and lint finds one that is deployed", async () => {
    const hosts = Object.fromEntries(nodes.map((node) => [node, bmcAddress(node)]));
    const inputs = { agent: "fence_redfish", options: { ip: bmcAddress("node-01"), ...bmcLogin }, hosts };
    const problem = /would switch the same machine for node-01, node-02, node-03.*one device for each node/s;
    await assertRefused(project, [[declare("StonithDevice", "power", inputs), problem]]);
    await shell(lab, `pcs stonith create old fence_redfish ip=${bmcAddress("node-01")} username=fence password=canary`);
    assert.match(await lint(), problem);
    await shell(lab, "pcs stonith delete old");
  });

  await t.test("a plug that is unknown or off is reported by the update, lint and the check", async () => {
    const { output } = await deploy(project, withPlugs([1, 8, 44]));
    await shell(lab, "crm_attribute --name stonith-enabled --update true");
    for (const text of [output, await lint()]) {
      assert.match(text, /could not fence node-02 now: .*is off, although that node runs/);
      assert.match(text, /could not fence node-03 now: .*Unable to obtain correct plug status/);
    }
    const requests = statusRequests();
    assert.doesNotMatch(requests.join("\n"), /^192\.0\.2\.11 .*\/1\/json/m);
    assert.match(await checkLine(lab, "smtp_ip"), /^1 .*node-02 could not be fenced now.*node-03 could not/);
    assert.deepEqual(statusRequests(), requests);
    assert.match((await drill("node-03")).stderr, /gets no power status of node-03.*Nothing was done/s);
  });

  await t.test("a corrected plug ends that, and a wrong one is then refused", async () => {
    await deploy(project, withPlugs([1, 2, 3]));
    assert.match(await checkLine(lab), /^0 .*with a standby/);
    await assertUpToDate(project);
    await assertRefused(project, [
      [withPlugs([1, 2, 44]), 'failedStatus: "accept"'],
      [withBmcs({ "node-03": mistyped }), "The present device power works for node-03"],
    ]);
    await deploy(project, withPlugs([1, 2, 44], { failedStatus: "accept" }));
    assert.deepEqual(power.switchedOff, []);
  });

  await t.test("the drill finds swapped plugs", async () => {
    await deploy(project, withPlugs([1, 3, 2]));
    const { code, stdout, stderr } = await drill("node-03");
    assert.match(stdout + stderr, /node-03 is not proven.*restarted \(new boot id\) +node-02/s);
    assert.equal(code, 1);
    await shell(lab, "crm_attribute --name stonith-enabled --update false");
    for (const node of ["node-02", "node-03"]) await power.off(node).then(() => power.on(node));
    await waitOnline(lab, nodes, 180_000);
  });

  await t.test("a mistyped password keeps the working device, and the error quotes the agent", async () => {
    await deploy(project, withBmcs());
    project.writeProgram(withBmcs({ "node-02": mistyped }));
    const { output } = failedWith(await project.up(), /fence_ipmilan on node-0[13] .*Failed: Unable to obtain/);
    assert.doesNotMatch(output, /canary/);
    assert.equal(values(await byId(lab, "bmc-node-02")).password, bmcLogin.password);
    await assertRefused(project, [[withBmcs({ "node-01": { ip: bmcAddress("node-02") } }), "the same machine"]]);
  });

  await t.test("a device that fails already blocks no update", async () => {
    await bmcs.setPassword("node-03", "canary's-new");
    const { output } = await deploy(project, withBmcs({ "node-03": mistyped }));
    assert.match(output, /could not fence node-03 now/);
    await shell(lab, "pcs property set stonith-enabled=true stonith-max-attempts=2\ncrm_resource --wait");
    assert.match(
      await checkLine(lab, "smtp_ip"),
      /^1 .*node-03 could not be fenced now, because bmc-node-03 has failed/,
    );
  });

  await t.test(
    "an unclean node is named, explain says that Pacemaker gave up, and a corrected password ends it",
    async () => {
      await power.off("node-03");
      await eventually(
        "Pacemaker to give up",
        async () => {
          const { stdout } = await ours(lab, ["explain"]);
          return /gave up fencing node-03.*pcs stonith fence node-03/.test(stdout.replace(/\s+/g, " ")) || undefined;
        },
        180,
      );
      assert.match(await checkLine(lab, "smtp_ip"), /^1 PACEMAKER WARNING - node-03 has to be fenced first/);
      await deploy(project, withBmcs({ "node-03": { password: "canary's-new" } }));
      await waitOnline(lab, nodes, 180_000);
      await onNode(lab, "node-01", "crm_resource", "--wait");
      assert.match(await checkLine(lab), /^0 /);
    },
  );
});
