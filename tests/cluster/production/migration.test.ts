/** The commands of docs/getting-started/migration.md, under numbered mail, with the guide's two plain machines. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { test, type TestContext } from "node:test";
import { eventually, oneSuite } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { describeLoad } from "../../../harness/delivery/load";
import { missingAfter } from "../../../harness/mail/relay";
import { nextHopLogin } from "../../../harness/migration/nextHop";
import { configureFullRelay } from "../../../harness/migration/oldRelay";
import {
  addressOf,
  deferMail,
  nodes,
  startSite,
  submit,
  useOnlyFloatingAddress,
  withoutLoss,
  type Site,
} from "../../../harness/migration/site";
import { addressLeaves, addressNode, sh } from "../../../harness/postfix/stack";
import { pathOn } from "../../../harness/production/guide";
import { stopNode } from "../../../lab";
import { run } from "../../../lab/command";

const asNode = "The old server becomes a node";
const toNewNodes = "New nodes take over the address";
const otherDisk = "Deliver the mail on another disk";

async function step(t: TestContext, site: Site, name: string, work: () => Promise<unknown>) {
  const summary = await withoutLoss(t, site, work);
  t.diagnostic(`${name}: ${describeLoad(summary)}, at most ${summary.outageSeconds.toFixed(1)} s without a greeting`);
  return summary;
}

async function writeProgram({ page }: Site) {
  const listing = await page.onAdminHost(page.block("Write the program"));
  assert.match(listing, /libsasl2-modules/);
  assert.ok(!(await page.onAdminHost("cat *.ts Pulumi.*")).includes(nextHopLogin.password));
}

/** Moves the stack to each node, and ends on the one that had it. */
async function tryEachNode(t: TestContext, site: Site) {
  const { lab, page } = site;
  const first = await addressNode(lab);
  for (const node of [...nodes.filter((one) => one !== first), first]) {
    const move = () => page.onMachine(first, page.block("Try each node").replace("node-01", node));
    assert.deepEqual((await step(t, site, `the planned move to ${node}`, move)).errors, []);
    assert.equal(await submit(site), addressOf(lab, node));
  }
}

async function assertDelivered({ nextHop }: Site, ids: readonly string[]) {
  nextHop.defer(false);
  assert.deepEqual(await missingAfter(nextHop, ids, 120_000), []);
}

/** @param root where `machine` has the disk with the queue */
async function moveQueue({ lab, page }: Site, machine: string, root = "") {
  await page.onMachine(machine, page.block(otherDisk).replace("cd ", `cd ${root}`));
  const active = await addressNode(lab);
  if (active !== machine) cpSync(pathOn(lab, machine, "root/queue.tar"), pathOn(lab, active, "root/queue.tar"));
  await page.onMachine(active, page.block(otherDisk, 1));
}

const [usual, other] = [oneSuite("bookworm"), oneSuite("trixie")];

test(`a pair with keepalived becomes a cluster (${other})`, async (t) => {
  const [master, backup] = ["node-02", "node-01"];
  const site = await startSite(t, { suite: other, stage: "installed", oldServer: master });
  const { lab, page } = site;
  await configureFullRelay(lab, backup);
  const deferred = [...site.deferred, ...(await deferMail(lab, backup))];
  const postfix = await sh(lab, master, "pgrep -x master");
  for (const [index, machine] of [master, backup].entries()) {
    const instance = `interface eth0\n virtual_router_id 25\n priority ${200 - index}\n virtual_ipaddress {\n ${lab.floatingAddress}\n }`;
    const start = `printf 'vrrp_instance mail {\n ${instance}\n}\n' >/etc/keepalived/keepalived.conf; systemctl restart keepalived`;
    await installPackage(lab, machine, "keepalived", start);
    await eventually("keepalived's address", () => sh(lab, master, `ip address | grep ${lab.floatingAddress}/32`));
  }

  await step(t, site, "the migration", async () => {
    await writeProgram(site);
    const preview = await page.onAdminHost(`${page.block(asNode).trimEnd()} || :`);
    assert.match(preview, /keepalived manages 192\.0\.2\.25 on node-01, node-02/);
    await page.onMachine(backup, page.block("From keepalived"));
    await page.onMachine(master, page.block("From keepalived", 1));
    assert.match(await page.onAdminHost(page.block(asNode, 1)), /^PACEMAKER OK - /m);
  });
  assert.equal(await addressNode(lab), master);
  assert.equal(await sh(lab, master, "pgrep -x master"), postfix);
  await tryEachNode(t, site);
  await assertDelivered(site, deferred);

  await t.test("the mail on the disk of a dead node is delivered", async () => {
    site.nextHop.defer(true);
    const ids = await deferMail(lab, master);
    const disk = pathOn(lab, backup, "mnt");
    await sh(lab, master, "pkill -STOP -x qmgr");
    await run(["sh", "-c", 'cd "$0" && cp -a --parents var/spool/postfix "$1"', pathOn(lab, master, ""), disk]);
    await stopNode(lab, master);
    await addressLeaves(lab, master);
    await sh(lab, backup, "crm_resource --wait");
    await moveQueue(site, backup, "/mnt");
    await assertDelivered(site, ids);
  });
});

test(`a single server becomes a node, and its clients see no error (${usual})`, async (t) => {
  const oldServer = "node-02";
  const site = await startSite(t, { suite: usual, stage: "bare", oldServer });
  const { lab, page } = site;
  await useOnlyFloatingAddress(lab, oldServer);
  const master = await sh(lab, oldServer, "pgrep -x master");

  const { errors } = await step(t, site, "the migration", async () => {
    await page.onMachine(oldServer, page.block("Give the old server an address of its own"));
    await writeProgram(site);
    const preview = await page.onAdminHost(page.block(asNode));
    assert.match(preview, /node-02 has 192\.0\.2\.25 already/);
    assert.doesNotMatch(preview, /would add it|differs between/);
    assert.match(await page.onAdminHost(page.block(asNode, 1)), /^PACEMAKER OK - /m);
  });
  assert.deepEqual(errors, []);
  assert.equal(await sh(lab, oldServer, "pgrep -x master"), master);
  await tryEachNode(t, site);
  await assertDelivered(site, site.deferred);

  await t.test("the way back", async () => {
    await page.onAdminHost(page.block("The way back"));
    await page.onMachine(oldServer, page.block("The way back", 2));
    assert.equal(await submit(site), addressOf(lab, oldServer));
  });
});

test(`new nodes take over the address and the queue of a single server (${usual})`, async (t) => {
  const oldServer = "node-03";
  const site = await startSite(t, { suite: usual, stage: "installed", oldServer });
  const { lab, page } = site;
  await useOnlyFloatingAddress(lab, oldServer);

  const prepared = await step(t, site, "the preparation", async () => {
    await page.onMachine(oldServer, page.block("Give the old server an address of its own"));
    await writeProgram(site);
    await page.onAdminHost(page.block(toNewNodes));
    await page.onAdminHost(page.block(toNewNodes, 1));
  });
  assert.deepEqual(prepared.errors, []);
  await step(t, site, "the handover", async () => {
    const output = await page.onAdminHost(page.block(toNewNodes, 2));
    assert.match(output, /^PACEMAKER OK - /m);
  });
  await sh(lab, oldServer, "systemctl disable --now postfix");
  await moveQueue(site, oldServer);
  await tryEachNode(t, site);
  await assertDelivered(site, site.deferred);

  await t.test("the way back", async () => {
    await page.onAdminHost(page.block("The way back", 1));
    await page.onMachine(oldServer, page.block("The way back", 2));
    assert.equal(await submit(site), addressOf(lab, oldServer));
  });
});
