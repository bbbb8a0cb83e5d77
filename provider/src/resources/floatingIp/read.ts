/** Reads a FloatingIp from the cluster, for a refresh or an import. */
import { recheckEndpoints } from "../../engine/waits/serviceCheck";
import { findCommonStartedNode } from "../../engine/waits/start";
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { ReadRequest } from "../../engine/lifecycle/resourceType";
import type { Properties } from "../../engine/manifest/inputs";
import { hasStickiness, hidesStickiness } from "../../pacemaker/marks/stickiness";
import { isInNetworkNamespace } from "../../pacemaker/model/addresses";
import type { Primitive } from "../../pacemaker/model/cib";
import { sameAddress } from "../../pacemaker/model/network";
import { parsePrefix } from "../../pacemaker/model/values";
import { readMonitorInterval, readTimeouts } from "../../pacemaker/plan/operations";
import { readMetaState } from "../../pacemaker/plan/primitive";
import { importedMemberInputs, importedValues } from "../primitive/importedInputs";
import { readOptions } from "../primitive/optionSpellings";
import { readWaitForFencing } from "./earlyTakeover";
import type { State } from "./schema";

export async function readAddress({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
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

export function importAddress(primitive: Primitive): Properties | undefined {
  if (primitive.agent !== "ocf:heartbeat:IPaddr2") return undefined;
  const { ip, cidr_netmask: netmask, nic, ...options } = primitive.options;
  void [netmask, nic]; // `read` fills in these two inputs.
  return { ...importedMemberInputs(primitive), ip, options: importedValues(options) };
}
