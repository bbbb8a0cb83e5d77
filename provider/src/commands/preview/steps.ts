/** What `pulumi preview --json` says Pulumi is going to do, as far as it concerns resources of this package. */
import { z } from "zod";
import { changedIn, isHiding, withChanged } from "../../preview/secrets";
import type { Operation } from "../../preview/dryRun";
import { withMonitorsInOperations } from "../../lifecycle/storedMonitors";
import { resourceTypes } from "../../resources/registry";

const properties = z.record(z.string(), z.unknown()).default({});

/** What Pulumi's previews and its exported state say of a resource. */
export const resourceState = z.object({
  urn: z.string(),
  type: z.string(),
  inputs: properties,
  outputs: properties,
  dependencies: z.array(z.string()).optional(),
  propertyDependencies: z
    .record(z.string(), z.array(z.string()).nullable())
    .optional(),
  retainOnDelete: z.boolean().optional(),
  /** It has been replaced, and is still to be deleted. */
  delete: z.boolean().optional(),
});

export type ResourceState = z.output<typeof resourceState>;

const preview = z.object({
  steps: z
    .array(
      z.object({
        op: z.string(),
        urn: z.string(),
        oldState: resourceState.optional(),
        newState: resourceState.optional(),
      }),
    )
    .default([]),
  changeSummary: z.record(z.string(), z.number()).nullish(),
  diagnostics: z
    .array(
      z.object({
        urn: z.string().optional(),
        message: z.string().optional(),
        severity: z.string().optional(),
      }),
    )
    .nullish(),
});

export interface PulumiPreview {
  readonly operations: readonly Operation[];
  /** Errors that ended it, in the words of whoever said them. */
  readonly errors: readonly string[];
  /** Whether it leaves out what stays the same, as it does without --show-sames: the stack's state has it. */
  readonly lacksSames: boolean;
  /** The names of the resources that are updated, or taken over to be updated, of which nobody has said whether a secret changes. */
  readonly hiding: readonly string[];
}

const verbs: Readonly<Record<string, Operation["verb"]>> = {
  create: "create",
  "create-replacement": "create",
  update: "update",
  delete: "delete",
  "delete-replaced": "delete",
  same: "same",
};

/**
 * Reads the preview.
 *
 * @param known the stack's state, for a preview that lacks what stays the same
 * @throws Error when the text is not what `pulumi preview --json` prints, or the state is not that of its stack.
 */
export function readPreview(
  text: string,
  known?: readonly ResourceState[],
): PulumiPreview {
  if (isEventStream(text))
    throw new Error(
      `it is a stream of engine events, which lack the dependencies between resources. Run "pulumi preview --json" without PULUMI_ENABLE_STREAMING_JSON_PREVIEW`,
    );
  const parsed = preview.safeParse(JSON.parse(text));
  if (!parsed.success)
    throw new Error(`it is not what "pulumi preview --json" prints`);
  const { steps: shown, diagnostics, changeSummary } = parsed.data;
  const same = shown.filter(({ op }) => op === "same").length;
  const lacksSames = (changeSummary?.same ?? 0) > same;
  // The stack itself always has a step.
  const stack = stackOf(shown[0]?.urn ?? "");
  const states = (known ?? []).filter(({ urn }) => stackOf(urn) === stack);
  if (lacksSames && known && states.length === 0)
    throw new Error(
      `it lacks the resources that stay the same: run this beside its Pulumi project (--cwd, --stack), or make it by "pulumi preview --json --show-sames"`,
    );
  const steps = [...shown, ...samesIn(states, shown)];
  // A preview as JSON says "replace" for what are two steps; where it has these, they are it.
  const isApart = new Set(
    steps.flatMap(({ op, urn }) => (op === "create-replacement" ? [urn] : [])),
  );
  const ours = steps.flatMap(({ op, urn, oldState, newState }) => {
    const kind = kindOf((newState ?? oldState)?.type ?? "");
    if (kind === undefined) return [];
    const ops =
      op !== "replace"
        ? [op]
        : isApart.has(urn)
          ? []
          : ["delete-replaced", "create-replacement"];
    return ops.flatMap((one) => {
      const verb = verbs[one];
      // Pulumi forgets it, and the cluster keeps it.
      const isKept = verb === "delete" && oldState?.retainOnDelete === true;
      return verb === undefined || isKept
        ? []
        : [
            {
              op: one,
              urn,
              verb,
              kind,
              oldState: forHandlers(oldState),
              newState: forHandlers(newState),
            },
          ];
    });
  });
  const dependents = new Map<string, string[]>();
  for (const { urn, verb, oldState } of ours)
    if (verb === "delete")
      for (const dependency of dependenciesOf(oldState))
        dependents.set(dependency, [
          ...(dependents.get(dependency) ?? []),
          urn,
        ]);
  const told = new Map<string | undefined, ReturnType<typeof changedIn>>();
  for (const { urn, message = "" } of diagnostics ?? [])
    told.set(urn, changedIn(message) ?? told.get(urn));
  const inputsOf = ({
    urn,
    verb,
    oldState,
    newState,
  }: (typeof ours)[number]) =>
    verb === "update"
      ? withChanged(
          newState?.inputs ?? {},
          oldState?.inputs ?? {},
          told.get(urn),
        )
      : ((verb === "delete" ? withOutputs(oldState) : newState?.inputs) ?? {});
  const read = ours.map((step) => ({ ...step, inputs: inputsOf(step) }));
  return {
    hiding: read
      .filter(
        ({ urn, verb, inputs }) =>
          (verb === "update"
            ? !told.get(urn)
            : verb === "create" && inputs.adopt === "update") &&
          isHiding(inputs),
      )
      .map(({ urn }) => urn.split("::").at(-1)!),
    operations: read.map(
      ({ op, urn, verb, kind, inputs, oldState, newState }) => ({
        ...{ urn, verb, type: resourceTypes.get(kind)!, inputs },
        name: urn.split("::").at(-1)!,
        ...(oldState && verb !== "delete" && op !== "create-replacement"
          ? { previous: withOutputs(oldState)! }
          : {}),
        isReplacement: op === "create-replacement" || op === "delete-replaced",
        after:
          verb === "delete"
            ? (dependents.get(urn) ?? [])
            : dependenciesOf(newState),
      }),
    ),
    errors: (diagnostics ?? []).flatMap(({ severity, message }) =>
      severity === "error" && message !== undefined ? [message.trim()] : [],
    ),
    lacksSames: lacksSames && !known,
  };
}

const engineEvent = z.object({ sequence: z.number(), timestamp: z.number() });

/** Whether the first line is an engine event. */
function isEventStream(text: string): boolean {
  try {
    return engineEvent.safeParse(JSON.parse(text.split("\n", 1)[0]!)).success;
  } catch {
    return false;
  }
}

type Step = z.output<typeof preview>["steps"][number];

/** What has no step stays as it is. */
function samesIn(
  states: readonly ResourceState[],
  steps: readonly Step[],
): Step[] {
  // These two do not say what becomes of the resource: another step does, or it stays the same.
  const planned = new Set(
    steps.flatMap(({ op, urn, oldState }) =>
      op === "refresh" || op === "delete-replaced"
        ? []
        : // By an alias, it had another one.
          [urn, oldState?.urn ?? urn],
    ),
  );
  return states
    .filter((one) => one.delete !== true && !planned.has(one.urn))
    .map((one) => ({ op: "same", urn: one.urn, oldState: one, newState: one }));
}

/** The stack and the project of a resource. */
function stackOf(urn: string): string {
  return urn.split("::").slice(0, 2).join("::");
}

/** What a program in TypeScript calls a kind of resource, and what the plugin does for one in another language. */
const types = /^(?:pulumi-nodejs:dynamic\/pacemaker|pacemaker:index):(\w+)$/;

/** The kind of a resource, by its type. Undefined where it is none of the cluster's: a component is nothing there. */
export function kindOf(type: string): string | undefined {
  const [, name] = types.exec(type) ?? [];
  if (name === undefined || name === "SmtpStack") return undefined;
  return `${name.charAt(0).toLowerCase()}${name.slice(1)}`;
}

/** Converts what the plugin has stored to the form that the handlers take. */
function forHandlers(
  found: ResourceState | undefined,
): ResourceState | undefined {
  return (
    found && {
      ...found,
      inputs: withMonitorsInOperations(found.inputs),
      outputs: withMonitorsInOperations(found.outputs),
    }
  );
}

function withOutputs(
  found: ResourceState | undefined,
): Record<string, unknown> | undefined {
  return found && { ...found.inputs, ...found.outputs };
}

function dependenciesOf(found: ResourceState | undefined): string[] {
  return [
    ...new Set([
      ...(found?.dependencies ?? []),
      ...Object.values(found?.propertyDependencies ?? {}).flatMap(
        (urns) => urns ?? [],
      ),
    ]),
  ];
}
