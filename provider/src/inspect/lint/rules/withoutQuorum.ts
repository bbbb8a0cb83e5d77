/** The lint rule for a stack with `waitForQuorum: false`, whose gate stands in for quorum and fencing. */
import { gateDefaultsPrefix, hasGateMarks } from "../../../pacemaker/marks/gate";
import { isDisabled } from "../../../pacemaker/marks/staged";
import type { Cib, Clone, Primitive } from "../../../pacemaker/model/cib";
import { gateConstraintIds, gatesOf } from "../../../pacemaker/model/gate";
import { findGateObstacles, type GateObstacle } from "../../../pacemaker/model/gateObstacles";
import { packageAgent, keepsGateAtLevel } from "../../../pacemaker/model/healthCheck";
import { createMemo } from "../../../pacemaker/model/lookup";
import { isFalse } from "../../../pacemaker/model/placement";
import { descendants } from "../../../pacemaker/model/xml";
import { findMonitor } from "../../../pacemaker/plan/monitors";
import type { LintProblem, LintRule } from "../evidence";
import { fixCommand } from "../../../common/finding";

export const gateRules = {
  "unsafe-gate": ({ cib }) => {
    const gates = gatesIn(cib);
    return [
      ...markedIds(cib)
        .filter((id) => !cib.primitives.has(id))
        .map((id) => incomplete("cluster", `the gate ${id} is missing, and its marks are still there`)),
      ...gates.flatMap((gate) => findMissingParts(cib, gate)),
      ...(gates.length > 0 ? findGateObstacles(withGates(cib, gates)).map((one) => obstacleProblem(cib, one)) : []),
    ];
  },
} satisfies Record<string, LintRule>;

/** Whether quorum and fencing are off on purpose. The rules about them do not apply then. */
export const hasGate = (cib: Cib): boolean => gatesIn(cib).length > 0;

const markedIds = (cib: Cib): string[] =>
  [...cib.ids]
    .filter(([id, element]) => element === "meta_attributes" && id.startsWith(gateDefaultsPrefix))
    .map(([id]) => id.slice(gateDefaultsPrefix.length));

/** In a preview, a gate may have a stand-in agent, and is then known only by its marks. */
function gatesIn(cib: Cib): Primitive[] {
  return cib.memo(findGates, cib);
}

function findGates(cib: Cib): Primitive[] {
  return [...new Set([...gatesOf(cib), ...markedIds(cib).flatMap((id) => cib.primitives.get(id) ?? [])])];
}

/** Returns the CIB in which each gate has its real agent. */
function withGates(cib: Cib, gates: readonly Primitive[]): Cib {
  const restored = gates.map((gate) => [gate.id, { ...gate, agent: packageAgent(gate.id) }] as const);
  return { ...cib, primitives: new Map([...cib.primitives, ...restored]), memo: createMemo() };
}

const refreshAdvice = `Run "pulumi up --refresh".`;

const incomplete = (subject: string, reason: string): LintProblem => ({
  subject,
  text: `Both sides of a split may take the address: ${reason}.`,
  advice: refreshAdvice,
});

function findMissingParts(cib: Cib, gate: Primitive): LintProblem[] {
  const { id, options } = gate;
  const { service = "", check = "" } = options;
  const constraints = Object.values(gateConstraintIds(service)).filter((one) => !cib.ids.has(one));
  const unmarked: LintProblem = {
    subject: id,
    text: "The last node may not take mail: a mark that turns quorum or fencing off for this gate is missing.",
    advice: refreshAdvice,
  };
  return [
    ...(hasGateMarks(cib, id) ? [] : [unmarked]),
    ...(constraints.length > 0 ? [incomplete(id, `the cluster lacks the constraint ${constraints.join(", ")}`)] : []),
    ...[gate, ...withClone(cib, check)].filter(isDisabled).map(({ id: subject }) => ({
      subject,
      text: `Both sides of a split may take the address: ${subject} is disabled.`,
      remedy: fixCommand(`pcs resource enable ${subject}`),
    })),
    ...(keepsGate(cib.primitives.get(check)) ? [] : [incomplete(id, `no monitor of ${check} keeps the gate`)]),
  ];
}

function withClone(cib: Cib, id: string): (Primitive | Clone)[] {
  const primitive = cib.primitives.get(id);
  return [primitive, cib.clones.get(primitive?.parent?.id ?? "")].filter((one) => one !== undefined);
}

function keepsGate(check: Primitive | undefined): boolean {
  const monitor = check && findMonitor(check);
  if (!monitor || isFalse(monitor.attributes.enabled)) return false;
  return (monitor.nested ?? [])
    .flatMap((set) => [...descendants(set)])
    .some(({ attributes: { name, value } }) => name === "OCF_CHECK_LEVEL" && keepsGateAtLevel(Number(value)));
}

function obstacleProblem(cib: Cib, { kind, id, reason }: GateObstacle): LintProblem {
  const isSetting = ["property", "default", "meta"].includes(kind);
  return {
    subject: cib.primitives.has(id) || cib.ids.get(id) === "bundle" ? id : "cluster",
    text: `A stack has "waitForQuorum: false", but ${reason}.`,
    advice: isSetting
      ? "Remove that setting, also from the program."
      : `Remove ${kind === "watchdog" ? "the watchdog" : id} from this cluster, or remove that input and declare fencing.`,
  };
}
