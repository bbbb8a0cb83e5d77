/**
 * Lint rules for constraints: leftovers of manual moves, and missing or incomplete order and colocation constraints.
 */
import { managedIpAddress } from "../../../pacemaker/model/addresses";
import { isFencingDevice, type Cib } from "../../../pacemaker/model/cib";
import { asTemporaryConstraint, type Constraint } from "../../../pacemaker/model/constraints";
import { isCloneOrBundle, resolveMeta } from "../../../pacemaker/model/inherited";
import { listUnitManagers } from "../../../pacemaker/model/managers";
import { isFalse, isTrue, primitivesIn, resolveResourceIds } from "../../../pacemaker/model/placement";
import { evaluateRule } from "../../../pacemaker/model/rule";
import { infinityScore, parseScore } from "../../../pacemaker/model/values";
import { descendants } from "../../../pacemaker/model/xml";
import type { LintEvidence, LintRule } from "../evidence";
import { isOrderedBefore, areLinkedByConstraint, colocatedSets, isColocated, topLevelIdOf } from "../links";
import { fixCommand } from "../../../common/finding";

export const constraintRules = {
  "leftover-move": (evidence) =>
    evidence.cib.constraints.flatMap((constraint) => {
      const { by, end } = asTemporaryConstraint(constraint) ?? {};
      if (end === undefined || isExpired(evidence, constraint)) return [];
      const { id, attributes } = constraint;
      const { rsc = "", node = "a node", score } = attributes;
      if (by === "provider")
        return {
          subject: rsc,
          text: `It is held in place by the constraint ${id}, which a failed "pulumi up" or "pulumi destroy" left behind. The next run removes it.`,
          remedy: fixCommand(end),
        };
      // In pcs 0.12, `pcs resource clear` does not accept a fencing device.
      const command = isFencingDevice(evidence.cib.primitives.get(rsc)) ? `pcs constraint delete ${id}` : end;
      const isBan = parseScore(score) < 0 || /^cli-(ban|standby)-/.test(id);
      return {
        subject: rsc,
        text: isBan
          ? `It can no longer run on ${node}, even if all other nodes fail: a manual move or ban left the constraint ${id} behind.`
          : `It moves back to ${node} whenever it can: a manual move left the constraint ${id} behind.`,
        remedy: fixCommand(command),
      };
    }),

  // Only node names are checked, because Pacemaker's schema already rejects a constraint on a resource that does not
  // exist.
  "dangling-constraint": (evidence) =>
    evidence.cib.constraints.flatMap(({ id, attributes }) => {
      const { node, rsc = "its resources" } = attributes;
      return node === undefined || isPossibleNode(evidence, node)
        ? []
        : {
            subject: id,
            text: `It has no effect: it controls where ${rsc} may run, but the node ${node} does not exist.`,
            remedy: fixCommand(`pcs constraint delete ${id}`),
          };
    }),

  "no-interleave": ({ cib, placement, now }) =>
    cib.constraints.flatMap(({ kind, isPlain, attributes }) => {
      const { first = "", then = "", kind: orderKind } = attributes;
      const [firstObject, thenObject] = [first, then].map((id) => placement.objects.get(id));
      if (kind !== "order" || !isPlain || /^(serialize|optional)$/i.test(orderKind ?? "")) return [];
      if (!firstObject || !thenObject || !isCloneKind(firstObject.kind) || !isCloneKind(thenObject.kind)) return [];
      return isTrue(resolveMeta(placement, then, "interleave", now)?.value)
        ? []
        : {
            subject: then,
            text:
              `When ${first} stops on one node, ${then} stops on every node, because it waits for all instances of ${first}: its ` +
              `interleave is not true.`,
            remedy: fixCommand(`pcs resource meta ${then} interleave=true`),
          };
    }),

  "no-order": (evidence) =>
    evidence.cib.constraints.flatMap((constraint) => {
      const pair = findAddressAndService(evidence, constraint, "colocation");
      if (!pair || areLinkedByConstraint(evidence, "order", pair.address, pair.service)) return [];
      const { address, service } = pair;
      if (isOrderedBefore(evidence, address, service) || isOrderedBefore(evidence, service, address)) return [];
      const isCloned = isCloneOrBundle(evidence.placement.objects.get(service)!);
      const [first, then] = isCloned ? [service, address] : [address, service];
      return {
        subject: constraint.id,
        text:
          `${address} and ${service} are on one node, but start and stop there in any order: ` +
          (isCloned
            ? `the address may be active before the service answers.`
            : `the service may start without its address, and lose it before it has stopped.`),
        remedy: fixCommand(`pcs constraint order ${first} then ${then}`),
        advice: `Or declare an OrderConstraint, or "after" on ${then}.`,
      };
    }),

  "no-colocation": (evidence) =>
    evidence.cib.constraints.flatMap((constraint) => {
      const pair = findAddressAndService(evidence, constraint, "order");
      // A cloned service also runs on the node that has the address, so it needs no colocation.
      if (!pair || isCloneOrBundle(evidence.placement.objects.get(pair.service)!)) return [];
      const { address, service } = pair;
      // If the address already has a service of its own, this service may only be a client of it.
      if (evidence.cib.memo(findResourcesWithService, evidence).has(address)) return [];
      // Any other resource with the address, such as a clone or an unknown agent, may be the service that the address
      // is for.
      const hasOnlyAddresses = primitivesIn(evidence.placement, address).every((id) =>
        managedIpAddress(evidence.cib.primitives.get(id)!),
      );
      if (!hasOnlyAddresses || isColocated(evidence, address)) return [];
      return {
        subject: constraint.id,
        text: `${service} starts after ${address}, but may run on a different node: an order constraint does not keep them together, and no other service is colocated with that address.`,
        remedy: fixCommand(`pcs constraint colocation add ${service} with ${address}`),
        advice: `Or declare a ColocationConstraint, or a ResourceGroup of both.`,
      };
    }),

  "no-stop-order": (evidence) =>
    evidence.cib.constraints.flatMap(({ kind, id, isPlain, attributes }) => {
      const { first = "", then = "", symmetrical } = attributes;
      const isStart =
        (attributes["first-action"] ?? "start") === "start" && (attributes["then-action"] ?? "start") === "start";
      if (kind !== "order" || !isPlain || !isStart || !isFalse(symmetrical)) return [];
      const [firstTopLevelId, thenTopLevelId] = [first, then].map((name) => topLevelIdOf(evidence, name));
      const providesAddressOrStorage = resolveResourceIds(evidence.placement, first)
        .flatMap((name) => primitivesIn(evidence.placement, name))
        .some((name) => isAddressOrStorage(evidence, name));
      return providesAddressOrStorage &&
        firstTopLevelId !== undefined &&
        thenTopLevelId !== undefined &&
        areLinkedByConstraint(evidence, "colocation", firstTopLevelId, thenTopLevelId)
        ? {
            subject: id,
            text: `${first} may be stopped while ${then} still uses it: with symmetrical=false, the order applies only to starts.`,
            remedy: fixCommand(`cibadmin --modify --xml-text '<rsc_order id="${id}" symmetrical="true"/>'`),
            advice: `Or remove "symmetrical" from the OrderConstraint.`,
          }
        : [];
    }),
} satisfies Record<string, LintRule>;

/** Whether the lifetime of a constraint has expired. An expired constraint stays in the CIB but has no effect. */
function isExpired({ now }: LintEvidence, { element }: Constraint): boolean {
  return [...descendants(element)].some(
    (descendant) => descendant.name === "rule" && evaluateRule(descendant, { now }) === false,
  );
}

/**
 * Whether the name is, or may be, that of a node. Remote, guest and bundle nodes count even while they are offline and
 * not listed. Any name that starts with a bundle's id and "-" is accepted.
 */
function isPossibleNode(evidence: LintEvidence, name: string): boolean {
  const { nodes, bundles } = evidence.cib.memo(possibleNodes, evidence);
  return (
    nodes.has(name.toLowerCase()) || [...name.matchAll(/-/g)].some(({ index }) => bundles.has(name.slice(0, index)))
  );
}

/**
 * Returns the names of all nodes in lower case, and the ids of all bundles. The name of a bundle node starts with the
 * bundle's id.
 */
function possibleNodes({ cib, placement }: LintEvidence): Record<"nodes" | "bundles", ReadonlySet<string>> {
  const names = [
    ...placement.nodes.map(({ name }) => name),
    ...[...cib.primitives.values()].flatMap(({ id, agent, meta }) => [
      ...(meta["remote-node"] === undefined ? [] : [meta["remote-node"]]),
      ...(agent === "ocf:pacemaker:remote" ? [id] : []),
    ]),
  ];
  const bundles = [...placement.objects.values()].filter(({ kind }) => kind === "bundle");
  return { nodes: new Set(names.map((name) => name.toLowerCase())), bundles: new Set(bundles.map(({ id }) => id)) };
}

const isCloneKind = (kind: string): boolean => kind === "clone" || kind === "master";

function containsAddress({ cib, placement }: LintEvidence, topLevelId: string): boolean {
  return primitivesIn(placement, topLevelId).some((id) => managedIpAddress(cib.primitives.get(id)!));
}

/**
 * Returns the ids of the primitives that run a service, either through a systemd unit or by starting a daemon directly.
 */
const findServiceIds = (cib: Cib): Set<string> => new Set(listUnitManagers(cib, "").map(({ id }) => id));

function runsService({ cib, placement }: LintEvidence, topLevelId: string): boolean {
  return primitivesIn(placement, topLevelId).some((id) => cib.memo(findServiceIds, cib).has(id));
}

/** Returns the top-level resources that run a service, and those that are colocated with them. */
function findResourcesWithService(evidence: LintEvidence): Set<string> {
  return new Set(
    colocatedSets(evidence)
      .filter((topLevelIds) => topLevelIds.some((topLevelId) => runsService(evidence, topLevelId)))
      .flat(),
  );
}

/** Whether the primitive provides an IP address or storage that other resources use while they run. */
function isAddressOrStorage({ cib }: LintEvidence, id: string): boolean {
  const primitive = cib.primitives.get(id);
  return (
    primitive !== undefined &&
    (managedIpAddress(primitive) !== undefined || /:(Filesystem|LVM(-activate)?|ZFS)$/.test(primitive.agent))
  );
}

/**
 * Returns the two top-level resources of a mandatory constraint of the wanted kind, if one has an address but no
 * service and the other runs a service. Returns undefined for any other constraint, and for constraints with resource
 * sets or rules.
 */
function findAddressAndService(
  evidence: LintEvidence,
  { kind, isPlain, attributes }: Constraint,
  wantedKind: "colocation" | "order",
): { address: string; service: string } | undefined {
  if (kind !== wantedKind || !isPlain) return undefined;
  const { score, kind: orderKind } = attributes;
  const isMandatory =
    kind === "colocation"
      ? parseScore(score ?? "INFINITY") >= infinityScore
      : (orderKind === undefined || /^mandatory$/i.test(orderKind)) &&
        (attributes["first-action"] ?? "start") === "start" &&
        (attributes["then-action"] ?? "start") === "start";
  const ends = kind === "colocation" ? [attributes.rsc, attributes["with-rsc"]] : [attributes.first, attributes.then];
  const [left, right] = ends.map((id) => topLevelIdOf(evidence, id ?? ""));
  if (!isMandatory || left === undefined || right === undefined || left === right) return undefined;
  const isAddress = (topLevelId: string): boolean =>
    containsAddress(evidence, topLevelId) && !runsService(evidence, topLevelId);
  if (isAddress(left) && runsService(evidence, right)) return { address: left, service: right };
  // For an order, the address must come first: a service that starts before an address does not need it.
  return kind === "colocation" && isAddress(right) && runsService(evidence, left)
    ? { address: right, service: left }
    : undefined;
}
