/** Converts the output of `pulumi preview --json` into the operations on this package's resources. */
import { z } from "zod";
import { decodeFileChanges, type FileChanges } from "../../engine/preview/fileChanges";
import type { Operation } from "../../engine/preview/operation";
import {
  parseChangedInputs,
  hasSecretInputs,
  markChangedSecrets,
  secretPlaceholder,
} from "../../engine/preview/secrets";
import { withMonitorsInOperations } from "../../engine/lifecycle/storedMonitors";
import { resourceTypes } from "../../registry";
import { typeNameFromToken } from "../typeTokens";
import type { ResourceType } from "../../engine/lifecycle/resourceType";

const propertiesSchema = z.record(z.string(), z.unknown()).default({});

/** The schema of a resource's state in Pulumi's JSON preview and in an exported stack. */
export const resourceStateSchema = z.object({
  urn: z.string(),
  type: z.string(),
  inputs: propertiesSchema,
  outputs: propertiesSchema,
  dependencies: z.array(z.string()).optional(),
  propertyDependencies: z.record(z.string(), z.array(z.string()).nullable()).optional(),
  retainOnDelete: z.boolean().optional(),
  /** Whether the resource has been replaced and is waiting to be deleted. */
  delete: z.boolean().optional(),
});

export type ResourceState = z.output<typeof resourceStateSchema>;

const previewSchema = z.object({
  steps: z
    .array(
      z.object({
        op: z.string(),
        urn: z.string(),
        oldState: resourceStateSchema.optional(),
        newState: resourceStateSchema.optional(),
      }),
    )
    .default([]),
  changeSummary: z.record(z.string(), z.number()).nullish(),
  diagnostics: z
    .array(z.object({ urn: z.string().optional(), message: z.string().optional(), severity: z.string().optional() }))
    .nullish(),
});

export interface PulumiPreview {
  readonly operations: readonly Operation[];
  /** The error diagnostics of the preview, as Pulumi printed them. */
  readonly errors: readonly string[];
  /**
   * Whether the preview omits unchanged resources, as it does without --show-sames. They must then be read from the
   * stack's state.
   */
  readonly lacksSames: boolean;
  /**
   * The names of the resources that are updated, or adopted with an update, and whose hidden secrets may or may not
   * have changed.
   */
  readonly hiding: readonly string[];
}

const verbByStepOp: Readonly<Record<string, Operation["verb"]>> = {
  create: "create",
  "create-replacement": "create",
  update: "update",
  delete: "delete",
  "delete-replaced": "delete",
  same: "same",
};

/**
 * Parses the output of `pulumi preview --json`.
 *
 * @param stackStates the resources in the stack's state, which supply the unchanged resources if the preview omits them
 * @throws Error if the text is not such a preview, or if the state belongs to another stack.
 */
export function parsePulumiPreview(text: string, stackStates?: readonly ResourceState[]): PulumiPreview {
  if (isEventStream(text))
    throw new Error(
      `it is a stream of engine events, which lack the dependencies between resources. Run "pulumi preview --json" without PULUMI_ENABLE_STREAMING_JSON_PREVIEW`,
    );
  const parsed = previewSchema.safeParse(JSON.parse(text));
  if (!parsed.success) throw new Error(`it is not in the format of "pulumi preview --json"`);
  const { steps: listedSteps, diagnostics, changeSummary } = parsed.data;
  const sameCount = listedSteps.filter(({ op }) => op === "same").length;
  const lacksSames = (changeSummary?.same ?? 0) > sameCount;
  // The stack itself always has a step.
  const stack = stackOf(listedSteps[0]?.urn ?? "");
  const states = (stackStates ?? []).filter(({ urn }) => stackOf(urn) === stack);
  if (lacksSames && stackStates && states.length === 0)
    throw new Error(
      `it does not list the unchanged resources: run this command in the plan's Pulumi project (--cwd, --stack), or create the plan with "pulumi preview --json --show-sames"`,
    );
  const steps = [...listedSteps, ...inferSameSteps(states, listedSteps)];
  // A single "replace" step stands for a delete and a create. If the preview also lists those steps separately, use
  // them instead.
  const splitReplacements = new Set(steps.flatMap(({ op, urn }) => (op === "create-replacement" ? [urn] : [])));
  const ownSteps = steps.flatMap(({ op, urn, oldState, newState }) => {
    const kind = typeNameFromToken((newState ?? oldState)?.type ?? "");
    if (kind === undefined) return [];
    const ops = op !== "replace" ? [op] : splitReplacements.has(urn) ? [] : ["delete-replaced", "create-replacement"];
    return ops.flatMap((stepOp) => {
      const verb = verbByStepOp[stepOp];
      // With `retainOnDelete`, Pulumi only drops the resource from its state, and the cluster is not changed.
      const isRetained = verb === "delete" && oldState?.retainOnDelete === true;
      return verb === undefined || isRetained
        ? []
        : [{ op: stepOp, urn, verb, kind, oldState: toHandlerState(oldState), newState: toHandlerState(newState) }];
    });
  });
  const dependents = new Map<string, string[]>();
  for (const { urn, verb, oldState } of ownSteps)
    if (verb === "delete")
      for (const dependency of dependenciesOf(oldState))
        dependents.set(dependency, [...(dependents.get(dependency) ?? []), urn]);
  const changedSecrets = new Map<string | undefined, ReturnType<typeof parseChangedInputs>>();
  const fileChanges = new Map<string | undefined, FileChanges | undefined>();
  for (const { urn, message = "" } of diagnostics ?? []) {
    changedSecrets.set(urn, parseChangedInputs(message) ?? changedSecrets.get(urn));
    fileChanges.set(urn, decodeFileChanges(message) ?? fileChanges.get(urn));
  }
  const inputsOf = ({ urn, verb, oldState, newState }: (typeof ownSteps)[number]) =>
    verb === "update"
      ? markChangedSecrets(newState?.inputs ?? {}, oldState?.inputs ?? {}, changedSecrets.get(urn))
      : ((verb === "delete" ? withOutputs(oldState) : newState?.inputs) ?? {});
  const stepsWithInputs = ownSteps.map((step) => ({ ...step, inputs: inputsOf(step) }));
  return {
    hiding: stepsWithInputs
      .filter(
        ({ urn, verb, inputs }) =>
          (verb === "update" ? !changedSecrets.get(urn) : verb === "create" && inputs.adopt === "update") &&
          !fileChanges.get(urn) &&
          hasSecretInputs(inputs),
      )
      .map(({ urn }) => urn.split("::").at(-1)!),
    operations: stepsWithInputs.map(({ op, urn, verb, kind, inputs, oldState, newState }) => ({
      urn,
      verb,
      type: resourceTypes.get(kind) ?? unknownResourceType(kind, urn),
      inputs,
      name: urn.split("::").at(-1)!,
      ...(oldState && verb !== "delete" && op !== "create-replacement" ? { previous: withOutputs(oldState)! } : {}),
      ...(verb !== "delete" && fileChanges.get(urn) && { fileChanges: fileChanges.get(urn) }),
      isReplacement: op === "create-replacement" || op === "delete-replaced",
      after: verb === "delete" ? (dependents.get(urn) ?? []) : dependenciesOf(newState),
    })),
    errors: (diagnostics ?? []).flatMap(({ severity, message }) =>
      severity === "error" && message !== undefined ? [message.trim()] : [],
    ),
    lacksSames: lacksSames && !stackStates,
  };
}

const engineEventSchema = z.object({ sequence: z.number(), timestamp: z.number() });

/** Whether the first line is an engine event. */
function isEventStream(text: string): boolean {
  try {
    return engineEventSchema.safeParse(JSON.parse(text.split("\n", 1)[0]!)).success;
  } catch {
    return false;
  }
}

type Step = z.output<typeof previewSchema>["steps"][number];

/** Returns a "same" step for each resource in the state that has no step in the preview. */
function inferSameSteps(states: readonly ResourceState[], steps: readonly Step[]): Step[] {
  // "refresh" and "delete-replaced" do not determine the outcome for a resource. It either has another step or is
  // unchanged.
  const planned = new Set(
    steps.flatMap(({ op, urn, oldState }) =>
      op === "refresh" || op === "delete-replaced"
        ? []
        : // With an alias, the resource had a different URN in the state.
          [urn, oldState?.urn ?? urn],
    ),
  );
  return states
    .filter((state) => state.delete !== true && !planned.has(state.urn))
    .map((state) => ({ op: "same", urn: state.urn, oldState: state, newState: state }));
}

/** Returns the prefix of a URN that names the stack and the project. */
function stackOf(urn: string): string {
  return urn.split("::").slice(0, 2).join("::");
}

/**
 * Matches this package's type tokens: those of the TypeScript dynamic providers, and those of the plugin for other
 * languages.
 */
/** Converts what the plugin has stored to the form that the handlers take. */
function toHandlerState(state: ResourceState | undefined): ResourceState | undefined {
  return (
    state && {
      ...state,
      inputs: withMonitorsInOperations(state.inputs),
      outputs: withMonitorsInOperations(state.outputs),
    }
  );
}

/**
 * Returns a resource's inputs merged with its outputs, as the handlers receive its state. An output that
 * is hidden as a whole yields to its input, in which only the secrets are hidden.
 */
function withOutputs(state: ResourceState | undefined): Record<string, unknown> | undefined {
  if (!state) return undefined;
  const shown = Object.entries(state.outputs).filter(([, value]) => value !== secretPlaceholder);
  return { ...state.outputs, ...state.inputs, ...Object.fromEntries(shown) };
}

/** Returns the URNs that a resource depends on, either as a whole or through a property. */
function dependenciesOf(state: ResourceState | undefined): string[] {
  return [
    ...new Set([
      ...(state?.dependencies ?? []),
      ...Object.values(state?.propertyDependencies ?? {}).flatMap((urns) => urns ?? []),
    ]),
  ];
}

/** Stands for a resource type that only a newer version of this package has. The dry run refuses every operation on it. */
function unknownResourceType(name: string, urn: string): ResourceType {
  const refuse = (): never => {
    throw new Error(`${urn}: unknown resource type "${name}"`);
  };
  return {
    name,
    traits: {},
    schema: z.object({}),
    inputNames: [],
    normalize: refuse,
    preflight: refuse,
    previewChange: refuse,
    apply: refuse,
    awaitReady: refuse,
    read: refuse,
    delete: refuse,
    placedResources: refuse,
    blocksStart: refuse,
  };
}
