/** Lint rules that compare the CIB with the state of the nodes: systemd units, IP addresses and agents. */
import { isIPv6 } from "node:net";
import { isUnannounced, managedIpAddress } from "../../../pacemaker/model/addresses";
import type { Primitive } from "../../../pacemaker/model/cib";
import { parseDuration, parsePrefix } from "../../../pacemaker/model/values";
import { indexBy, type Lookup } from "../../../pacemaker/model/lookup";
import {
  wildcardUnitKey,
  managesAnyUnit,
  listUnitManagers,
  findManagersOfUnits,
  unitIndexKeys,
} from "../../../pacemaker/model/managers";
import { canonicalAddress, isLinkLocal, networkKey, type NodeAddress } from "../../../pacemaker/model/network";
import { hasOperationInProgress } from "../../../pacemaker/model/status";
import { wrappedInstances, shortUnitName } from "../../../pacemaker/model/unit";
import {
  updateOperationCommand,
  defaultOperationTimeout,
  groupNodesByValue,
  servicePrimitives,
  type UnitSnapshot,
  type LintEvidence,
  type NodeSnapshot,
  type LintProblem,
  type LintRule,
} from "../evidence";
import { gatedMembers } from "../../../pacemaker/model/gateObstacles";
import { fixCommand } from "../../../common/finding";

export const nodeRules = {
  "enabled-unit": (evidence) => {
    const managers = listUnitManagers(evidence.cib, "").filter(({ kind }) => kind !== "perhaps");
    /**
     * Returns the command that disables a unit. A wrapper may also start instances that the cluster does not manage, so
     * these are enabled individually first, and still start at boot.
     */
    const disableCommand = (unit: UnitSnapshot): string => {
      const unmanagedInstances = wrappedInstances(unit).filter((instance) =>
        findManagersOfUnits(evidence.cib, new Set([`${instance}.service`])).every(({ kind }) => kind === "perhaps"),
      );
      const enableFirst = unmanagedInstances.length > 0 ? `systemctl enable ${unmanagedInstances.join(" ")} && ` : "";
      return `${enableFirst}systemctl disable ${unit.name}`;
    };
    return managers.flatMap((manager) => {
      const enabledUnits = (snapshot: NodeSnapshot): string[] =>
        evidence.cib
          .memo(
            indexUnits,
            snapshot,
          )(unitIndexKeys(manager))
          .filter(({ isEnabled }) => isEnabled)
          .filter((unit) => managesAnyUnit(manager, new Set(unitAndInstanceNames(unit))))
          .map((unit) => JSON.stringify([unit.name, disableCommand(unit)]));
      return groupNodesByValue(evidence, enabledUnits).map(([value, on]) => {
        const [name, command] = JSON.parse(value) as [string, string];
        return {
          subject: manager.id,
          text: `Its unit ${name} is enabled on ${on.join(", ")}: it starts there at boot, in addition to the instance that the cluster runs.`,
          remedy: fixCommand(command),
          nodes: on,
        };
      });
    });
  },

  "short-stop": (evidence) =>
    servicePrimitives(evidence).flatMap((primitive) => {
      const timeout = stopTimeout(evidence, primitive);
      const timeoutMs = parseDuration(timeout ?? "");
      // No Pacemaker timeout is long enough for a unit that systemd never kills. "unlimited-stop" reports that.
      const systemdTimeoutMs = Math.max(...systemdStopLimits(evidence, primitive).map(({ limitMs }) => limitMs));
      if (!timeoutMs || !(systemdTimeoutMs > timeoutMs) || systemdTimeoutMs === Infinity) return [];
      const seconds = Math.ceil(systemdTimeoutMs / 1000);
      return {
        subject: primitive.id,
        text:
          `A slow stop gets its node fenced, or leaves it blocked if there is no fencing: Pacemaker gives up after ${timeout}, and ` +
          `systemd would kill it only after ${seconds} s.`,
        ...updateOperationCommand(
          primitive,
          primitive.operations.find((operation) => operation.name === "stop"),
          `op stop timeout=${seconds + 10}s`,
        ),
        advice: `Or declare the timeout in "timeouts" or "operations"; or have systemd kill it earlier, with TimeoutStopSec= in a drop-in of the unit.`,
      };
    }),

  "no-network": (evidence) => {
    const addressResources = findAddressResources(evidence);
    const clusterAddresses = new Set(addressResources.map(({ ip }) => canonicalAddress(ip)));
    const nodes = [...evidence.nodes].map(([node, snapshot]) => ({
      node,
      snapshot,
      isInNetwork: createNetworkMatcher(
        snapshot.addresses.filter(({ ip }) => !clusterAddresses.has(canonicalAddress(ip))),
      ),
    }));
    return addressResources.flatMap(({ primitive, ip }) => {
      // If `nic` is set, the address may intentionally be the only one of its network on that interface.
      if (primitive.options.nic !== undefined || isHostRoute(primitive, ip)) return [];
      const missing = nodes.filter(
        ({ snapshot, isInNetwork }) => snapshot.addresses.length > 0 && !snapshot.routed.has(ip) && !isInNetwork(ip),
      );
      if (missing.length === 0) return [];
      const names = missing.map(({ node }) => node).sort();
      return {
        subject: primitive.id,
        text: `${ip} is not in any network of ${names.join(", ")}, so it cannot start there, or is unreachable there.`,
        advice: `Correct the address ("ip"), or give its interface and prefix ("nic", "cidrNetmask").`,
      };
    });
  },

  "address-elsewhere": (evidence) =>
    findAddressResources(evidence).flatMap(({ primitive, ip }) => {
      const status = evidence.status.resources.get(primitive.id);
      if (!status || hasOperationInProgress(status)) return [];
      // A gate leaves the address to a missing node that still serves there.
      const offline = evidence.status.nodes.filter(({ online }) => !online).map(({ name }) => name);
      const isLeft =
        status.nodes.length === 0 && offline.length > 0 && gatedMembers(evidence.cib).includes(primitive.id);
      const holders = [...addressesByHost(evidence)].flatMap(([node, addresses]) =>
        evidence.cib
          .memo(
            indexAddresses,
            addresses,
          )([canonicalAddress(ip)])
          // A server behind a load balancer has the address on a loopback or dummy interface, and does not announce it.
          .filter(
            ({ nic }) => !isUnannounced(nic) && (!isLinkLocal(ip) || nic === primitive.options.nic?.split(":")[0]),
          )
          .map((address) => ({ node, address })),
      );
      const strays = holders.filter(({ node }) => !status.nodes.includes(node) && !(isLeft && offline.includes(node)));
      if (strays.length > 0) return strays.map((holder) => strayAddressProblem(primitive.id, holder));
      const isAnswered = [...evidence.nodes.values()].some(({ answering }) => answering.has(ip));
      return holders.length === 0 && status.nodes.length === 0 && isAnswered && !isLeft
        ? [addressInUseProblem(primitive.id, ip)]
        : [];
    }),

  "address-twice": (evidence) => {
    const firstHolders = new Map<string, Primitive>();
    return findAddressResources(evidence).flatMap(({ primitive, ip }) => {
      // A link-local address needs to be unique only on its own interface.
      const nic = isLinkLocal(ip) ? primitive.options.nic : undefined;
      const key = JSON.stringify([canonicalAddress(ip), nic]);
      const firstHolder = firstHolders.get(key);
      firstHolders.set(key, firstHolder ?? primitive);
      // Servers behind a load balancer have the balancer's address on a loopback or dummy interface, which is not a
      // conflict.
      const isOnLoopback = [primitive, firstHolder].some((holder) => isUnannounced(holder?.options.nic));
      if (firstHolder === undefined || isOnLoopback) return [];
      const isRunning = ({ id }: Primitive): boolean => (evidence.status.resources.get(id)?.nodes ?? []).length > 0;
      const [kept, duplicate] =
        isRunning(primitive) && !isRunning(firstHolder) ? [primitive, firstHolder] : [firstHolder, primitive];
      return {
        subject: duplicate.id,
        text: `${kept.id} also has the address ${ip}: if they run on different nodes, clients reach either node unpredictably.`,
        // Do not suggest deleting a running resource: its stop would remove the address, even if the other resource
        // uses it on the same node.
        ...(isRunning(duplicate) ? {} : { remedy: fixCommand(`pcs resource delete ${duplicate.id}`) }),
        advice: `Or correct "ip" of one of them.`,
      };
    });
  },
} satisfies Record<string, LintRule>;

/** Returns the names of a unit and, if it is a wrapper, the names of the instances that it starts. */
function unitAndInstanceNames(unit: UnitSnapshot): string[] {
  return [...unit.names, ...wrappedInstances(unit).map((instance) => `${instance}.service`)];
}

function indexUnits({ units }: NodeSnapshot): Lookup<UnitSnapshot> {
  return indexBy(units, (unit) => [wildcardUnitKey, ...unitAndInstanceNames(unit)]);
}

/** Includes the hosts that could not be inspected but have told their addresses, such as one without Pacemaker. */
function addressesByHost({ view, nodes }: LintEvidence): Map<string, readonly NodeAddress[]> {
  return new Map([
    ...(view?.addressesByNode ?? []),
    ...[...nodes].map(([node, { addresses }]) => [node, addresses] as const),
  ]);
}

function indexAddresses(addresses: readonly NodeAddress[]): Lookup<NodeAddress> {
  return indexBy(addresses, ({ ip }) => [canonicalAddress(ip)]);
}

/** Returns a function that tests whether an address is in the network of any of the given addresses. */
function createNetworkMatcher(addresses: readonly NodeAddress[]): (ip: string) => boolean {
  const keyOf = (ip: string, prefix: number): string => `${prefix} ${networkKey(ip, prefix)}`;
  const prefixes = [...new Set(addresses.map(({ prefix }) => prefix))];
  const networks = new Set(addresses.map(({ ip, prefix }) => keyOf(ip, prefix)));
  return (ip) => prefixes.some((prefix) => networks.has(keyOf(ip, prefix)));
}

/** Returns, for each node, how long systemd waits for the stop of a primitive's unit before it kills the unit. */
export function systemdStopLimits(
  { cib, nodes }: LintEvidence,
  { agent }: Primitive,
): { node: string; unit: string; limitMs: number }[] {
  const [, name] = /^systemd:(.+)$/.exec(agent) ?? [];
  if (name === undefined) return [];
  const unit = `${shortUnitName(name)}.service`;
  return [...nodes].flatMap(([node, snapshot]) => {
    const findUnits = cib.memo(indexUnits, snapshot);
    return findUnits([unit])
      .filter(({ names }) => names.includes(unit))
      .map(({ stopTimeoutMs }) => ({ node, unit, limitMs: stopTimeoutMs }));
  });
}

/** Returns the timeout of a primitive's stop operation, or undefined if it cannot be determined with certainty. */
export function stopTimeout(evidence: LintEvidence, { operations }: Primitive): string | undefined {
  const stopOperation = operations.find(({ name }) => name === "stop");
  if (stopOperation?.attributes.timeout !== undefined) return stopOperation.attributes.timeout;
  return stopOperation?.nested ? undefined : defaultOperationTimeout(evidence);
}

/** A primitive that manages an IP address, together with that address. */
interface AddressResource {
  readonly primitive: Primitive;
  readonly ip: string;
}

function findAddressResources(evidence: LintEvidence): AddressResource[] {
  return servicePrimitives(evidence).flatMap((primitive) => {
    const ip = managedIpAddress(primitive);
    return ip === undefined ? [] : [{ primitive, ip }];
  });
}

/**
 * Whether the address has a /32 or /128 prefix. Such an address is routed individually, and need not be in a network of
 * the node.
 */
function isHostRoute({ options }: Primitive, ip: string): boolean {
  return parsePrefix(options.cidr_netmask ?? "") === (isIPv6(ip) ? 128 : 32);
}

/**
 * Returns the problem to report if another machine uses a resource's address. The preview also reports it for an
 * address that is not created yet.
 */
export function addressInUseProblem(subject: string, ip: string): LintProblem {
  return {
    subject,
    text: `${ip} responds, although the cluster does not run it on any node: another machine has this address, and starting it would cause an address conflict.`,
    advice: `Remove it from that machine ("ip neighbour show ${ip}" on a node shows its MAC address), or correct "ip".`,
  };
}

/** Returns the problem to report if a node has a cluster address although the resource does not run on that node. */
function strayAddressProblem(subject: string, { node, address }: { node: string; address: NodeAddress }): LintProblem {
  return {
    subject,
    text: `${node} has ${address.ip} on ${address.nic}, but the cluster does not run it there: clients may reach the wrong node.`,
    remedy: fixCommand(`ip address delete ${address.ip}/${address.prefix} dev ${address.nic}`),
    nodes: [node],
    advice: `Also remove it from that node's network configuration, if it is configured there.`,
  };
}

/** Reports Pacemaker versions, resource agents and unit files that differ between the nodes. */
export function findVersionDifferences(evidence: LintEvidence): LintProblem[] {
  const snapshots = [...evidence.nodes.values()];
  const items = new Set(snapshots.flatMap(({ versions }) => [...versions.keys()]));
  return [...items].sort().flatMap((item) => {
    const values = groupNodesByValue(evidence, ({ versions }) =>
      versions.has(item) ? [versions.get(item) ?? "nothing"] : [],
    );
    return values.length < 2
      ? []
      : {
          subject: item,
          text: `It differs between the nodes, so behavior may change after a failover: ${values
            .map(([value, on]) => `${value} on ${on.join(", ")}`)
            .join("; ")}.`,
          advice: `Install the same package on each node; for a file that someone has changed, declare SynchronizedFiles.`,
        };
  });
}
