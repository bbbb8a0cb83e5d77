import type { z } from "zod";
import { observeShared } from "../../cluster/cibReader";
import { refuseNamedAddress } from "../../postfix/remote/instance";
import {
  checkAddresses,
  isStillProved,
} from "../../cluster/await/serviceCheck";
import { refuseWhereInvalid } from "../../cluster/preflight/agents";
import { runsTogether } from "../../cluster/await/start";
import {
  isInNetworkNamespace,
  isClusterManagedInterface,
  assertAddressNotInUse,
} from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { networkKey, sameAddress } from "../../model/network";
import { sameOption } from "../../model/options";
import { parsePrefix } from "../../model/values";
import type { FloatingIpArgs, FloatingIpOutputs } from "../../sdk/floatingIp";
import { gateSchema, memberSchema } from "../../lifecycle/commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import {
  asStrings,
  attributes,
  checkOwnId,
  checkPrefix,
  ip,
  networkInterface,
  prefix,
  holdsUnknown,
} from "../../lifecycle/schema";
import { readOptions } from "./optionSpellings";
import { primitiveLife } from "./lifecycle";
import { isVerified, verifyStarted } from "./verify";
import {
  readAttributes,
  incompleteIfInterrupted,
  incompleteIfHeldStopped,
  type DeclaredPrimitive,
} from "../../plan/primitive";
import {
  operationsFromInputs,
  readMonitorInterval,
  readTimeouts,
} from "../../plan/operations";
import { primitivesDeclared } from "../../manifest/queries";
import { addressTraits } from "../../manifest/traits";

const own = "it has an input of its own";

const schema = inputsOf<FloatingIpArgs>()({
  ip,
  cidrNetmask: prefix.optional(),
  nic: networkInterface.optional(),
  options: attributes({
    ip: own,
    cidr_netmask: `${own}, cidrNetmask`,
    nic: own,
  }).optional(),
  ...gateSchema,
  ...memberSchema,
})
  .superRefine(checkPrefix)
  .superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

export const floatingIp = define<FloatingIpOutputs>()({
  name: "floatingIp",
  schema,

  ...primitiveLife({
    declared,
    refuse: refuseOtherHolder,

    async look(session, seen, inputs: Inputs) {
      const { resourceId, group } = inputs;
      const held = seen.cib.primitives.get(resourceId)?.options.ip;
      if (held !== undefined && !sameAddress(held, inputs.ip))
        await refuseNamedAddress(session, seen, resourceId, held);
      const options = optionsToTry(seen.cib, declared(inputs));
      // The program may make it in this very run.
      const isMade =
        options?.nic !== undefined &&
        [seen.cib.primitives, primitivesDeclared(session.program)].some((all) =>
          isClusterManagedInterface(all, options?.nic),
        );
      if (options && !isMade)
        await refuseWhereInvalid(
          session,
          seen,
          {
            ...{ resource: resourceId, group, options },
            ...{ provider: "heartbeat", type: "IPaddr2" },
            alike: whatMatters(options),
          },
          'Correct "ip", "nic", "cidrNetmask" or "options" ("ip address" and "ip route" show what a node has; where no route leads to the address, both nic and cidrNetmask are needed)',
        );
    },

    async prove(session, inputs, started) {
      if (
        started &&
        !isInNetworkNamespace({ options: asStrings(inputs.options) })
      )
        await checkAddresses(session, started.node, [
          { resource: inputs.resourceId, ...inputs },
        ]);
      await verifyStarted(session, inputs, started);
    },
  }),

  traits: addressTraits,

  cloneRefusal: () =>
    `is a FloatingIp, and a clone would put its one address on several nodes at once. Declare a ` +
    `FloatingIp for each of the nodes instead (examples/active-active), or a Primitive with agent ` +
    `"ocf:heartbeat:IPaddr2" where the nodes are to share the address.`,

  // Behind a load balancer that has the same address, the address is on a loopback or dummy interface.
  networkAddress: ({ ip, nic = "" }) =>
    holdsUnknown(ip) || /^(lo|dummy)/.test(String(nic))
      ? undefined
      : String(ip),

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const found = cib.primitives.get(state.resourceId);
    if (!found || found.agent !== "ocf:heartbeat:IPaddr2") return undefined;
    const node = runsTogether(status, [state.resourceId]);
    const { ip, cidr_netmask: netmask } = found.options;
    const prefix = netmask === undefined ? undefined : parsePrefix(netmask);
    const isProved =
      // A member's group looks at it.
      state.group !== undefined ||
      node === undefined ||
      ip === undefined ||
      isInNetworkNamespace(found) ||
      (await isStillProved(session, {
        resource: state.resourceId,
        node,
        addresses: [
          {
            resource: state.resourceId,
            ip,
            ...(prefix === undefined ? {} : { cidrNetmask: prefix }),
          },
        ],
        ports: [],
      }));
    const isSeen =
      !isProved ||
      state.group !== undefined ||
      (await isVerified(session, state, { node, cib, status }));
    return {
      ...state,
      ip: sameAddress(found.options.ip ?? "", state.ip)
        ? state.ip
        : (found.options.ip ?? ""),
      cidrNetmask: prefix,
      nic: found.options.nic,
      monitorInterval: readMonitorInterval(found, state.monitorInterval),
      options: readOptions(session, found, state),
      timeouts: readTimeouts(found, state.timeouts),
      meta: readAttributes(found.meta, state.meta),
      ...incompleteIfInterrupted(found),
      ...incompleteIfHeldStopped(found, state.group),
      ...(isProved && isSeen ? {} : { incomplete: true }),
      activeNode:
        state.group === undefined
          ? status.resources.get(state.resourceId)?.nodes[0]
          : undefined,
    };
  },
});

/** Where an address is held twice already, that is somebody's wish: only a new one is looked at. */
function refuseOtherHolder(
  cib: Cib,
  { resourceId, ip: address, nic }: Inputs,
  previous: Pick<Inputs, "ip"> | undefined,
): void {
  const held = cib.primitives.get(resourceId)?.options.ip;
  const isNew =
    (!previous || !sameAddress(previous.ip, address)) &&
    (held === undefined || !sameAddress(held, address));
  if (isNew) assertAddressNotInUse(cib, resourceId, address, nic);
}

/** The options that the agent is to be given, where they are not those that it has. */
function optionsToTry(
  cib: Cib,
  { id, options, absent = [] }: DeclaredPrimitive,
): Record<string, string> | undefined {
  const found = cib.primitives.get(id)?.options ?? {};
  const isNew =
    Object.entries(options).some(
      ([name, value]) =>
        !sameOption("ocf:heartbeat:IPaddr2", name, found[name], value),
    ) || absent.some((name) => found[name] !== undefined);
  if (!isNew) return undefined;
  const kept = Object.entries(found).filter(([name]) => !absent.includes(name));
  return { ...Object.fromEntries(kept), ...options };
}

/**
 * What it depends on whether the agent takes the options (resource-agents, findif.sh): with an interface and a prefix
 * given, any address will do; else a route to its network is looked for.
 */
function whatMatters({ ip: address = "", ...others }: Record<string, string>) {
  const prefix = parsePrefix(others.cidr_netmask ?? "");
  const place =
    prefix === undefined
      ? address
      : networkKey(address, others.nic === undefined ? prefix : 0);
  return JSON.stringify([place, Object.entries(others).sort()]);
}

function declared(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: ["ocf:heartbeat:IPaddr2"],
    options: {
      ip: inputs.ip,
      ...(inputs.cidrNetmask === undefined
        ? {}
        : { cidr_netmask: String(inputs.cidrNetmask) }),
      ...(inputs.nic === undefined ? {} : { nic: inputs.nic }),
      ...asStrings(inputs.options),
    },
    absent: [
      ...(inputs.cidrNetmask === undefined ? ["cidr_netmask"] : []),
      ...(inputs.nic === undefined ? ["nic"] : []),
    ],
    operations: operationsFromInputs(inputs.monitorInterval, inputs.timeouts),
    meta: asStrings(inputs.meta),
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
  };
}
