/** `waitForFencing: false` on the file-backed cluster: what Pacemaker's scheduler makes of it, and what is refused. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, freshFileCluster, makeProject, oneSuite } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { program } from "../../../harness/postfix/stack";
import type { Lab } from "../../../lab";
import { markedAddresses } from "../../../provider/src/pacemaker/marks/earlyTakeover";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { findResourcesThatNeedFencing } from "../../../provider/src/pacemaker/model/startupFencing";
import { descendants, parseXml } from "../../../provider/src/pacemaker/model/xml";
import { assertRefused, assertUpToDate, createXml, declare, deploy, previewOf, primitive, shell } from "./helpers";

const waiting = { listeningPorts: [], requires: ["opendkim"], healthCheck: { network: true } };
const early = { ...waiting, waitForFencing: false };

const device = `<primitive id="power" class="stonith" type="fence_legacy"/>`;

/** Returns the resources whose start depends on the fencing, and the others, after the loss of the node with the address. */
async function startsAfterLoss(lab: Lab): Promise<{ waiting: string[]; early: string[] }> {
  const script = [
    "cibadmin --query >/run/loss.xml",
    `CIB_file=/run/loss.xml ${createXml("resources", device)}`,
    "CIB_file=/run/loss.xml crm_attribute --name stonith-enabled --update true",
    "crm_simulate --xml-file /run/loss.xml --node-fail $(crm_resource -Q --locate -r smtp_ip) --save-graph /run/loss.graph >/dev/null",
    "cat /run/loss.graph",
  ];
  const actions = parseXml(await shell(lab, script.join("\n"))).children.map(({ children: [own, inputs] }) => ({
    attributes: own!.children[0]!.attributes,
    after: [...descendants(inputs!)].flatMap(({ attributes }) => attributes.id ?? []),
  }));
  const late = new Set(actions.filter((one) => one.attributes.operation === "stonith").map((one) => one.attributes.id));
  assert.equal(late.size, 1);
  for (const id of late) for (const one of actions) if (one.after.includes(id!)) late.add(one.attributes.id);
  const starts = (isLate: boolean) =>
    actions
      .filter(({ attributes: { id, on_node } }) => on_node && late.has(id) === isLate)
      .flatMap(({ attributes }) => /^(smtp_\w+)_start_0$/.exec(attributes.operation_key ?? "")?.[1] ?? [])
      .sort();
  return { waiting: starts(true), early: starts(false) };
}

/** Whether Pacemaker would fence a node that it has not seen since the cluster started. */
async function fencesUnseenNode(lab: Lab): Promise<boolean> {
  const script = [
    "export CIB_file=/run/start.xml",
    createXml("resources", device),
    "crm_attribute --name stonith-enabled --update true",
    `cibadmin --delete-all --force --xpath '//node_state[@uname="node-03"] | //lrm'`,
    "crm_simulate --xml-file $CIB_file --run",
  ];
  const plan = await shell(lab, ["cibadmin --query >/run/start.xml", ...script].join("; "));
  assert.match(plan, /Start +smtp_ip/);
  const fences = /Fence \(reboot\) node-03/.test(plan);
  // The code that reads the CIB must agree with the XPath that has decided.
  const cib = parseCib(await shell(lab, "cibadmin --query"));
  assert.equal(markedAddresses(cib).length === 0 || findResourcesThatNeedFencing(cib).length > 0, fences);
  return fences;
}

test("an SmtpStack that does not wait for the fencing", async (t) => {
  const lab = await freshFileCluster(t, oneSuite("trixie"));
  const before = await configuration(lab);
  const project = await makeProject(t, lab, { program: "" });
  const parts = ["smtp_ip", "smtp_opendkim", "smtp_service"];

  await t.test("without the input, each start waits", async () => {
    await deploy(project, program(waiting));
    assert.deepEqual(await startsAfterLoss(lab), { waiting: parts, early: [] });
    assert.equal(await fencesUnseenNode(lab), true);
  });

  await t.test("storage, and a policy that lets both sides go on, are refused", async () => {
    const mount = `options: { device: "/dev/sdb", directory: "/srv", fstype: "ext4" }`;
    const tie = `resource: "disk", withResource: "smtp_ip"`;
    await assertRefused(project, [
      [
        program(early) +
          primitive("disk", "ocf:heartbeat:Filesystem", mount) +
          declare("ColocationConstraint", "tie", tie),
        /smtp_ip: it must wait for the fencing, because the storage disk/,
      ],
      [
        program(early) + declare("ClusterProperties", "policy", { properties: { "no-quorum-policy": "ignore" } }),
        /smtp_ip: it must wait for the fencing, because .*no-quorum-policy=ignore/,
      ],
    ]);
    await shell(lab, "crm_attribute --name no-quorum-policy --update freeze");
    await assertRefused(project, [[program(early), /smtp_ip: .*no-quorum-policy=freeze/]]);
    await shell(lab, "crm_attribute --name no-quorum-policy --delete");
  });

  await t.test("turning it on restarts nothing, and then no start waits", async () => {
    assert.match(await previewOf(project, program(early)), /in total.*: nothing starts, stops or moves/);
    await deploy(project, program(early));
    assert.deepEqual(await startsAfterLoss(lab), { waiting: [], early: parts });
    assert.match((await ours(lab, ["adopt"])).stdout, /new pacemaker\.SmtpStack\([^]*waitForFencing: false/);
    await assertUpToDate(project);
  });

  await t.test("a start does not fence a missing node, unless a further resource needs that", async () => {
    assert.equal(await fencesUnseenNode(lab), false);
    const quorum = `meta: { requires: "quorum" }`;
    const mount = `options: { device: "/dev/sdb", directory: "/srv", fstype: "ext4" }`;
    for (const [further, fences] of [
      [primitive("job", "ocf:heartbeat:Dummy"), true],
      [primitive("job", "ocf:heartbeat:Dummy", quorum), false],
      [primitive("disk", "ocf:heartbeat:Filesystem", `${mount}, ${quorum}`), true],
      ["", false],
    ] as const) {
      await deploy(project, program(early) + further);
      assert.equal(await fencesUnseenNode(lab), fences, further);
    }
  });

  await t.test("a fenced cluster that lacks that mark gets it from a refresh", async () => {
    await shell(lab, `cibadmin --delete --xpath '//*[@name="startup-fencing"]'`);
    await shell(lab, `${createXml("resources", device)}; crm_attribute --name stonith-enabled --update true`);
    await deploy(project, program(early), ["--refresh"]);
    await assertUpToDate(project);
    await shell(lab, `crm_attribute --name stonith-enabled --update false; cibadmin --delete --xml-text '${device}'`);
    assert.equal(await fencesUnseenNode(lab), false);
  });

  await t.test("a refresh finds a removed attribute, and the update restores it", async () => {
    await shell(lab, "crm_resource --resource smtp_ip --meta --delete-parameter requires");
    await deploy(project, program(early), ["--refresh"]);
    assert.deepEqual((await startsAfterLoss(lab)).waiting, []);
  });

  await t.test("an IPv6 address waits, and so does Postfix", async () => {
    const source = program({ ...early, ip: "2001:db8::25", cidrNetmask: 64, nic: "eth0" });
    assert.match(await previewOf(project, source), /this IPv6 address still waits/);
    await deploy(project, source);
    assert.deepEqual(await startsAfterLoss(lab), { waiting: parts, early: [] });
    assert.equal(await fencesUnseenNode(lab), true);
  });

  await t.test("a destroy leaves no mark", async () => {
    await deploy(project, "");
    assert.equal(await configuration(lab), before);
  });
});
