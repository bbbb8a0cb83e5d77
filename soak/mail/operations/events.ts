/** The routine steps of the manual, and the outages of the parts that the guide lists. */
import { setTimeout as sleep } from "node:timers/promises";
import { startRelay } from "../../../harness/mail/relay";
import { adminHost, forNode, nodes, offerNodePackages, pathOn, runOn } from "../../../harness/production/guide";
import type { Random } from "../../../harness/random";
import { cutNode, healNode, rebuildMachine } from "../../../lab";
import { capture } from "../../../lab/command";
import { drillKinds } from "../../../provider/src/cli/drill/report";
import { onCluster, type Site } from "./site";
import { waitUntil } from "../../../lab/wait";

export const update = "pulumi up --yes";

/** A step may fail or be refused during an outage. Whatever it leaves behind is part of the round. */
type Step = (site: Site, node: string, random: Random) => Promise<unknown>;

async function shutDown({ lab, bmcs }: Site, node: string): Promise<void> {
  await runOn(lab, node, "timeout 120 systemctl stop pacemaker corosync").catch(() => undefined);
  await bmcs.power.off(node);
}

async function forSomeSeconds(site: Site, random: Random, begin: string, end: string): Promise<void> {
  await onCluster(site, begin);
  await sleep(random.between(5, 20) * 1000);
  await onCluster(site, end);
}

export const steps: Readonly<Record<string, Step>> = {
  "a renewal of the certificate": ({ guide }) => guide.run(guide.section("Renewal").join("")),

  "a change of Postfix": ({ guide }, _, random) =>
    guide.run(`pulumi config set --path postfix.smtpd_timeout ${random.between(200, 999)}s; ${update}`),

  async "a monthly update with a reboot"(site, node) {
    const { lab, guide, bmcs } = site;
    const [begin, end = ""] = guide
      .section("Monthly updates")
      .map((text) => forNode(lab, node, text).replace(/standby \S+/, "$& --seconds 180"));
    await guide.run(`${begin}test $? = 0`);
    await shutDown(site, node);
    await bmcs.power.on(node);
    await guide.run(end);
  },

  "a drill": ({ guide }, _, random) =>
    guide.run(
      `npx pulumi-pacemaker drill --seconds 90 --kind ${random.pick(drillKinds.filter((kind) => kind !== "cut"))}`,
    ),

  async "a new password of a BMC"({ guide, bmcs }, node, random) {
    const password = `canary-${random.between(1000, 9999)}`;
    if (!(await bmcs.setPassword(node, password))) throw new Error("The BMC does not answer.");
    await guide.run(`pulumi config set --path --secret 'fencing.bmcs["${node}"].password' '${password}'; ${update}`);
  },

  async "a new ssh key"({ lab, guide }) {
    const key = await guide.run("rm -f ~/key*; ssh-keygen -q -t ed25519 -N '' -f ~/key; cat ~/key.pub");
    for (const node of nodes) await runOn(lab, node, `echo '${key}' >>~/.ssh/authorized_keys`);
    await guide.run(`mv ~/key ~/.ssh/id_ed25519
      pulumi config set --path --secret pacemaker:connection.privateKey <~/.ssh/id_ed25519; ${update}`);
  },

  "a stop of the service": (site, _, random) =>
    forSomeSeconds(site, random, "pcs resource disable smtp_service-clone", "pcs resource enable smtp_service-clone"),

  maintenance: (site, _, random) =>
    forSomeSeconds(site, random, "pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false"),
};

/** Begins an outage, and returns the repair of the part. */
type Outage = (site: Site, node: string) => Promise<() => Promise<unknown>>;

async function cutPowerFeed({ bmcs }: Site, node: string): Promise<() => Promise<void>> {
  await Promise.all([bmcs.fail(node), bmcs.power.off(node)]);
  return async () => {
    await bmcs.repair(node);
    await bmcs.power.on(node);
  };
}

/** Follows "Replace a dead node". The guide says that the mail on its disk is lost. */
async function replaceMachine(site: Site, node: string): Promise<void> {
  const { lab, guide, bmcs, accounted } = site;
  await bmcs.power.off(node);
  await onCluster(site, `stonith_admin --confirm ${node}`);
  const findPending = async (): Promise<string | undefined> =>
    /.*pending.*/.exec(await onCluster(site, "pcs stonith history"))?.[0];
  await waitUntil("the attempts to end", findPending, { timeoutMs: 180_000, intervalMs: 5000 });
  const queue = pathOn(lab, node, "var/spool/postfix");
  const { stdout } = await capture(["grep", "-rhaoE", "<[^<>]+@soak.lab.example>", queue]);
  for (const id of stdout.split("\n")) accounted.add(id);
  const hostKey = await rebuildMachine(lab, node);
  await bmcs.power.on(node);
  await bmcs.repair(node);
  await offerNodePackages(lab, node);
  const key = await runOn(lab, adminHost, "ssh-keygen -y -f ~/.ssh/id_ed25519");
  await runOn(lab, node, `echo '${key}' >>~/.ssh/authorized_keys`);
  const path = `pacemaker:connection.hostKeys["${lab.hosts[nodes.indexOf(node)]}"]`;
  await guide.run(`pulumi config set --plaintext --path '${path}' '${hostKey}'; ${update}`);
}

export const outages: Readonly<Record<string, Outage>> = {
  async "a crash"({ bmcs }, node) {
    await bmcs.power.off(node);
    return () => bmcs.power.on(node);
  },

  async "a shutdown"(site, node) {
    await shutDown(site, node);
    return () => site.bmcs.power.on(node);
  },

  "the power feed of a node and its BMC": cutPowerFeed,

  async "a machine that has to be replaced"(site, node) {
    await cutPowerFeed(site, node);
    return () => replaceMachine(site, node);
  },

  async "a cable"({ lab }, node) {
    await cutNode(lab, node);
    return () => healNode(lab, node);
  },

  async "a BMC"({ bmcs }, node) {
    await bmcs.fail(node);
    return () => bmcs.repair(node);
  },

  async "an exporter"({ lab }, node) {
    // A node that is booting starts its exporter by itself.
    const systemctl = (verb: string): Promise<unknown> =>
      runOn(lab, node, `systemctl ${verb} ha_cluster_exporter`).catch(() => undefined);
    await systemctl("stop");
    return () => systemctl("start");
  },

  async "the relay"(site) {
    site.relay.freeze(true);
    for (const id of site.relay.arrived()) site.accounted.add(id);
    await site.relay.stop();
    return async () => (site.relay = await startRelay(site.lab));
  },
};
