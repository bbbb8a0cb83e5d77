/** What a resource type declares about itself, so that the generic code need not know any type by name. */
import type { FloatingAddress } from "../../pacemaker/model/addresses";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import type { Disruption } from "../../pacemaker/model/disruption";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { Properties, Inputs } from "./inputs";
import type { Traits } from "../../pacemaker/model/traits";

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
  readonly predict: (request: PredictionRequest) => Prediction;
  /** Returns the ids of the cluster resources whose agents a create or an update installs, and has probed again. */
  readonly installedAgents?: (inputs: Properties) => readonly string[];
  /** Returns why `pulumi import` is refused, and what to do instead. */
  readonly importRefusal: (className: string) => string;
}

export type Verb = "create" | "update" | "delete" | "same";

export interface PredictionRequest {
  readonly verb: Verb;
  /** Whether the operation would at most change the state. */
  readonly isUnchanged: boolean;
  /** Whether the provider has reported what the operation changes on the nodes, with its effects. */
  readonly isReviewed?: boolean;
  /** The status of the shadow cluster at this point of the dry run. */
  readonly status: ClusterStatus;
  readonly inputs: Properties;
  readonly previous: Properties | undefined;
  /** The inputs of each resource of this type that the program declares in this cluster. */
  readonly declared: readonly Properties[];
}

export type Outcome =
  | "created"
  | "taken over"
  | "changed"
  | "deleted"
  | "unchanged"
  /** For this outcome and the next two, the `why` property of the result has the reason. */
  | "refused"
  | "not reached"
  | "not looked at";

/** What a dry run expects of one operation. */
export interface Prediction {
  readonly outcome: Outcome;
  readonly why?: string;
  /** If the operation could not be simulated: the worst disruption that it may cause. */
  readonly unseen?: Disruption;
  /** If the resource belongs to another cluster: the hosts of that cluster. */
  readonly elsewhere?: readonly string[];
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
  /**
   * For a type whose state has more in an input than the program has declared: returns the state with the inputs as
   * declared. `news` has the inputs with which the result is compared, if there are any.
   */
  readonly declaredInputs?: (state: Properties, news?: Properties) => Properties;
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
  /** For a type whose inputs `main` and `master` configure Postfix: returns the instance that they apply to. */
  readonly configuredPostfix?: (inputs: Properties) => string;
  /** For inputs whose secrets only the type can recognize: returns, by input, the keys that have one. */
  readonly secretKeys?: (properties: Properties) => Readonly<Record<string, ReadonlySet<string>>>;
  /** Whether a resource in the CIB, with any id, uses what this one would manage on the nodes, such as the same files. */
  readonly isUsedByCluster?: (cib: Cib, inputs: Properties) => boolean;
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

/** A resource type without its schema and its handlers. */
export interface TypeDescription<Given = Inputs> extends TypeFacts<Given> {
  /** The name under which `pulumi-pacemaker/provider` exports the handlers. It is permanent, because states contain it. */
  readonly name: string;
  readonly traits: Traits;
  readonly inputNames: readonly string[];
}
