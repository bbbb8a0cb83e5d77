/** The contract between a resource type in resources/ and the generic code, which knows no type by name. */
import type { z } from "zod";
import type { ChangeOptions } from "../cluster/transaction/changes";
import type { Connection } from "../common/connection";
import type { PacemakerError } from "../common/errors";
import type { Traits } from "../manifest/traits";
import type { FloatingAddress } from "../model/addresses";
import type { Cib, Primitive } from "../model/cib";
import type { ClusterStatus } from "../model/status";
import type { Operation, OperationResult } from "../preview/dryRun";
import type { ClusterSession } from "../session/clusterSession";
import type { ClusterRef } from "../cluster/nodes/identity";

/** An object in the CIB, a single setting, or the files of a resource. Each can have an owner mark. */
export interface Part {
  /** How messages and other resources refer to it: an id or a claim. */
  readonly name: string;
  /** The name of its owner mark. */
  readonly mark: string;
  /** True for files, of which the CIB does not tell. */
  readonly exists: boolean;
  /** For a setting: whether the CIB has another value than the declared one. */
  readonly differs?: boolean;
}

/** A property bag as Pulumi passes it. */
export type Properties = Record<string, unknown>;

/** The inputs that every resource type has. */
export interface CommonInputs {
  connection: Connection;
  resourceId: string;
  /** Whether to undo a change after which the resource does not become ready. */
  rollback?: boolean;
}

/** The inputs, or the state, of a resource of any type. */
export type Inputs = CommonInputs & ClusterRef & Properties;

export interface Request<Given> {
  readonly session: ClusterSession;
  readonly inputs: Given;
}

export interface ChangeRequest<Given, Previous> extends Request<Given> {
  readonly previous: Previous;
  /** Undefined in a dry run, and if Pulumi's request did not reveal it. */
  readonly urn?: string | undefined;
  /** `apply` passes this to the transaction that creates the object. */
  readonly planMarks?: ChangeOptions["planMarks"];
}

export interface StateRequest<State> {
  readonly session: ClusterSession;
  /** The stored inputs and outputs. */
  readonly state: State;
}

export interface DeleteRequest<State> extends StateRequest<State> {
  /** Undefined if Pulumi's request did not reveal it. */
  readonly urn?: string | undefined;
  /** Whether the delete undoes a create of this run, because of `rollback`. */
  readonly isRollback: boolean;
}

/** The result of `apply`, which is passed on to `awaitReady`. */
export interface Applied<Outputs> {
  /** Whether the object was in the CIB before. For files: whether a node had them as declared. */
  readonly existed: boolean;
  /** Whether the object belongs to another stack, and was only adopted. */
  readonly isForeign?: boolean;
  /** Whether it was created stopped, to be started later by its group or its constraints. It is not awaited then. */
  readonly isStaged?: boolean;
  /** The outputs that are known already. */
  readonly outputs?: Outputs;
  /** The cluster status before the change, to find resources that the change has stopped. */
  readonly statusBefore?: ClusterStatus;
}

/** Thrown by `apply` if it has done a part of the change. The outputs are stored, so that the next run can finish it. */
export class IncompleteChangeError extends Error {
  constructor(
    readonly reason: unknown,
    readonly outputs: Properties,
  ) {
    super();
  }
}

/** The handlers of a resource type. The functions in lifecycle/ call them with the steps that all types share. */
export interface Lifecycle<Given, Outputs> {
  /**
   * Checks the inputs against the cluster without changing anything. It runs in `check`, and only if the inputs changed.
   * `previous` has the stored inputs, or is undefined for a new resource. If its id differs, the resource is replaced.
   *
   * @throws PacemakerError if the cluster does not allow the change.
   */
  readonly preflight: (request: ChangeRequest<Given, Given | undefined>) => Promise<void>;
  /** Reports what the cluster will do after an update or a replacement. It never throws. */
  readonly previewChange: (
    request: ChangeRequest<Given, Given & Outputs> & { isReplacement: boolean },
  ) => Promise<void>;
  /** Creates or updates the object. */
  readonly apply: (request: ChangeRequest<Given, (Given & Outputs) | undefined>) => Promise<Applied<Outputs>>;
  /** Waits until the resource runs, and verifies it. If this throws, the object exists but does not work. */
  readonly awaitReady: (request: Request<Given> & { applied: Applied<Outputs> }) => Promise<Outputs>;
  /** Returns the current state, or undefined if the object is known to be absent. */
  readonly read: (request: StateRequest<Given & Outputs>) => Promise<(Given & Outputs) | undefined>;
  /** Deletes the object. It succeeds if the object is absent. */
  readonly delete: (request: DeleteRequest<Given & Outputs>) => Promise<void>;
  /** Returns the resources whose node is the `activeNode` output. The list is empty if there is no such output. */
  readonly placedResources: (state: Given & Outputs) => readonly string[];

  /** How long `preflight` may take before the preview continues without it. The default is 30. */
  readonly preflightSeconds?: number;
  /**
   * Checks a change and describes it in one step, for a type whose checks need the stored outputs or no running cluster.
   * It takes the place of `preflight`, of `previewChange` and of the dry run in `pulumi preview`, and has its own time
   * limits. It runs in `check` for a new resource, and in `diff` for a changed one. An update skips it, so `apply` must
   * make the same checks.
   *
   * @throws PacemakerError if the change is not possible.
   */
  readonly reviewChange?: (request: ChangeRequest<Given, (Given & Outputs) | undefined>) => Promise<void>;
  /** Checks that the schema cannot make. Unlike `preflight`, it also runs for unchanged and partly unknown inputs. */
  readonly validate?: (request: ValidateRequest) => Promise<PacemakerError | undefined>;
  /** Reports warnings in every preview, even without a change. `mayQueryNodes` allows optional queries. It never throws. */
  readonly previewWarnings?: (request: StateRequest<Given & Outputs> & { mayQueryNodes: boolean }) => Promise<void>;
  /** Whether the state records unfinished work, such as a node that was down. The resource then needs an update. */
  readonly isUnfinished?: (state: Given & Outputs) => boolean;
  /** Whether this run has created a stopped resource that waits for this one. The resource then needs an update. */
  readonly blocksStart?: (request: Request<Given>) => boolean;
  /** Returns outputs that store facts about the program. An update that does not touch the cluster refreshes them too. */
  readonly record?: (request: ChangeRequest<Given, (Given & Outputs) | undefined>) => Outputs;
  /** Whether the outputs of `record` need an update although the inputs are unchanged. */
  readonly isRecordOutdated?: (request: ChangeRequest<Given, Given & Outputs>) => boolean;
}

export interface ValidateRequest {
  /** Undefined while the connection is unknown. */
  readonly session: ClusterSession | undefined;
  readonly deployment: ClusterSession["deployment"];
  readonly inputs: Properties;
  /** The stored inputs. Empty for a new resource. */
  readonly previous: Properties;
}

/** Where the inputs of a resource type name cluster nodes. */
export interface NodeInputs {
  /** Returns the node names, by the name of the input. */
  readonly declared: (inputs: Properties) => Record<string, string[]>;
  /** Returns the node names that the same object has in the CIB. */
  readonly configured: (cib: Cib, inputs: Properties) => string[];
  /** By input: how an error message refers to it, if its name alone would mislead. */
  readonly labels?: Readonly<Record<string, string>>;
}

/** What a type without anything in the CIB answers in place of the code that reads or simulates the CIB. */
export interface OutsideCib {
  /** Returns the outcome of an operation in a dry run, which cannot call the handlers. */
  readonly predict: (request: PredictionRequest) => Omit<OperationResult, "operation">;
  /** Returns the ids of the cluster resources whose agents a create or an update installs, and has probed again. */
  readonly installedAgents?: (inputs: Properties) => readonly string[];
  /** Returns why `pulumi import` is refused, and what to do instead. */
  readonly importRefusal: (className: string) => string;
}

export interface PredictionRequest {
  readonly verb: Operation["verb"];
  /** Whether the operation would at most change the state. */
  readonly isUnchanged: boolean;
  /** The status of the shadow cluster at this point of the dry run. */
  readonly status: ClusterStatus;
  readonly inputs: Properties;
  readonly previous: Properties | undefined;
}

/** Facts about a type that checks, dry runs and imports use. Functions that take `Properties` may see unknown values. */
export interface TypeFacts<Given> {
  /** False if `resourceId` is not an id in the CIB, so that a resource of another type may have the same one. */
  readonly hasCibId?: false;
  /** Set if the type keeps nothing in the CIB. The generic code then needs no running Pacemaker to change it. */
  readonly outsideCib?: OutsideCib;
  /**
   * Whether `connection` is a part of what the resource manages, and not only the way to a cluster. Another resource's
   * connection never takes its place.
   */
  readonly ownsConnection?: boolean;
  /** Whether every update calls `apply`, also if only inputs that control the provider have changed. */
  readonly appliesEveryUpdate?: boolean;
  /** For a type with outputs that extend the inputs of the same name: returns the state with the inputs as declared. */
  readonly declaredInputs?: (state: Properties) => Properties;
  /** The section of the CIB that holds the settings, if the resource has no element of its own. */
  readonly cibSection?: string;
  /** Returns the settings that only one resource may declare, in words: "the property stonith-enabled". */
  readonly claims?: (inputs: Given) => readonly string[];
  /** For a type with claims: returns each of them as the CIB has it. Each setting has an owner of its own. */
  readonly declaredSettings?: (cib: Cib, inputs: Given) => readonly Part[];
  /** Returns why a clone cannot contain this resource, as the end of a sentence that starts with its id. */
  readonly cloneRefusal?: (inputs: Given) => string;
  readonly nodeInputs?: NodeInputs;
  /** For a type whose agent is an input: returns the primitive that it declares. */
  readonly asPrimitive?: (inputs: Given) => Pick<Primitive, "agent" | "options" | "meta">;
  /** Returns the paths of which a node needs at least one, such as the places where a unit file may be. */
  readonly requiredFiles?: (inputs: Properties) => readonly string[];
  /** Returns the paths that the resource writes to the nodes, and that other resources may require. */
  readonly providedFiles?: (inputs: Properties) => readonly string[];
  /** Returns the address that the resource adds to a node, if it is known. It is refused if a machine needs it. */
  readonly networkAddress?: (inputs: Properties) => FloatingAddress | undefined;
  /** Returns the assumption under which the preview of a new resource holds. */
  readonly previewProviso?: (inputs: Properties) => string | undefined;
  /** Whether the CIB has the resource as several objects, none of which has its id. */
  readonly isSpreadOverCib?: (cib: Cib, inputs: Properties) => boolean;
  /** For such a resource: returns the id of the object that has its owner mark. The default is `resourceId`. */
  readonly markedId?: (inputs: Given) => string | undefined;
  /** Whether the object starts and stops nothing, and Pacemaker accepts it before its files exist. */
  readonly isPassive?: boolean;
  /** Inputs that Pulumi's preview hides as a whole if any part of them is secret. */
  readonly secretLists?: readonly string[];
  /**
   * For `pulumi import`: returns the inputs that declare a primitive, or undefined if the type cannot manage its agent.
   * Without a result, the import uses the inputs that `adopt` would write.
   */
  readonly importPrimitive?: (primitive: Primitive) => Properties | undefined;
  /**
   * For `pulumi import`: returns the outputs that the state needs besides the inputs. Settings record the imported
   * values as the originals here, so that a delete leaves them unchanged.
   */
  readonly importedOutputs?: (inputs: Given) => Properties;
}

/** With its default parameters, this is a type whose inputs the caller does not know. */
export interface ResourceType<Given = Inputs, Outputs = Properties>
  extends Lifecycle<Given, Outputs>, TypeFacts<Given> {
  /** The name under which `pulumi-pacemaker/provider` exports the handlers. It is permanent, because states contain it. */
  readonly name: string;
  readonly traits: Traits;
  readonly schema: z.ZodObject;
  readonly inputNames: readonly string[];
  /** Adds defaults, and converts values to their canonical spelling. It leaves unknown values as they are. */
  readonly normalize: (inputs: Properties) => Properties;
}

/** All resource types, by name. */
export type ResourceTypes = ReadonlyMap<string, ResourceType>;

/** Returns a key that no two resources of a program may share: the id, with the type's name if the id is not a CIB id. */
export function objectKey({ name, hasCibId }: Pick<ResourceType, "name" | "hasCibId">, id: unknown): string {
  return hasCibId === false ? `${name} ${String(id)}` : String(id);
}

/** Returns the names by which other objects can refer to a resource: its id and its claims. */
export function referenceNames(type: ResourceType, inputs: Inputs): string[] {
  return [inputs.resourceId, ...(type.claims?.(inputs) ?? [])];
}
