/** What a dry run is given, and what it finds out for each operation. */
import type { ResourceType } from "../lifecycle/resourceType";
import type { Properties } from "../manifest/inputs";
import type { Prediction, Verb } from "../manifest/typeFacts";
import type { Sameness } from "../../pacemaker/model/identity";
import type { FileChanges } from "./fileChanges";
import type { ShadowCluster } from "./shadow/cluster";

/** One operation that Pulumi is going to perform on a resource. */
export interface Operation {
  readonly urn: string;
  readonly name: string;
  readonly type: ResourceType;
  /**
   * "same" means that the diff is empty. Such a resource is applied only if it is dirty, or if a stopped resource waits
   * for it.
   */
  readonly verb: Verb;
  /** The declared inputs. For a delete, the stored ones. */
  readonly inputs: Properties;
  /** The stored inputs and outputs. */
  readonly previous?: Properties;
  /** Whether this is the delete or the create of a replacement. The delete runs first. */
  readonly isReplacement: boolean;
  /** The URNs of the operations that must finish first. For a delete, these are other deletes. */
  readonly after: readonly string[];
  /** How the resource's cluster compares to that of the dry run. `locateOperations` sets it, unless it is "same". */
  readonly cluster?: Sameness;
  /** For files: what the provider has found on the nodes during Pulumi's preview. */
  readonly fileChanges?: FileChanges | undefined;
}

/** The result of one operation in a dry run. */
export interface OperationResult extends Prediction {
  readonly operation: Operation;
}

export interface DryRunResult {
  readonly shadow: ShadowCluster;
  readonly results: readonly OperationResult[];
  /** By id of each declared resource that would not run afterwards: the reasons, one sentence per entry. */
  readonly stopped: ReadonlyMap<string, readonly string[]>;
}
