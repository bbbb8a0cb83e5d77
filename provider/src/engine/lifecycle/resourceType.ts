/** The contract between a resource type in resources/ and the generic code, which knows no type by name. */
import type { z } from "zod";
import type { ChangeOptions } from "../../pacemaker/transaction/plan";
import type { PacemakerError } from "../../common/errors";
import type { Properties, Inputs } from "../manifest/inputs";
import type { TypeDescription } from "../manifest/typeFacts";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { ClusterSession, SessionOwner } from "../session/clusterSession";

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

export interface ReadRequest<State> extends StateRequest<State> {
  /** Set if the caller compares only the inputs. The handler may then skip the queries for outputs and warnings. */
  readonly isInputsOnly?: boolean;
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

/** The handlers of a resource type. The functions in handlers/ call them with the steps that all types share. */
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
  readonly read: (request: ReadRequest<Given & Outputs>) => Promise<(Given & Outputs) | undefined>;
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
  /**
   * For a part of a new component: whether its `preflight` is likely to refuse. All parts are then checked before the
   * first one is created. The inputs have not been validated yet.
   */
  readonly mayRefuseComponent?: (request: Request<Given>) => Promise<boolean>;
  /** Checks that the schema cannot make. Unlike `preflight`, it also runs for unchanged and partly unknown inputs. */
  readonly validate?: (request: ValidateRequest) => Promise<PacemakerError | undefined>;
  /**
   * Reports warnings in every preview, even without a change, unless `reviewChange` runs. `mayQueryNodes` allows optional
   * queries. It never throws.
   */
  readonly previewWarnings?: (request: StateRequest<Given & Outputs> & { mayQueryNodes: boolean }) => Promise<void>;
  /** Runs before a resource of any type is created, updated or replaced, to record what `awaitReady` compares with. */
  readonly beforeAnyChange?: (change: UpcomingChange) => Promise<void>;
  /** Whether the state records unfinished work, such as a node that was down. The resource then needs an update. */
  readonly isUnfinished?: (state: Given & Outputs) => boolean;
  /** Whether this run has created a stopped resource that waits for this one. The resource then needs an update. */
  readonly blocksStart?: (request: Request<Given>) => boolean;
  /** Returns outputs that store facts about the program. An update that does not touch the cluster refreshes them too. */
  readonly record?: (request: ChangeRequest<Given, (Given & Outputs) | undefined>) => Outputs;
  /** Whether the outputs of `record` need an update although the inputs are unchanged. */
  readonly isRecordOutdated?: (request: ChangeRequest<Given, Given & Outputs>) => boolean;
}

export interface UpcomingChange {
  readonly session: ClusterSession;
  /** Whether the change fails if the cluster cannot be read. */
  readonly needsCluster: boolean;
  /** The id of the resource, if it is new or its last change has failed. */
  readonly unprovenId: string | undefined;
}

export interface ValidateRequest {
  /** Undefined while the connection is unknown. */
  readonly session: ClusterSession | undefined;
  readonly deployment: SessionOwner;
  readonly inputs: Properties;
  /** The stored inputs. Empty for a new resource. */
  readonly previous: Properties;
}

/** With its default parameters, this is a type whose inputs the caller does not know. */
export interface ResourceType<Given = Inputs, Outputs = Properties>
  extends Lifecycle<Given, Outputs>, TypeDescription<Given> {
  readonly schema: z.ZodObject;
  /** Adds defaults, and converts values to their canonical spelling. It leaves unknown values as they are. */
  readonly normalize: (inputs: Properties) => Properties;
}

/** All resource types, by name. */
export type ResourceTypes = Pick<ReadonlyMap<string, ResourceType>, "get" | "values">;

/** Returns a key that no two resources of a program may share: the id, with the type's name if the id is not a CIB id. */
export function objectKey({ name, hasCibId }: Pick<ResourceType, "name" | "hasCibId">, id: unknown): string {
  return hasCibId === false ? `${name} ${String(id)}` : String(id);
}

/** Returns the names by which other objects can refer to a resource: its id and its claims. */
export function referenceNames(type: ResourceType, inputs: Inputs): string[] {
  return [inputs.resourceId, ...(type.claims?.(inputs) ?? [])];
}

/** The members that the lifecycle of every family of types provides. */
export type FamilyMembers =
  "preflight" | "apply" | "previewChange" | "awaitReady" | "placedResources" | "delete" | "traits";
