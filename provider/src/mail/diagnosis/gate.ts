/** Diagnoses a cluster with a gate, in which each side of a split goes on, and the side without the address waits. */
import { isUnannounced, managedIpAddress } from "../../pacemaker/model/addresses";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { closedGates, gateAttribute, gateConstraintIds, gatesOf } from "../../pacemaker/model/gate";
import { isGated, type JointView } from "../../pacemaker/model/jointView";
import { sameAddress } from "../../pacemaker/model/network";
import type { Placement } from "../../pacemaker/model/placement";
import { stackAgentId } from "../../pacemaker/model/stackAgents";
import { findPostfixStacks } from "../model/stacks";
import { findSmtpTargetsWithPorts, smtpTargetOf, stableNodesOf } from "../intake/intake";
import type { SmtpProbe, SmtpTarget } from "../intake/intake";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";

/** Whether the inspected side serves without quorum. Pulumi's handlers refuse to read there, because its CIB may be old. */
export const servesWithoutQuorum = ({ status }: ClusterInspection): boolean => isGated(status) && !status.quorate;

/** Returns the value of the gate's attribute on a node. */
function gateStateOn({ nodes }: Placement, { options: { check = "" } }: Primitive, node: string): string | undefined {
  return nodes.find(({ name }) => name === node)?.attributes.get(gateAttribute(check))?.value;
}

/** What one side of a split knows, with the addresses that the hosts of all sides have told. */
export interface SideKnowledge extends Pick<ClusterInspection, "cib" | "status"> {
  readonly placement: Placement;
  readonly addressesByNode: JointView["addressesByNode"];
}

/** Returns the machine outside this side that has an address of a stack. One that only a gate has heard has no name. */
export function findOutsideHolder(
  { cib, status, placement, addressesByNode }: SideKnowledge,
  service: string,
  address: Primitive,
): string | undefined {
  const online = status.nodes.filter((node) => node.online).map(({ name }) => name);
  const holder = [...addressesByNode].find(
    ([node, held]) =>
      !online.includes(node) &&
      held.some(({ ip, nic }) => sameAddress(ip, managedIpAddress(address)!) && !isUnannounced(nic)),
  );
  const isServed = gatesOf(cib).some(
    (gate) =>
      gate.options.service === service && online.some((node) => gateStateOn(placement, gate, node) === "served"),
  );
  return holder?.[0] ?? (isServed ? "another machine" : undefined);
}

/**
 * Returns the targets of the intake test. They include an address that runs on no online node because a machine outside
 * the inspected side has it, such as a node whose Pacemaker has died.
 */
export function findServedTargets(inspection: ClusterInspection): SmtpTarget[] {
  const { cib, status, evidence, view } = inspection;
  const side = { cib, status, placement: evidence.placement, addressesByNode: view?.addressesByNode ?? new Map() };
  const outside = gatesOf(cib).flatMap((gate) => {
    const stack = findPostfixStacks(cib).find(({ service }) => service.id === gate.options.service);
    return (stack?.addresses ?? []).flatMap((address): SmtpTarget[] => {
      const node = findOutsideHolder(side, stack!.service.id, address);
      if (node === undefined || stableNodesOf(status, address.id).length > 0) return [];
      return [{ ...smtpTargetOf(cib, stack!, address, node), isOutside: true }];
    });
  });
  return [...findSmtpTargetsWithPorts(inspection), ...outside];
}

/** Returns the resources that are rightly stopped on the inspected side, because their stack is served outside it. */
export function findWaitingResources(cib: Cib, smtp: readonly SmtpProbe[]): string[] {
  return smtp
    .filter(({ isOutside }) => isOutside)
    .flatMap(({ service, addressId }) => [
      addressId,
      stackAgentId(service, "grace"),
      ...(cib.references.find(({ id }) => id === gateConstraintIds(service).order)?.resources ?? []),
    ]);
}

export function diagnoseGatedSide(inspection: ClusterInspection, smtp: readonly SmtpProbe[]): Diagnostic[] {
  const { from, cib, status, evidence } = inspection;
  const outside = smtp
    .filter(({ isOutside, outcome }) => isOutside && ["answered", "busy"].includes(outcome))
    .map(({ addressId, address, node }): Diagnostic => {
      const text = `${address} takes mail on ${node}, with which Pacemaker on ${from} has no contact`;
      return { code: "served-outside", subject: addressId, text };
    });
  const cutOff = gatesOf(cib).flatMap((gate) =>
    status.nodes
      .filter(({ name, online }) => online && gateStateOn(evidence.placement, gate, name) === "cut-off")
      .map(({ name }): Diagnostic => {
        const text = `${name} cannot take over, because ${closedGates.get("cut-off")}`;
        return { code: "network-fault", subject: gate.id, nodes: [name], text };
      }),
  );
  const noQuorum: Diagnostic = {
    code: "no-quorum",
    subject: "",
    text:
      `${from} has no quorum. Mail does not need it, but "pulumi up", adopt and the comparison with the Pulumi stack ` +
      `do, because this side may have missed a change`,
  };
  return [...outside, ...cutOff, ...(servesWithoutQuorum(inspection) ? [noQuorum] : [])];
}

/** Describes the offline nodes that no disagreement names. */
export function describeMissingNodes({ status, view }: ClusterInspection): string[] {
  const offline = status.nodes.filter(({ online }) => !online).map(({ name }) => name);
  const missing = offline.filter((node) => !view?.disagreements.some(({ subject }) => subject === node));
  return missing.length > 0 ? [`${joinWithAnd(missing)} ${missing.length > 1 ? "are" : "is"} offline`] : [];
}
