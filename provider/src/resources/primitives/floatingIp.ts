/** The FloatingIp resource type: an IP address that the agent ocf:heartbeat:IPaddr2 manages. */
import { z } from "zod";
import { observeShared } from "../../cluster/cibReader";
import { assertPostfixNotBoundTo } from "../../remotePostfix/instance";
import { checkAddresses, recheckEndpoints } from "../../await/serviceCheck";
import { assertAgentAcceptsOptions } from "../../preflight/agents";
import { findCommonStartedNode } from "../../await/start";
import {
  isInNetworkNamespace,
  isClusterManagedInterface,
  assertAddressNotInUse,
  isNewAddress,
  placeKey,
} from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { networkKey, sameAddress } from "../../model/network";
import { sameOption } from "../../model/options";
import { parsePrefix } from "../../model/values";
import type { FloatingIpArgs, FloatingIpOutputs } from "../../sdk/floatingIp";
import { maxDisruptionSchema, memberSchema } from "../commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { asStrings, attributes, checkOwnId, checkPrefix, ip, networkInterface, prefix } from "../../lifecycle/schema";
import { declaredAddress } from "./declaredAddress";
import {
  checkEarlyTakeover,
  earlyTakeoverMeta,
  planEarlyTakeover,
  readWaitForFencing,
  removeEarlyTakeover,
} from "./earlyTakeover";
import { checkAddressTakeover, previewAddressTakeover } from "./takeover";
import { importedMemberInputs, importedValues } from "./importedInputs";
import { readOptions } from "./optionSpellings";
import { primitiveLifecycle } from "./lifecycle";
import { verifyOnRefresh, verifyStarted } from "./verify";
import { readMetaState, type DeclaredPrimitive } from "../../plan/primitive";
import { operationsFromInputs, readMonitorInterval, readTimeouts } from "../../plan/operations";
import { primitivesDeclared } from "../../manifest/queries";
import { addressTraits } from "../../manifest/traits";

const hasOwnInput = "use the dedicated input instead";

const schema = inputsOf<FloatingIpArgs>()({
  ip,
  cidrNetmask: prefix.optional(),
  nic: networkInterface.optional(),
  options: attributes({
    ip: hasOwnInput,
    cidr_netmask: "use the input cidrNetmask instead",
    nic: hasOwnInput,
  }).optional(),
  waitForFencing: z.boolean({ error: "must be true or false" }).optional(),
  ...maxDisruptionSchema,
  ...memberSchema,
})
  .superRefine(checkPrefix)
  .superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

const { delete: deleteAddress, ...lifecycle } = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  assertNoConflict: assertNewAddressIsFree,

  findServingNode: checkAddressTakeover,
  planBeside: planEarlyTakeover,

  async checkOnNodes(session, observation, inputs: Inputs) {
    const { resourceId, group } = inputs;
    await checkEarlyTakeover(session, observation, inputs);
    await previewAddressTakeover(session, observation.cib, inputs);
    const configuredIp = observation.cib.primitives.get(resourceId)?.options.ip;
    if (configuredIp !== undefined && !sameAddress(configuredIp, inputs.ip))
      await assertPostfixNotBoundTo(session, observation, resourceId, configuredIp);
    const options = optionsToValidate(observation.cib, toDeclaredPrimitive(inputs));
    // If a cluster resource creates the interface, possibly in this run, the nodes may not have it yet, and the agent
    // cannot validate the options.
    const isManagedInterface =
      options?.nic !== undefined &&
      [observation.cib.primitives, primitivesDeclared(session.program)].some((primitives) =>
        isClusterManagedInterface(primitives, options?.nic),
      );
    if (options && !isManagedInterface)
      await assertAgentAcceptsOptions(
        session,
        observation,
        {
          resource: resourceId,
          group,
          options,
          provider: "heartbeat",
          type: "IPaddr2",
          cacheKey: validationCacheKey(options),
        },
        'Correct "ip", "nic", "cidrNetmask" or "options" ("ip address" and "ip route" show what a node has; if no route leads to the address, both nic and cidrNetmask are needed)',
      );
  },

  async checkHealth(session, inputs, started) {
    if (started && !isInNetworkNamespace({ options: asStrings(inputs.options) }))
      await checkAddresses(session, started.node, [{ resource: inputs.resourceId, ...inputs }]);
    await verifyStarted(session, inputs, started);
  },
});

export const floatingIp = define<FloatingIpOutputs>()({
  name: "floatingIp",
  schema,

  ...lifecycle,

  async delete(request) {
    await deleteAddress(request);
    await removeEarlyTakeover(request.session, request.state);
  },

  traits: addressTraits,

  cloneRefusal: () =>
    `is a FloatingIp, and a clone would put its one address on several nodes at once. Declare a ` +
    `FloatingIp for each of the nodes instead (examples/active-active), or a Primitive with agent ` +
    `"ocf:heartbeat:IPaddr2" if the nodes should share the address.`,

  networkAddress: ({ ip, nic, options }) =>
    declaredAddress("ocf:heartbeat:IPaddr2", { ...(typeof options === "object" && options), ip, nic }),

  importPrimitive(primitive) {
    if (primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
    const { ip, cidr_netmask: netmask, nic, ...options } = primitive.options;
    void [netmask, nic]; // `read` fills in these two inputs.
    return { ...importedMemberInputs(primitive), ip, options: importedValues(options) };
  },

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const primitive = cib.primitives.get(state.resourceId);
    if (!primitive || primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
    const node = findCommonStartedNode(status, [state.resourceId]);
    const { ip, cidr_netmask: netmask } = primitive.options;
    const prefix = netmask === undefined ? undefined : parsePrefix(netmask);
    const isHealthy =
      // The address of a group member is checked by the group's refresh.
      state.group !== undefined ||
      node === undefined ||
      ip === undefined ||
      isInNetworkNamespace(primitive) ||
      (await recheckEndpoints(session, {
        resource: state.resourceId,
        node,
        addresses: [{ resource: state.resourceId, ip, ...(prefix === undefined ? {} : { cidrNetmask: prefix }) }],
        ports: [],
      }));
    const passesVerify =
      !isHealthy || state.group !== undefined || (await verifyOnRefresh(session, state, { node, cib, status }));
    return {
      ...state,
      ip: sameAddress(primitive.options.ip ?? "", state.ip) ? state.ip : (primitive.options.ip ?? ""),
      cidrNetmask: prefix,
      nic: primitive.options.nic,
      monitorInterval: readMonitorInterval(primitive, state.monitorInterval),
      options: readOptions(session, primitive, state),
      timeouts: readTimeouts(primitive, state.timeouts),
      waitForFencing: readWaitForFencing(cib, primitive, state),
      ...readMetaState(primitive, state),
      ...(isHealthy && passesVerify ? {} : { incomplete: true }),
      activeNode: state.group === undefined ? status.resources.get(state.resourceId)?.nodes[0] : undefined,
    };
  },
});

/**
 * Throws if another resource in the CIB has the same IP address. Only a new or changed address is checked: an existing
 * duplicate is assumed to be intentional.
 */
function assertNewAddressIsFree(
  cib: Cib,
  { resourceId, ip: address, nic }: Inputs,
  previous: Pick<Inputs, "ip" | "nic"> | undefined,
): void {
  const declared = { ip: address, nic };
  const isChanged = !previous || placeKey(previous) !== placeKey(declared);
  if (isChanged && isNewAddress(cib, resourceId, declared)) assertAddressNotInUse(cib, resourceId, address, nic);
}

/** Returns all the options that the primitive will have after the change, or undefined if none of them changes. */
function optionsToValidate(
  cib: Cib,
  { id, options, absent = [] }: DeclaredPrimitive,
): Record<string, string> | undefined {
  const configured = cib.primitives.get(id)?.options ?? {};
  const hasChanged =
    Object.entries(options).some(
      ([name, value]) => !sameOption("ocf:heartbeat:IPaddr2", name, configured[name], value),
    ) || absent.some((name) => configured[name] !== undefined);
  if (!hasChanged) return undefined;
  const kept = Object.entries(configured).filter(([name]) => !absent.includes(name));
  return { ...Object.fromEntries(kept), ...options };
}

/**
 * Returns a cache key that is equal for options which IPaddr2 validates alike (see findif.sh in resource-agents). With
 * both an interface and a prefix length, the agent accepts any address. Otherwise it looks for a route to the address's
 * network.
 */
function validationCacheKey({ ip: address = "", ...others }: Record<string, string>) {
  const prefix = parsePrefix(others.cidr_netmask ?? "");
  const network = prefix === undefined ? address : networkKey(address, others.nic === undefined ? prefix : 0);
  return JSON.stringify([network, Object.entries(others).sort()]);
}

function toDeclaredPrimitive(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: ["ocf:heartbeat:IPaddr2"],
    options: {
      ip: inputs.ip,
      ...(inputs.cidrNetmask === undefined ? {} : { cidr_netmask: String(inputs.cidrNetmask) }),
      ...(inputs.nic === undefined ? {} : { nic: inputs.nic }),
      ...asStrings(inputs.options),
    },
    absent: [
      ...(inputs.cidrNetmask === undefined ? ["cidr_netmask"] : []),
      ...(inputs.nic === undefined ? ["nic"] : []),
    ],
    operations: operationsFromInputs(inputs.monitorInterval, inputs.timeouts),
    meta: { ...asStrings(inputs.meta), ...earlyTakeoverMeta(inputs) },
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
  };
}
