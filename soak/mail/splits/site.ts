/** The machines of the splits soak, their program, and what can be read from them. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { onNode, type Project } from "../../../harness/cluster";
import { holders } from "../../../harness/network/stack";
import { addDisk } from "../../../harness/withoutQuorum/disks";
import { daemonsOf, services } from "../../../harness/withoutQuorum/processes";
import { defaultTiming, deployRelayOn, type RelayOptions } from "../../../harness/withoutQuorum/stack";
import { execOnNode, labDown, labUp, type Lab, type LabOptions, type Log } from "../../../lab";
import { leaderOf } from "../../../lab/cgroups";
import { nodePaths } from "../../../lab/paths";
import { families, serviceFloatingAddress } from "../../../lab/serviceNetwork";
import { startSelectiveRelay } from "../../../harness/mail/selectiveRelay";
import type { Relay } from "../../../harness/mail/relay";
import type { Revisions } from "./judge";
import type { System } from "./plan";

export interface Site {
  readonly lab: Lab;
  readonly project: Project;
  readonly relay: Relay;
  readonly hasDisks: boolean;
}

/** A property whose value affects no resource. */
const revisionProperty = "pe-warn-series-max";
const propertyOffset = 5000;

/** Each revision differs from the others in main.cf and in the CIB. */
export const optionsOf = (revision: number, lab: Lab): RelayOptions => ({
  hasIpv6: true,
  timing: defaultTiming(lab.nodes.length),
  main: { smtpd_banner: `$myhostname ESMTP revision ${revision}` },
  // The nodes see the load of the whole host, at which Pacemaker would run one action at a time.
  properties: { [revisionProperty]: propertyOffset + revision, "load-threshold": "10000%", "node-action-limit": 10 },
});

/** Deploys revision 0 on new machines. */
export async function setUpSite(
  t: TestContext,
  options: LabOptions & { name: string },
  hasDisks: boolean,
  say: Log,
): Promise<Site> {
  await labDown(options.name);
  const machines = await labUp({ ...options, stage: "installed" }, say);
  for (const { name } of hasDisks ? machines.nodes : []) await addDisk(machines, name);
  const relay = startSelectiveRelay(machines);
  t.after(() => relay.stop());
  await relay.apply({});
  return { ...(await deployRelayOn(t, machines, optionsOf(0, machines))), relay, hasDisks };
}

export const namesOf = (lab: Lab): string[] => lab.nodes.map(({ name }) => name);

/** By floating address: the nodes whose kernels have it. */
export async function readHolders(lab: Lab): Promise<Record<string, string[]>> {
  const entries = families.map(async (family) => [serviceFloatingAddress(family), await holders(lab, family)] as const);
  return Object.fromEntries(await Promise.all(entries));
}

export function readSystem({ lab, hasDisks }: Site, holder: string): System {
  const daemons = services.map((service) => [
    service,
    [...new Set(daemonsOf(lab, holder, service).map(({ name }) => name))],
  ]);
  return {
    nodes: [holder, ...namesOf(lab).filter((name) => name !== holder)],
    daemons: Object.fromEntries(daemons) as System["daemons"],
    hasDisks,
  };
}

/** Reads the node's disk, so the node may be off. */
export function postfixRevision(lab: Lab, node: string): number {
  const text = readFileSync(join(nodePaths(lab.name, node).root, "etc/postfix/main.cf"), "utf8");
  return Number(/^smtpd_banner\b.* revision (\d+)$/m.exec(text)?.[1]);
}

export async function readRevisions(lab: Lab): Promise<Record<string, Revisions>> {
  const entries = namesOf(lab).map(async (node) => {
    const value = await onNode(lab, node, "crm_attribute", "--quiet", "--query", "--name", revisionProperty);
    return [node, { cib: Number(value) - propertyOffset, postfix: postfixRevision(lab, node) }] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

/** Writes the journal, Pacemaker's log and the state of each running node into a folder. */
export async function keepLogs(lab: Lab, folder: string, sinceMs: number): Promise<void> {
  const scripts = {
    journal: `journalctl --sync; journalctl --merge -o short-precise --since @${Math.floor(sinceMs / 1000)}`,
    "pacemaker.log": "tail -n 20000 /var/log/pacemaker/pacemaker.log",
    state: "ip address; ps -eo pid,stat,args --forest; postqueue -p | tail; crm_mon -1rfA; cibadmin --query",
  };
  mkdirSync(folder, { recursive: true });
  for (const node of namesOf(lab).filter((name) => leaderOf(lab.name, name) !== undefined))
    for (const [name, script] of Object.entries(scripts)) {
      const text = await execOnNode(lab, node, ["sh", "-c", script], { timeoutMs: 30_000 }).then(
        ({ stdout, stderr }) => stdout + stderr,
        String,
      );
      writeFileSync(join(folder, `${node}.${name}`), text);
    }
}
