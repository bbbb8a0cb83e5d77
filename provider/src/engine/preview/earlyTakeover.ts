/** Refuses a program that has `waitForFencing: false` together with something that needs the wait. */
import { PacemakerError } from "../../common/errors";
import type { CheckedResource } from "../lifecycle/checkedResources";
import { describePolicy, describeStorage, isStorage } from "../../pacemaker/model/earlyTakeover";
import { followTies } from "../../pacemaker/model/ties";
import { describeResource } from "../manifest/manifest";
import type { Primitive } from "../../pacemaker/model/cib";

/** @param program the resources that the Pulumi program declares for one cluster */
export function findUnsafeTakeover(program: readonly CheckedResource[]): PacemakerError | undefined {
  for (const { inputs } of program.filter((one) => one.inputs.waitForFencing === false)) {
    const id = String(inputs.resourceId);
    const tied = followTies(id, declaredTies(program));
    const storage = declaredPrimitives(program).find((one) => tied.has(one.id) && isStorage(one));
    const reason = storage ? describeStorage(storage.id) : describePolicy(declaredPolicy(program));
    if (reason !== undefined)
      return new PacemakerError(
        "validation",
        `${id}: it must wait for the fencing, because ${reason}. Remove "waitForFencing: false".`,
      );
  }
  return undefined;
}

function declaredPolicy(program: readonly CheckedResource[]): string | undefined {
  return program
    .map(({ inputs }) => (inputs.properties as Record<string, string> | undefined)?.["no-quorum-policy"])
    .find((policy) => policy !== undefined);
}

export type DeclaredPrimitive = Pick<Primitive, "id" | "agent" | "options">;

export const declaredPrimitives = (program: readonly CheckedResource[]): DeclaredPrimitive[] =>
  program.flatMap(toResource);

/** Returns the sets of ids that the groups, clones and constraints of the program tie together. */
export function declaredTies(program: readonly CheckedResource[]): string[][] {
  const declarations = program
    .filter(({ inputs }) => !String(inputs.score).startsWith("-"))
    .map(({ type, inputs }) => describeResource(type, inputs));
  const named = new Set(declarations.flatMap(({ constrains }) => constrains));
  return declarations.flatMap(({ id, contents, constrains, tags }) =>
    id === undefined ? [] : [[id, ...contents, ...constrains, ...(named.has(id) ? tags : [])]],
  );
}

function toResource({ type, inputs }: CheckedResource): DeclaredPrimitive[] {
  const agent = typeof inputs.unit === "string" ? `systemd:${inputs.unit}` : inputs.agent;
  if (!type.traits.waitsForConstraints || typeof agent !== "string" || !agent.includes(":")) return [];
  const options = Object.entries(inputs.options ?? {}).map(([name, value]) => [name, String(value)] as const);
  return [{ id: String(inputs.resourceId), agent, options: Object.fromEntries(options) }];
}
