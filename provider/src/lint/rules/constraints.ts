/** Constraints: what an operator has left behind, and what is only half said. */
import { heldAddress } from "../../model/addresses";
import { isFencing } from "../../model/cib";
import { temporary, type Constraint } from "../../model/constraints";
import { isClone, metaOf } from "../../model/inherited";
import { managersIn } from "../../model/managers";
import { isFalse, isTrue, primitivesIn, resolve } from "../../model/placement";
import { holds } from "../../model/rule";
import { infinity, parseScore } from "../../model/score";
import { descendants } from "../../model/xml";
import {
  perEvidence,
  type Evidence,
  type Remark,
  type Rule,
} from "../evidence";
import {
  isBefore,
  areLinked,
  attractedTogether,
  isColocated,
  unitOf,
} from "../links";

export const constraintRules = {
  "leftover-move": (evidence) =>
    evidence.cib.constraints.flatMap((one) => {
      const { by, end } = temporary(one) ?? {};
      if (end === undefined || isOver(evidence, one)) return [];
      const { id, attributes } = one;
      const { rsc = "", node = "a node", score } = attributes;
      if (by === "provider")
        return {
          object: rsc,
          why: `It is held in place by the constraint ${id}, which a failed "pulumi up" or "pulumi destroy" has left. The next run removes it.`,
          command: end,
        };
      // pcs 0.12 clears no fencing device.
      const command = isFencing(evidence.cib.primitives.get(rsc))
        ? `pcs constraint delete ${id}`
        : end;
      const isBan = parseScore(score) < 0 || /^cli-(ban|standby)-/.test(id);
      return {
        object: rsc,
        why: isBan
          ? `It cannot run on ${node} any more, whatever happens: a move or a ban by hand has left the constraint ${id}.`
          : `It goes back to ${node} whenever it can: a move by hand has left the constraint ${id}.`,
        command,
      };
    }),

  // Of a resource that is gone, Pacemaker's own schema allows no constraint.
  "dangling-constraint": (evidence) =>
    evidence.cib.constraints.flatMap(({ id, attributes }) => {
      const { node, rsc = "its resources" } = attributes;
      return node === undefined || isNode(evidence, node)
        ? []
        : {
            object: id,
            why: `It does nothing: it says on which node ${rsc} may run, and there is no node ${node}.`,
            command: `pcs constraint delete ${id}`,
          };
    }),

  "no-interleave": ({ cib, placement, now }) =>
    cib.constraints.flatMap(({ kind, isPlain, attributes }) => {
      const { first = "", then = "", kind: how } = attributes;
      const [one, other] = [first, then].map((id) => placement.objects.get(id));
      if (
        kind !== "order" ||
        !isPlain ||
        /^(serialize|optional)$/i.test(how ?? "")
      )
        return [];
      if (!one || !other || !isInstances(one.kind) || !isInstances(other.kind))
        return [];
      return isTrue(metaOf(placement, then, "interleave", now)?.value)
        ? []
        : {
            object: then,
            why:
              `When ${first} stops on one node, ${then} stops on every node, because it waits for all instances of ${first}: its ` +
              `interleave is not true.`,
            command: `pcs resource meta ${then} interleave=true`,
          };
    }),

  "no-order": (evidence) =>
    evidence.cib.constraints.flatMap((constraint) => {
      const pair = pairOf(evidence, constraint, "colocation");
      if (!pair || areLinked(evidence, "order", pair.address, pair.service))
        return [];
      const { address, service } = pair;
      if (
        isBefore(evidence, address, service) ||
        isBefore(evidence, service, address)
      )
        return [];
      const isCloned = isClone(evidence.placement.objects.get(service)!);
      const [first, then] = isCloned ? [service, address] : [address, service];
      return {
        object: constraint.id,
        why:
          `${address} and ${service} are on one node, but start and stop there in any order: ` +
          (isCloned
            ? `the address may be there before the service answers.`
            : `the service may start without its address, and lose it before it has stopped.`),
        command: `pcs constraint order ${first} then ${then}`,
        otherwise: `Or declare an OrderConstraint, or "after" of ${then}.`,
      };
    }),

  "no-colocation": (evidence) =>
    evidence.cib.constraints.flatMap((constraint) => {
      const pair = pairOf(evidence, constraint, "order");
      // A clone runs where its address is as well; and an address that has a service may be what another one connects to.
      if (!pair || isClone(evidence.placement.objects.get(pair.service)!))
        return [];
      const { address, service } = pair;
      if (evidence.cib.memo(unitsWithService, evidence).has(address)) return [];
      // Whatever else is with the address may be what is reached there: a clone, or an agent that is not known here.
      const isAlone = primitivesIn(evidence.placement, address).every((id) =>
        heldAddress(evidence.cib.primitives.get(id)!),
      );
      if (!isAlone || isColocated(evidence, address)) return [];
      return {
        object: constraint.id,
        why: `${service} starts after ${address}, but on any node: an order does not keep them together, and no other service is with that address.`,
        command: `pcs constraint colocation add ${service} with ${address}`,
        otherwise: `Or declare a ColocationConstraint, or a ResourceGroup of both.`,
      };
    }),

  "no-stop-order": (evidence) =>
    evidence.cib.constraints.flatMap(
      ({ kind, id, isPlain, attributes }): Remark[] => {
        const { first = "", then = "", symmetrical } = attributes;
        const isStart =
          (attributes["first-action"] ?? "start") === "start" &&
          (attributes["then-action"] ?? "start") === "start";
        if (kind !== "order" || !isPlain || !isStart || !isFalse(symmetrical))
          return [];
        const [one, other] = [first, then].map((name) =>
          unitOf(evidence, name),
        );
        const isNeeded = resolve(evidence.placement, first)
          .flatMap((name) => primitivesIn(evidence.placement, name))
          .some((name) => isGround(evidence, name));
        return isNeeded &&
          one !== undefined &&
          other !== undefined &&
          areLinked(evidence, "colocation", one, other)
          ? [
              {
                object: id,
                why: `${first} may be taken away while ${then} still uses it: with symmetrical=false, the order holds for starts only.`,
                command: `cibadmin --modify --xml-text '<rsc_order id="${id}" symmetrical="true"/>'`,
                otherwise: `Or take "symmetrical" out of the OrderConstraint.`,
              },
            ]
          : [];
      },
    ),
} satisfies Record<string, Rule>;

/** Whether its time is over: what was made with a lifetime stays, and does nothing then. */
function isOver({ now }: Evidence, { element }: Constraint): boolean {
  return [...descendants(element)].some(
    (one) => one.name === "rule" && holds(one, { now }) === false,
  );
}

/** Whether there is such a node, or may be: remote ones and those of containers are known to Pacemaker alone while they are off. */
function isNode(evidence: Evidence, name: string): boolean {
  const { nodes, bundles } = evidence.cib.memo(possibleNodes, evidence);
  return (
    nodes.has(name.toLowerCase()) ||
    [...name.matchAll(/-/g)].some(({ index }) =>
      bundles.has(name.slice(0, index)),
    )
  );
}

/** The names of all nodes in lower case, and the ids of the bundles, with which the names of their nodes begin. */
function possibleNodes({
  cib,
  placement,
}: Evidence): Record<"nodes" | "bundles", ReadonlySet<string>> {
  const names = [
    ...placement.nodes.map(({ name }) => name),
    ...[...cib.primitives.values()].flatMap(({ id, agent, meta }) => [
      ...(meta["remote-node"] === undefined ? [] : [meta["remote-node"]]),
      ...(agent === "ocf:pacemaker:remote" ? [id] : []),
    ]),
  ];
  const bundles = [...placement.objects.values()].filter(
    ({ kind }) => kind === "bundle",
  );
  return {
    nodes: new Set(names.map((name) => name.toLowerCase())),
    bundles: new Set(bundles.map(({ id }) => id)),
  };
}

const isInstances = (kind: string): boolean =>
  kind === "clone" || kind === "master";

function holdsAddress({ cib, placement }: Evidence, unit: string): boolean {
  return primitivesIn(placement, unit).some((id) =>
    heldAddress(cib.primitives.get(id)!),
  );
}

/** The resources that run a service: a unit of the nodes, or a daemon by itself. */
const running = perEvidence(
  ({ cib }) => new Set(managersIn(cib, "").map(({ id }) => id)),
);

function runsService(evidence: Evidence, unit: string): boolean {
  return primitivesIn(evidence.placement, unit).some((id) =>
    running(evidence).has(id),
  );
}

/** The resources that run a service, and those that colocations keep on one node with them. */
function unitsWithService(evidence: Evidence): Set<string> {
  return new Set(
    attractedTogether(evidence)
      .filter((units) => units.some((unit) => runsService(evidence, unit)))
      .flat(),
  );
}

/** What others work on: an address, a file system. */
function isGround({ cib }: Evidence, id: string): boolean {
  const found = cib.primitives.get(id);
  return (
    found !== undefined &&
    (heldAddress(found) !== undefined ||
      /:(Filesystem|LVM(-activate)?|ZFS)$/.test(found.agent))
  );
}

/** The two ends of a plain constraint that asks for them, where one is nothing but an address and the other one a service. */
function pairOf(
  evidence: Evidence,
  { kind, isPlain, attributes }: Constraint,
  wanted: "colocation" | "order",
): { address: string; service: string } | undefined {
  if (kind !== wanted || !isPlain) return undefined;
  const { score, kind: how } = attributes;
  const isBinding =
    kind === "colocation"
      ? parseScore(score ?? "INFINITY") >= infinity
      : (how === undefined || /^mandatory$/i.test(how)) &&
        (attributes["first-action"] ?? "start") === "start" &&
        (attributes["then-action"] ?? "start") === "start";
  const ends =
    kind === "colocation"
      ? [attributes.rsc, attributes["with-rsc"]]
      : [attributes.first, attributes.then];
  const [one, other] = ends.map((id) => unitOf(evidence, id ?? ""));
  if (!isBinding || one === undefined || other === undefined || one === other)
    return undefined;
  const isAddress = (unit: string): boolean =>
    holdsAddress(evidence, unit) && !runsService(evidence, unit);
  if (isAddress(one) && runsService(evidence, other))
    return { address: one, service: other };
  // What starts before an address does not need it.
  return kind === "colocation" && isAddress(other) && runsService(evidence, one)
    ? { address: other, service: one }
    : undefined;
}
