/** Checks a FloatingIp before a change, and after it has started. */
import { checkAddresses } from "../../engine/waits/serviceCheck";
import type { StartedResources } from "../../engine/waits/start";
import type { Observation } from "../../pacemaker/cib/cibReader";
import { asStrings } from "../../engine/lifecycle/schema";
import { primitivesDeclared } from "../../engine/manifest/queries";
import { hasStickiness } from "../../pacemaker/marks/stickiness";
import {
  isInNetworkNamespace,
  isClusterManagedInterface,
  assertAddressNotInUse,
  isNewAddress,
  placeKey,
} from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import { networkKey, sameAddress } from "../../pacemaker/model/network";
import { sameOption, parsePrefix } from "../../pacemaker/model/values";
import { withoutDroppedGateMarks } from "../../engine/changes/gate";
import type { DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { assertAgentAcceptsOptions } from "../../inspect/preflight/agents";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { checkEarlyTakeover } from "./earlyTakeover";
import { toDeclaredPrimitive } from "./plan";
import type { Inputs } from "./schema";
import { previewAddressTakeover } from "./takeover";

/**
 * Throws if another resource in the CIB has the same IP address. Only a new or changed address is checked: an existing
 * duplicate is assumed to be intentional.
 */
export function assertNewAddressIsFree(
  cib: Cib,
  { resourceId, ip: address, nic }: Inputs,
  previous: Pick<Inputs, "ip" | "nic"> | undefined,
): void {
  const declared = { ip: address, nic };
  const isChanged = !previous || placeKey(previous) !== placeKey(declared);
  if (isChanged && isNewAddress(cib, resourceId, declared)) assertAddressNotInUse(cib, resourceId, address, nic);
}

export async function checkOnNodes(session: ClusterSession, observation: Observation, inputs: Inputs): Promise<void> {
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

export async function checkHealth(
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
