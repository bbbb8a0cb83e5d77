/** What is so on the nodes themselves, beside the cluster's configuration. */
import { isIPv6 } from "node:net";
import { heldAddress } from "../../model/addresses";
import type { Primitive } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import { indexBy, type Lookup } from "../../model/lookup";
import {
  anyUnit,
  isNamedBy,
  managersIn,
  managersOf,
  unitKeys,
} from "../../model/managers";
import {
  canonicalAddress,
  isLinkLocal,
  networkOf,
  type NodeAddress,
} from "../../model/network";
import { standbyOf } from "../../model/hotStandby";
import { isUnderWay } from "../../model/status";
import { instancesBehind, shortName } from "../../model/unit";
import { parsePrefix } from "../../model/values";
import { whyNotListening } from "../../postfix/hotStandby";
import { byHand, folderOf, instanceOf } from "../../postfix/instance";
import { differences } from "../../postfix/sync";
import {
  commandFor,
  defaultTimeout,
  servicesIn,
  type UnitLook,
  type Evidence,
  type NodeLook,
  type Remark,
  type Rule,
} from "../evidence";

export const nodeRules = {
  "enabled-unit": (evidence) => {
    const managers = managersIn(evidence.cib, "").filter(
      ({ kind }) => kind !== "perhaps",
    );
    /** A wrapper starts instances at boot that are none of the cluster's. */
    const disabling = (unit: UnitLook): string => {
      const others = instancesBehind(unit).filter((one) =>
        managersOf(evidence.cib, new Set([`${one}.service`])).every(
          ({ kind }) => kind === "perhaps",
        ),
      );
      const first =
        others.length > 0 ? `systemctl enable ${others.join(" ")} && ` : "";
      return `${first}systemctl disable ${unit.name}`;
    };
    return managers.flatMap((manager) => {
      const starters = (look: NodeLook): string[] =>
        evidence.cib
          .memo(
            indexUnits,
            look,
          )(unitKeys(manager))
          .filter(({ isEnabled }) => isEnabled)
          .filter((unit) => isNamedBy(manager, new Set(namesStarted(unit))))
          .map((unit) => JSON.stringify([unit.name, disabling(unit)]));
      return byValue(evidence, starters).map(([value, on]) => {
        const [name, command] = JSON.parse(value) as [string, string];
        return {
          object: manager.id,
          why: `Its unit ${name} is enabled on ${on.join(", ")}: it starts there at boot, beside the one that the cluster runs.`,
          command,
          on,
        };
      });
    });
  },

  "short-stop": (evidence) =>
    servicesIn(evidence).flatMap((found): Remark[] => {
      const timeout = stopTimeout(evidence, found);
      const milliseconds = parseDuration(timeout ?? "");
      const [, name] = /^systemd:(.+)$/.exec(found.agent) ?? [];
      if (name === undefined || !milliseconds) return [];
      const unit = `${shortName(name)}.service`;
      const longest = Math.max(
        ...[...evidence.nodes.values()].flatMap((look) =>
          evidence.cib
            .memo(
              indexUnits,
              look,
            )([unit])
            .filter(({ names }) => names.includes(unit))
            .map(({ stopMilliseconds }) => stopMilliseconds),
        ),
      );
      // What systemd never kills, Pacemaker has to give up some time.
      if (!(longest > milliseconds) || longest === Infinity) return [];
      const seconds = Math.ceil(longest / 1000);
      return [
        {
          object: found.id,
          why:
            `A slow stop gets its node fenced, or leaves it blocked where there is no fencing: Pacemaker gives up after ${timeout}, and ` +
            `systemd would have ended it after ${seconds} s.`,
          ...commandFor(
            found,
            found.operations.find((one) => one.name === "stop"),
            `op stop timeout=${seconds + 10}s`,
          ),
          otherwise: `Or declare it ("timeouts", "operations"); or have systemd end it earlier, by TimeoutStopSec= in a drop-in of the unit.`,
        },
      ];
    }),

  "no-network": (evidence) => {
    const all = addressesIn(evidence);
    const held = new Set(all.map(({ ip }) => canonicalAddress(ip)));
    const nodes = [...evidence.nodes].map(([node, look]) => ({
      node,
      look,
      isInNetwork: networkTest(
        look.addresses.filter(({ ip }) => !held.has(canonicalAddress(ip))),
      ),
    }));
    return all.flatMap(({ found, ip }): Remark[] => {
      // With an interface given, it may be the only address of its network there.
      if (found.options.nic !== undefined || isHostRoute(found, ip)) return [];
      const missing = nodes.filter(
        ({ look, isInNetwork }) =>
          look.addresses.length > 0 && !look.routed.has(ip) && !isInNetwork(ip),
      );
      if (missing.length === 0) return [];
      const names = missing.map(({ node }) => node).sort();
      return [
        {
          object: found.id,
          why: `${ip} is in no network of ${names.join(", ")}, so it cannot start there, or nobody reaches it there.`,
          otherwise: `Correct the address ("ip"), or give its interface and prefix ("nic", "cidrNetmask").`,
        },
      ];
    });
  },

  "address-elsewhere": (evidence) =>
    addressesIn(evidence).flatMap(({ found, ip }): Remark[] => {
      const status = evidence.status.resources.get(found.id);
      if (!status || isUnderWay(status)) return [];
      const holders = [...evidence.nodes].flatMap(([node, look]) =>
        evidence.cib
          .memo(
            indexAddresses,
            look,
          )([canonicalAddress(ip)])
          // A server behind a balancer holds the address on its loopback, and does not announce it.
          .filter(
            ({ nic }) =>
              !/^(lo|dummy)/.test(nic) &&
              (!isLinkLocal(ip) || nic === found.options.nic?.split(":")[0]),
          )
          .map((own) => ({ node, own })),
      );
      const strays = holders.filter(({ node }) => !status.nodes.includes(node));
      if (strays.length > 0) return strays.map((one) => stray(found.id, one));
      const isAnswered = [...evidence.nodes.values()].some(({ answering }) =>
        answering.has(ip),
      );
      return holders.length === 0 && status.nodes.length === 0 && isAnswered
        ? [takenRemark(found.id, ip)]
        : [];
    }),

  "address-twice": (evidence) => {
    const firstHolders = new Map<string, Primitive>();
    return addressesIn(evidence).flatMap(({ found, ip }): Remark[] => {
      // A link-local address is one on each interface.
      const nic = isLinkLocal(ip) ? found.options.nic : undefined;
      const key = JSON.stringify([canonicalAddress(ip), nic]);
      const other = firstHolders.get(key);
      firstHolders.set(key, other ?? found);
      // Servers behind a balancer hold its address on their loopback.
      const isQuiet = [found, other].some((one) =>
        /^(lo|dummy)/.test(one?.options.nic ?? ""),
      );
      if (other === undefined || isQuiet) return [];
      const runs = ({ id }: Primitive): boolean =>
        (evidence.status.resources.get(id)?.nodes ?? []).length > 0;
      const [kept, spare] =
        runs(found) && !runs(other) ? [found, other] : [other, found];
      return [
        {
          object: spare.id,
          why: `${kept.id} has the address ${ip} too: on two nodes, clients reach now the one and now the other.`,
          // With one that runs, the address would go, wherever the other one is.
          ...(runs(spare)
            ? {}
            : { command: `pcs resource delete ${spare.id}` }),
          otherwise: `Or correct "ip" of one of them.`,
        },
      ];
    });
  },

  "inet-interfaces": (evidence) =>
    servicesIn(evidence).flatMap((found): Remark[] => {
      const [, unit = ""] = /^systemd:(.+)$/.exec(found.agent) ?? [];
      const instance = instanceOf(unit);
      if (instance === undefined) return [];
      const deaf = ({ postfix }: NodeLook): string[] => {
        const look = postfix.get(instance);
        return look === undefined
          ? []
          : addressesWith(evidence, found)
              .flatMap((ip) => whyNotListening(look.settings, ip))
              .map((reason) => JSON.stringify([reason, look.folder]));
      };
      return byValue(evidence, deaf).map(([value, on]) => {
        const [reason, folder] = JSON.parse(value) as [string, string];
        // Each reason begins with the parameter that it is about.
        const [parameter = ""] = reason.split(" ");
        return {
          object: found.id,
          why: `On ${on.join(", ")}, nobody answers at the address: ${reason}.`,
          command: byHand(instance, folder, `postconf -e ${parameter}=all`),
          on,
          otherwise: `It counts once Postfix is started again ("pcs resource restart ${found.id}"). Or declare it ("postfix").`,
        };
      });
    }),

  "nodes-differ": (evidence) => [
    ...differentVersions(evidence),
    ...differentPostfix(evidence),
  ],
} satisfies Record<string, Rule>;

/** Each value that the nodes have, with those that have it, sorted. */
function byValue(
  { nodes }: Evidence,
  valuesOf: (look: NodeLook) => readonly string[],
): [value: string, nodes: string[]][] {
  const found = new Map<string, string[]>();
  for (const [node, look] of nodes)
    for (const value of new Set(valuesOf(look)))
      found.set(value, [...(found.get(value) ?? []), node].sort());
  return [...found];
}

/** The names of a unit, and of the instances that it starts as a wrapper. */
function namesStarted(unit: UnitLook): string[] {
  return [
    ...unit.names,
    ...instancesBehind(unit).map((one) => `${one}.service`),
  ];
}

function indexUnits({ units }: NodeLook): Lookup<UnitLook> {
  return indexBy(units, (unit) => [anyUnit, ...namesStarted(unit)]);
}

function indexAddresses({ addresses }: NodeLook): Lookup<NodeAddress> {
  return indexBy(addresses, ({ ip }) => [canonicalAddress(ip)]);
}

/** Returns a function that tells whether an address is in the network of any of these. */
function networkTest(
  addresses: readonly NodeAddress[],
): (ip: string) => boolean {
  const keyOf = (ip: string, prefix: number): string =>
    `${prefix} ${networkOf(ip, prefix)}`;
  const prefixes = [...new Set(addresses.map(({ prefix }) => prefix))];
  const networks = new Set(
    addresses.map(({ ip, prefix }) => keyOf(ip, prefix)),
  );
  return (ip) => prefixes.some((prefix) => networks.has(keyOf(ip, prefix)));
}

/** The timeout of its stop, where it is sure. */
function stopTimeout(evidence: Evidence, { operations }: Primitive) {
  const own = operations.find(({ name }) => name === "stop");
  if (own?.attributes.timeout !== undefined) return own.attributes.timeout;
  return own?.nested ? undefined : defaultTimeout(evidence);
}

interface Held {
  readonly found: Primitive;
  readonly ip: string;
}

function addressesIn(evidence: Evidence): Held[] {
  return servicesIn(evidence).flatMap((found) => {
    const ip = heldAddress(found);
    return ip === undefined ? [] : [{ found, ip }];
  });
}

/** Routers are told of such an address one by one: it is in no network. */
function isHostRoute({ options }: Primitive, ip: string): boolean {
  return parsePrefix(options.cidr_netmask ?? "") === (isIPv6(ip) ? 128 : 32);
}

/** What is said of an address that another machine has: in preview, also of one that is still to be made. */
export function takenRemark(object: string, ip: string): Remark {
  return {
    object,
    why: `${ip} answers, though the cluster runs it nowhere: another machine has it, and both would once it starts.`,
    otherwise: `Take it away there ("ip neighbour show ${ip}" on a node shows whose it is), or correct "ip".`,
  };
}

function stray(
  object: string,
  { node, own }: { node: string; own: NodeAddress },
): Remark {
  return {
    object,
    why: `${node} holds ${own.ip} on ${own.nic}, and the cluster does not run it there: clients may reach the wrong node.`,
    command: `ip address delete ${own.ip}/${own.prefix} dev ${own.nic}`,
    on: [node],
    otherwise: `Take it out of that node's network configuration too, where it stands there.`,
  };
}

/** The addresses that a service is reached at: those of its group, or those that follow it where it stands by hot. */
function addressesWith({ cib }: Evidence, service: Primitive): string[] {
  const members =
    cib.groups.get(service.group ?? "")?.members ??
    standbyOf(cib, service.id)?.addresses ??
    [];
  return members.flatMap((id) => heldAddress(cib.primitives.get(id)!) ?? []);
}

function differentVersions(evidence: Evidence): Remark[] {
  const looks = [...evidence.nodes.values()];
  const all = new Set(looks.flatMap(({ versions }) => [...versions.keys()]));
  return [...all].sort().flatMap((what) => {
    const values = byValue(evidence, ({ versions }) =>
      versions.has(what) ? [versions.get(what) ?? "nothing"] : [],
    );
    return values.length < 2
      ? []
      : {
          object: what,
          why: `It is not the same on every node, so that a failover changes it: ${values
            .map(([value, on]) => `${value} on ${on.join(", ")}`)
            .join("; ")}.`,
          otherwise: `Install the same package on each; of a file that somebody has changed, declare SynchronizedFiles.`,
        };
  });
}

function differentPostfix({ cib, nodes, perNode }: Evidence): Remark[] {
  const instances = [...nodes.values()].flatMap(({ postfix }) => [
    ...postfix.keys(),
  ]);
  const servicesOf = indexBy([...cib.primitives.values()], ({ agent }) => {
    const instance = instanceOf(/^systemd:(.+)$/.exec(agent)?.[1] ?? "");
    return instance === undefined ? [] : [instance];
  });
  return [...new Set(instances)].flatMap((instance) => {
    const setups = [...nodes].flatMap(([node, { postfix }]) => {
      const look = postfix.get(instance);
      return look ? [[node, look.setup] as const] : [];
    });
    const lines = differences(
      new Map(setups),
      perNode?.get(folderOf(instance)),
    );
    const [service] = servicesOf([instance]);
    return lines.length === 0
      ? []
      : {
          object: service?.id ?? "postfix",
          why: `Postfix is not set up alike on the nodes, so that a failover changes it: ${lines.join(". ")}.`,
          otherwise: `Make it the same by hand, or declare it ("postfix").`,
        };
  });
}
