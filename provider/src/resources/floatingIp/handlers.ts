/** The FloatingIp resource type: an IP address that the agent ocf:heartbeat:IPaddr2 manages. */
import { define } from "../../engine/lifecycle/define";
import { addressTraits } from "../../pacemaker/model/traits";
import { planStickiness, hasStickiness, hidesStickiness } from "../../pacemaker/marks/stickiness";
import type { FloatingIpOutputs } from "./floatingIp";
import { declaredAddress } from "../primitive/declaredAddress";
import { primitiveLifecycle } from "../primitive/lifecycle";
import { planEarlyTakeover, removeEarlyTakeover, readWaitForFencing, checkEarlyTakeover } from "./earlyTakeover";
import { toDeclaredPrimitive, schema, type Inputs, type State } from "./schema";
import { recheckEndpoints, checkAddresses } from "../../engine/waits/serviceCheck";
import { findCommonStartedNode, type StartedResources } from "../../engine/waits/start";
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import type { ReadRequest } from "../../engine/lifecycle/resourceType";
import type { Properties } from "../../engine/manifest/inputs";
import {
  isInNetworkNamespace,
  isClusterManagedInterface,
  assertAddressNotInUse,
  isNewAddress,
  placeKey,
} from "../../pacemaker/model/addresses";
import type { Primitive, Cib } from "../../pacemaker/model/cib";
import { sameAddress, networkKey } from "../../pacemaker/model/network";
import { parsePrefix, sameOption } from "../../pacemaker/model/values";
import { readMonitorInterval, readTimeouts } from "../../pacemaker/plan/operations";
import { readMetaState, type DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { importedMemberInputs, importedValues } from "../primitive/importedInputs";
import { readOptions } from "../primitive/optionSpellings";
import { asStrings } from "../../engine/lifecycle/schema";
import { primitivesDeclared } from "../../engine/manifest/queries";
import { withoutDroppedGateMarks } from "../../engine/changes/gate";
import { assertAgentAcceptsOptions } from "../../inspect/preflight/agents";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { refusedChange } from "../../common/errors";
import { findAddressNode, surveyIfNew } from "../../engine/lifecycle/servingNode";
import { findTakeoverProblem } from "../../pacemaker/model/reservedAddresses";
import { previewTakeover, type NewResource } from "../primitive/takeover";

// Decides whether a node has the address of a new FloatingIp already, which is then taken over there without a stop.

interface NewAddress extends NewResource {
  readonly ip: string;
  readonly cidrNetmask?: number | undefined;
  readonly nic?: string | undefined;
  readonly options?: Parameters<typeof asStrings>[0];
}

/**
 * Returns the node on which a new address is taken over. An address that joins an existing group goes where that runs.
 *
 * @throws PacemakerError (conflict) if Pacemaker would not find the address as the nodes have it.
 */
async function checkAddressTakeover(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group, ip, cidrNetmask, nic, options }: NewAddress,
): Promise<string | undefined> {
  if (cib.primitives.has(resourceId) || isInNetworkNamespace({ options: asStrings(options) })) return undefined;
  const survey = await surveyIfNew(session, { ip, nic });
  if (!survey) return undefined;
  const online = survey.observation.status.nodes.filter((node) => node.online).map(({ name }) => name);
  const problem = findTakeoverProblem(survey.networks, online, { ip, nic, prefix: cidrNetmask });
  if (problem !== undefined) throw refusedChange(`${resourceId}: ${problem}`);
  return cib.groups.has(group ?? "") ? undefined : findAddressNode(session, { ip, nic });
}

async function previewAddressTakeover(session: ClusterSession, cib: Cib, address: NewAddress): Promise<void> {
  const node = await checkAddressTakeover(session, cib, address);
  if (node !== undefined) previewTakeover(session, address.resourceId, `${node} has ${address.ip} already`);
}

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

async function checkOnNodes(session: ClusterSession, observation: Observation, inputs: Inputs): Promise<void> {
  const { resourceId, group } = inputs;
  await checkEarlyTakeover(session, { ...observation, cib: withoutDroppedGateMarks(session, observation.cib) }, inputs);
  await previewAddressTakeover(session, observation.cib, inputs);
  if (inputs.sticky && observation.cib.primitives.has(resourceId) && !hasStickiness(observation.cib, resourceId))
    session.reporter.preview(
      resourceId,
      "this change will give the address a stickiness of 1, so that it stays when another node returns.",
    );
  const oldIp = observation.cib.primitives.get(inputs.resourceId)?.options.ip;
  if (oldIp !== undefined && !sameAddress(oldIp, inputs.ip))
    await session.service.address.assertUnused(session, observation, inputs.resourceId, oldIp);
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
}

async function checkHealth(
  session: ClusterSession,
  inputs: Inputs,
  started: StartedResources | undefined,
): Promise<void> {
  if (started && !isInNetworkNamespace({ options: asStrings(inputs.options) }))
    await checkAddresses(session, started.node, [{ resource: inputs.resourceId, ...inputs }]);
  await session.service.address.verifyStarted(session, inputs, started);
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

// Reads a FloatingIp from the cluster, for a refresh or an import.

async function readAddress({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
  const { cib, status } = await observeShared(session);
  const primitive = cib.primitives.get(state.resourceId);
  if (!primitive || primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
  const node = findCommonStartedNode(status, [state.resourceId]);
  const { ip, cidr_netmask: netmask } = primitive.options;
  const prefix = netmask === undefined ? undefined : parsePrefix(netmask);
  const isHealthy =
    isInputsOnly ||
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
    isInputsOnly ||
    !isHealthy ||
    state.group !== undefined ||
    (await session.service.address.verifyOnRefresh(session, state, { node, cib, status }));
  return {
    ...state,
    ip: sameAddress(primitive.options.ip ?? "", state.ip) ? state.ip : (primitive.options.ip ?? ""),
    cidrNetmask: prefix,
    nic: primitive.options.nic,
    monitorInterval: readMonitorInterval(primitive, state.monitorInterval),
    options: readOptions(session, primitive, state),
    timeouts: readTimeouts(primitive, state.timeouts),
    waitForFencing: readWaitForFencing(cib, primitive, state),
    sticky: state.sticky && hasStickiness(cib, primitive.id) && !hidesStickiness(cib, primitive.id),
    ...readMetaState(primitive, state),
    ...(isHealthy && passesVerify ? {} : { incomplete: true }),
    activeNode: state.group === undefined ? status.resources.get(state.resourceId)?.nodes[0] : undefined,
  };
}

function importAddress(primitive: Primitive): Properties | undefined {
  if (primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
  const { ip, cidr_netmask: netmask, nic, ...options } = primitive.options;
  void [netmask, nic]; // `read` fills in these two inputs.
  return { ...importedMemberInputs(primitive), ip, options: importedValues(options) };
}

const { delete: deleteAddress, ...lifecycle } = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  planBeside: (cib, inputs, previous) => [
    ...planEarlyTakeover(cib, inputs, previous),
    ...planStickiness(cib, inputs.resourceId, inputs, previous),
  ],
  assertNoConflict: assertNewAddressIsFree,
  checkOnNodes,
  findServingNode: checkAddressTakeover,
  checkHealth,
});

export const floatingIp = define<FloatingIpOutputs>()({
  name: "floatingIp",
  schema,

  ...lifecycle,
  read: readAddress,
  importPrimitive: importAddress,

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
});
