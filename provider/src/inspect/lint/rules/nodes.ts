/** Lint rules that compare the CIB with the state of the nodes: systemd units, IP addresses, agents and Postfix. */
import { isIPv6 } from "node:net";
import { printable } from "../../../common/toolOutput";
import { acceptsDifferences } from "../../../pacemaker/marks/acceptedDifferences";
import { isUnannounced, managedIpAddress } from "../../../pacemaker/model/addresses";
import type { Primitive } from "../../../pacemaker/model/cib";
import { parseDuration } from "../../../pacemaker/model/duration";
import { indexBy, type Lookup } from "../../../pacemaker/model/lookup";
import {
  wildcardUnitKey,
  managesAnyUnit,
  listUnitManagers,
  findManagersOfUnits,
  unitIndexKeys,
} from "../../../pacemaker/model/managers";
import { canonicalAddress, isLinkLocal, networkKey, type NodeAddress } from "../../../pacemaker/model/network";
import { findHotStandby } from "../../../pacemaker/model/hotStandby";
import { hasOperationInProgress } from "../../../pacemaker/model/status";
import { wrappedInstances, shortUnitName } from "../../../pacemaker/model/unit";
import { parsePrefix } from "../../../pacemaker/model/values";
import { findListeningProblems } from "../../../mail/model/listening";
import { formatPostfixCommand, postfixConfigFolder, postfixInstanceOfUnit } from "../../../mail/model/instance";
import { adviseOnDifferences } from "../../../mail/configuration/model/maintainedTables";
import { findSetupDifferences } from "../../../mail/comparison/model/setupDifferences";
import {
  updateOperationCommand,
  defaultOperationTimeout,
  servicePrimitives,
  type UnitSnapshot,
  type LintEvidence,
  type NodeSnapshot,
  type LintProblem,
  type LintRule,
} from "../evidence";
import { gatedMembers } from "../../../pacemaker/model/gateObstacles";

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
          object: manager.id,
          why: `Its unit ${name} is enabled on ${on.join(", ")}: it starts there at boot, in addition to the instance that the cluster runs.`,
          command,
          on,
        };
      });
    });
  },

  "short-stop": (evidence) =>
    servicePrimitives(evidence).flatMap((primitive): LintProblem[] => {
      const timeout = stopTimeout(evidence, primitive);
      const timeoutMs = parseDuration(timeout ?? "");
      // No Pacemaker timeout is long enough for a unit that systemd never kills. "unlimited-stop" reports that.
      const systemdTimeoutMs = Math.max(...systemdStopLimits(evidence, primitive).map(({ limitMs }) => limitMs));
      if (!timeoutMs || !(systemdTimeoutMs > timeoutMs) || systemdTimeoutMs === Infinity) return [];
      const seconds = Math.ceil(systemdTimeoutMs / 1000);
      return [
        {
          object: primitive.id,
          why:
            `A slow stop gets its node fenced, or leaves it blocked if there is no fencing: Pacemaker gives up after ${timeout}, and ` +
            `systemd would kill it only after ${seconds} s.`,
          ...updateOperationCommand(
            primitive,
            primitive.operations.find((operation) => operation.name === "stop"),
            `op stop timeout=${seconds + 10}s`,
          ),
          otherwise: `Or declare the timeout in "timeouts" or "operations"; or have systemd kill it earlier, with TimeoutStopSec= in a drop-in of the unit.`,
        },
      ];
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
    return addressResources.flatMap(({ primitive, ip }): LintProblem[] => {
      // If `nic` is set, the address may intentionally be the only one of its network on that interface.
      if (primitive.options.nic !== undefined || isHostRoute(primitive, ip)) return [];
      const missing = nodes.filter(
        ({ snapshot, isInNetwork }) => snapshot.addresses.length > 0 && !snapshot.routed.has(ip) && !isInNetwork(ip),
      );
      if (missing.length === 0) return [];
      const names = missing.map(({ node }) => node).sort();
      return [
        {
          object: primitive.id,
          why: `${ip} is not in any network of ${names.join(", ")}, so it cannot start there, or is unreachable there.`,
          otherwise: `Correct the address ("ip"), or give its interface and prefix ("nic", "cidrNetmask").`,
        },
      ];
    });
  },

  "address-elsewhere": (evidence) =>
    findAddressResources(evidence).flatMap(({ primitive, ip }): LintProblem[] => {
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
    return findAddressResources(evidence).flatMap(({ primitive, ip }): LintProblem[] => {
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
      return [
        {
          object: duplicate.id,
          why: `${kept.id} also has the address ${ip}: if they run on different nodes, clients reach either node unpredictably.`,
          // Do not suggest deleting a running resource: its stop would remove the address, even if the other resource
          // uses it on the same node.
          ...(isRunning(duplicate) ? {} : { command: `pcs resource delete ${duplicate.id}` }),
          otherwise: `Or correct "ip" of one of them.`,
        },
      ];
    });
  },

  "inet-interfaces": (evidence) =>
    servicePrimitives(evidence).flatMap((primitive): LintProblem[] => {
      const [, unit = ""] = /^systemd:(.+)$/.exec(primitive.agent) ?? [];
      const instance = postfixInstanceOfUnit(unit);
      if (instance === undefined) return [];
      const listenProblems = ({ postfix }: NodeSnapshot): string[] => {
        const instanceSnapshot = postfix.get(instance);
        return instanceSnapshot === undefined
          ? []
          : serviceAddresses(evidence, primitive)
              .flatMap((ip) => findListeningProblems(instanceSnapshot.settings, ip))
              .map(({ text, parameter }) => JSON.stringify([text, parameter, instanceSnapshot.folder]));
      };
      return groupNodesByValue(evidence, listenProblems).map(([value, on]) => {
        const [reason, parameter, folder] = JSON.parse(value) as [string, string, string];
        return {
          object: primitive.id,
          why: `On ${on.join(", ")}, Postfix does not answer at the address: ${reason}.`,
          command: formatPostfixCommand(instance, folder, `postconf -e ${parameter}=all`),
          on,
          otherwise: `The change takes effect when Postfix is restarted ("pcs resource restart ${primitive.id}"). Or declare the parameter in "postfix".`,
        };
      });
    }),

  "nodes-differ": (evidence) => [...findVersionDifferences(evidence), ...findPostfixDifferences(evidence)],
} satisfies Record<string, LintRule>;

/**
 * Groups the nodes by value: returns each value that `valuesOf` yields for any node, with the sorted names of those
 * nodes.
 */
function groupNodesByValue(
  { nodes }: LintEvidence,
  valuesOf: (snapshot: NodeSnapshot) => readonly string[],
): [value: string, nodes: string[]][] {
  const nodesByValue = new Map<string, string[]>();
  for (const [node, snapshot] of nodes)
    for (const value of new Set(valuesOf(snapshot)))
      nodesByValue.set(value, [...(nodesByValue.get(value) ?? []), node].sort());
  return [...nodesByValue];
}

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
export function addressInUseProblem(object: string, ip: string): LintProblem {
  return {
    object,
    why: `${ip} responds, although the cluster does not run it on any node: another machine has this address, and starting it would cause an address conflict.`,
    otherwise: `Remove it from that machine ("ip neighbour show ${ip}" on a node shows its MAC address), or correct "ip".`,
  };
}

/** Returns the problem to report if a node has a cluster address although the resource does not run on that node. */
function strayAddressProblem(object: string, { node, address }: { node: string; address: NodeAddress }): LintProblem {
  return {
    object,
    why: `${node} has ${address.ip} on ${address.nic}, but the cluster does not run it there: clients may reach the wrong node.`,
    command: `ip address delete ${address.ip}/${address.prefix} dev ${address.nic}`,
    on: [node],
    otherwise: `Also remove it from that node's network configuration, if it is configured there.`,
  };
}

/**
 * Returns the addresses at which clients reach a service: those in its group or, for a hot standby, those that follow
 * its clone.
 */
function serviceAddresses({ cib }: LintEvidence, service: Primitive): string[] {
  const members = cib.groups.get(service.group ?? "")?.members ?? findHotStandby(cib, service.id)?.addresses ?? [];
  return members.flatMap((id) => managedIpAddress(cib.primitives.get(id)!) ?? []);
}

/** Reports Pacemaker versions, resource agents and unit files that differ between the nodes. */
function findVersionDifferences(evidence: LintEvidence): LintProblem[] {
  const snapshots = [...evidence.nodes.values()];
  const items = new Set(snapshots.flatMap(({ versions }) => [...versions.keys()]));
  return [...items].sort().flatMap((item) => {
    const values = groupNodesByValue(evidence, ({ versions }) =>
      versions.has(item) ? [versions.get(item) ?? "nothing"] : [],
    );
    return values.length < 2
      ? []
      : {
          object: item,
          why: `It differs between the nodes, so behavior may change after a failover: ${values
            .map(([value, on]) => `${value} on ${on.join(", ")}`)
            .join("; ")}.`,
          otherwise: `Install the same package on each node; for a file that someone has changed, declare SynchronizedFiles.`,
        };
  });
}

/** Reports the Postfix instances whose configuration differs between the nodes, unless the stack accepts that. */
function findPostfixDifferences(evidence: LintEvidence): LintProblem[] {
  const { cib, nodes, perNode, acceptingServices = [] } = evidence;
  const instances = [...nodes.values()].flatMap(({ postfix }) => [...postfix.keys()]);
  const servicesOf = indexBy([...cib.primitives.values()], ({ agent }) => {
    const instance = postfixInstanceOfUnit(/^systemd:(.+)$/.exec(agent)?.[1] ?? "");
    return instance === undefined ? [] : [instance];
  });
  return [...new Set(instances)].flatMap((instance) => {
    const setups = [...nodes].flatMap(([node, { postfix }]) => {
      const instanceSnapshot = postfix.get(instance);
      return instanceSnapshot ? [[node, instanceSnapshot.setup] as const] : [];
    });
    const [service] = servicesOf([instance]);
    if (service && (acceptsDifferences(cib, service.id) || acceptingServices.includes(service.id))) return [];
    const differences = findSetupDifferences(new Map(setups), { perNode: perNode?.get(postfixConfigFolder(instance)) });
    const lines = differences.map(({ text }) => printable(evidence, text));
    return lines.length === 0
      ? []
      : {
          object: service?.id ?? "postfix",
          why: `Postfix's configuration differs between the nodes, so behavior may change after a failover: ${lines.join(". ")}.`,
          otherwise: `${adviseOnDifferences(differences, `Make the configurations identical manually, declare the settings in "postfix", or accept them with "verifySync: false"`)}.`,
        };
  });
}
