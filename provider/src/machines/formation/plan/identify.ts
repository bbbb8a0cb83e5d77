/** Decides which machines are nodes of the declared cluster, and which corosync.conf is the cluster's. */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { PacemakerError } from "../../../common/errors";
import { CorosyncConf, type CorosyncNode } from "../../../pacemaker/model/corosync/conf";
import type { MachineFacts } from "../../../pacemaker/model/machine";
import type { ClusterRecord } from "./spec";

export interface Identification {
  /** Undefined if the cluster has to be formed. */
  readonly conf: CorosyncConf | undefined;
  /** Whether the nodes name this resource as the creator of their cluster. A killed run leaves no other record. */
  readonly isOwned: boolean;
  /** By host: its node name, if the machine is configured as a node of `conf`. */
  readonly members: ReadonlyMap<string, string>;
  /** The hosts that have this cluster's configuration, but are not nodes: removed earlier, or half set up. */
  readonly leftovers: ReadonlySet<string>;
  /** By host: why the machine belongs to another cluster. */
  readonly foreign: ReadonlyMap<string, string>;
}

/**
 * @param machines by host, for those that answer
 * @param urn the Cluster's URN, by which it recognizes what a killed run has left
 */
export function identifyCluster(
  clusterName: string,
  machines: ReadonlyMap<string, MachineFacts>,
  record: ClusterRecord | undefined,
  urn: string,
): Identification {
  const configured = [...machines].flatMap(([host, facts]) =>
    facts.conf === undefined ? [] : [{ host, facts, conf: parseConf(host, facts.conf) }],
  );
  const isRecorded = (host: string): boolean => record?.nodes.some((node) => node.host === host) === true;
  const storedDigest = record?.credentials && digestOfKey(record.credentials.corosyncKey);
  const namesakes = configured.filter(({ conf }) => conf.clusterName === clusterName);
  // The URN changes if the resource is renamed. The state then vouches for the mark.
  const owned = namesakes.filter(
    ({ host, facts: { owner, keyDigest } }) =>
      owner === urn ||
      (owner !== undefined &&
        record?.isCreated === true &&
        (storedDigest ? keyDigest === storedDigest : isRecorded(host))),
  );
  // With a state, the name is not enough: the hosts may now lead to another cluster of the same name. A create that has
  // failed does not vouch for whatever its hosts run now.
  const wasRunning = record?.membershipId !== undefined || !record?.isCreated;
  const knownDigests = new Set([
    storedDigest,
    ...[...owned, ...namesakes.filter(({ host }) => wasRunning && isRecorded(host))].map(
      ({ facts }) => facts.keyDigest,
    ),
  ]);
  const named = namesakes.filter(({ facts }) => !record || knownDigests.has(facts.keyDigest));
  // A formation that was interrupted starts again, unless the cluster has been put to use since.
  const isHalfFormed =
    owned.some(({ facts }) => facts.pending === "form") && owned.every(({ facts }) => facts.resources.length === 0);
  const reference = isHalfFormed ? undefined : chooseReference(named, record);
  const ours = reference ? named.filter(({ facts }) => facts.keyDigest === reference.facts.keyDigest) : owned;

  const members = new Map<string, string>();
  for (const { host, facts, conf } of ours) {
    const recorded = record?.nodes.find((node) => node.host === host);
    const own = findOwnNode(conf, facts, recorded?.name);
    const listed = own && reference?.conf.node(own.name);
    if (!listed) continue;
    // A run that changed the hosts and the addresses may have been killed when only some nodes had the new file.
    const isMoving =
      isRestarting(facts) ||
      (isRestarting(reference!.facts) && listed.addresses.every((one) => facts.addresses.includes(one)));
    // Another machine may have taken over the name of a node that was removed while it was down.
    if (recorded || isMoving || isDeepStrictEqual(own.addresses, listed.addresses)) members.set(host, listed.name);
  }
  // Two clusters may share a name and a key, so a leftover must also have a node in common with this one.
  const hasCommonNode = ({ nodes }: CorosyncConf): boolean =>
    !reference ||
    nodes.some(({ name, addresses }) => isDeepStrictEqual(addresses, reference.conf.node(name)?.addresses));
  const leftovers = new Set(
    ours.filter(({ host, conf }) => !members.has(host) && hasCommonNode(conf)).map(({ host }) => host),
  );
  const foreign = new Map<string, string>();
  for (const [host, facts] of machines) {
    if (members.has(host) || leftovers.has(host)) continue;
    const conf = configured.find((machine) => machine.host === host)?.conf;
    const reason = describeOtherCluster(conf, facts);
    if (reason !== undefined) foreign.set(host, reason);
  }
  const isOwned = owned.some((machine) => ours.includes(machine));
  return { conf: reference?.conf, isOwned, members, leftovers, foreign };
}

const isRestarting = ({ pending }: MachineFacts): boolean => pending === "restart" || pending === "addresses";

/** Returns the digest that inspect.sh prints for a key, which is given in base64. */
const digestOfKey = (key: string): string => createHash("sha256").update(key, "base64").digest("hex");

interface ConfiguredMachine {
  readonly host: string;
  readonly facts: MachineFacts;
  readonly conf: CorosyncConf;
}

/** Prefers the nodes that the state knows to be up to date, and among them the file that most of them have. */
function chooseReference(
  named: readonly ConfiguredMachine[],
  record: ClusterRecord | undefined,
): ConfiguredMachine | undefined {
  const current = named.filter(({ host }) =>
    record?.nodes.some((node) => node.host === host && !record.pendingNodes?.includes(node.name)),
  );
  const candidates = current.length > 0 ? current : named;
  const support = ({ conf, facts }: ConfiguredMachine): number =>
    candidates.filter((other) => other.conf.text === conf.text).length + (facts.activeUnits.has("pacemaker") ? 0.5 : 0);
  return [...candidates].sort((a, b) => support(b) - support(a))[0];
}

function findOwnNode(
  { nodes }: CorosyncConf,
  { addresses, hostName }: MachineFacts,
  recordedName: string | undefined,
): CorosyncNode | undefined {
  const shortName = (name: string): string => name.split(".")[0]!;
  return (
    nodes.find((node) => node.addresses.some((one) => addresses.includes(one))) ??
    nodes.find(({ name }) => name === recordedName) ??
    nodes.find(({ name }) => name === hostName) ??
    nodes.find(({ name }) => shortName(name) === shortName(hostName))
  );
}

/** Returns undefined for a machine without a cluster, or with Debian's default cluster as long as that is empty. */
function describeOtherCluster(
  conf: CorosyncConf | undefined,
  { resources, activeUnits }: MachineFacts,
): string | undefined {
  if (conf)
    return `its corosync.conf names the cluster "${conf.clusterName ?? ""}" with the nodes ${conf.nodes.map(({ name }) => name).join(", ")}`;
  if (activeUnits.has("pacemaker_remote")) return "it runs Pacemaker Remote";
  return resources.length > 0 ? `its CIB has the resources ${resources.join(", ")}` : undefined;
}

function parseConf(host: string, text: string): CorosyncConf {
  try {
    return new CorosyncConf(text);
  } catch (error) {
    throw new PacemakerError(
      "conflict",
      `${host}: /etc/corosync/corosync.conf cannot be parsed: ${(error as Error).message}. Correct or remove the file.`,
      host,
    );
  }
}
