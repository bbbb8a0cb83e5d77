/** The machines and the steps of the soak on virtual machines. */

export const clusterNodes: readonly string[] = ["node-01", "node-02"];

export const stepNames = [
  ...(["boot", "form", "power", "return", "cut"] as const),
  ...(["replace", "unspool", "disable", "enable"] as const),
] as const;
export type StepName = (typeof stepNames)[number];

/** The steps after this one run only if they are asked for. */
export const defaultLastStep: StepName = "cut";

function indexOf(option: string, word: string): number {
  const index = stepNames.findIndex((name) => name === word);
  if (index < 0) throw new Error(`${option} takes one of the steps ${stepNames.join(", ")}, not "${word}".`);
  return index;
}

/** Returns the steps from `from` to `to`, including both. Without `to`, a start after the default end runs the rest. */
export function selectSteps(from = "boot", to?: string): StepName[] {
  const first = indexOf("--from", from);
  const usualLast = first > stepNames.indexOf(defaultLastStep) ? stepNames.at(-1)! : defaultLastStep;
  const steps = stepNames.slice(first, indexOf("--to", to ?? usualLast) + 1);
  if (steps.length === 0) throw new Error(`The step "${String(to)}" comes before "${from}".`);
  return steps;
}

export const otherNode = (node: string): string => clusterNodes.find((name) => name !== node)!;
