/** Checks a FloatingIp before a change, and after it has started. */
import { checkAddresses } from "../../await/serviceCheck";
import type { StartedResources } from "../../await/start";
import type { Observation } from "../../cluster/observation";
import { asStrings } from "../../lifecycle/schema";
import { primitivesDeclared } from "../../manifest/queries";
import { hasStickiness } from "../../marks/stickiness";
import {
  isInNetworkNamespace,
  isClusterManagedInterface,
  assertAddressNotInUse,
  isNewAddress,
  placeKey,
} from "../../model/addresses";
import type { Cib } from "../../model/cib";
import { networkKey } from "../../model/network";
import { sameOption } from "../../model/options";
import { parsePrefix } from "../../model/values";
import { withoutDroppedGateMarks } from "../../operations/gate";
import type { DeclaredPrimitive } from "../../plan/primitive";
import { assertAgentAcceptsOptions } from "../../preflight/agents";
import type { ClusterSession } from "../../session/clusterSession";
import { verifyStarted } from "../primitives/verify";
import { checkEarlyTakeover } from "./earlyTakeover";
import { toDeclaredPrimitive } from "./plan";
import { assertOldAddressIsUnused } from "./postfix";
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
    session.reporter.previewOnce(
      resourceId,
      "this change will give the address a stickiness of 1, so that it stays when another node returns.",
    );
  await assertOldAddressIsUnused(session, observation, inputs);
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
  await verifyStarted(session, inputs, started);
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
