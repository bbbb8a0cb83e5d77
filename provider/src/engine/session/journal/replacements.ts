import type { Properties } from "../../manifest/inputs";
import type { Cib } from "../../../pacemaker/model/cib";

/** How the dependents of a resource are held while it is replaced. */
export interface ReplacementPlan {
  /** Whether the new resource is declared for the same group as the old one. */
  readonly isInSameGroup: boolean;
  /**
   * Returns the constraints that must be written before a dependent may start again.
   *
   * @param lost the constraint that ties the dependent to the replaced resource
   */
  readonly constraintsToAwait: (cib: Cib, dependent: string, lost: string) => readonly string[];
}

/** A set of defaults that a delete may have left in the CIB, and that its replacement may take over. */
interface LeftDefaults {
  /** The old state, if the set was left unchanged. */
  readonly unchangedState: object | undefined;
}

/** Resources that Pulumi replaces in this run. */
export class Replacements {
  /** By the new id: the old and the new inputs, as `diff` saw them. */
  private readonly byNewId = new Map<unknown, { olds: Properties; news: Properties }>();
  /** By id: the inputs of resources that Pulumi has checked as new, and has not created yet. */
  private readonly pendingCreates = new Map<unknown, Properties>();
  private readonly sameId = new Set<string>();
  /** By the old and by the new id. */
  private readonly plans = new Map<string, ReplacementPlan>();
  private readonly leftDefaults = new Map<string, LeftDefaults>();

  /** Records that Pulumi will replace a resource. It checks the resource again as a new one, and does not say what it replaces. */
  record(olds: Properties, news: Properties): void {
    this.byNewId.set(news.resourceId, { olds, news });
  }

  /** Records that Pulumi has checked a resource as new. Until its create begins, it succeeds a deleted one with its id. */
  expectCreate(inputs: Properties): void {
    this.pendingCreates.set(inputs.resourceId, inputs);
  }

  beginCreate(id: string): void {
    this.pendingCreates.delete(id);
  }

  /** Returns the old state of the resource that the one with this id replaces. */
  predecessorOf(newId: string): Properties | undefined {
    return this.byNewId.get(newId)?.olds;
  }

  /** Returns the inputs of the recorded replacement of a resource. */
  replacementOf(oldId: string): Properties | undefined {
    return [...this.byNewId.values()].find(({ olds }) => olds.resourceId === oldId)?.news;
  }

  /** Returns the inputs of the recorded replacement of a resource, or else those of a pending create with its id. */
  successorOf(oldId: string): Properties | undefined {
    return this.replacementOf(oldId) ?? this.pendingCreates.get(oldId);
  }

  /** Records that a resource is about to be deleted in order to be replaced. */
  beginDelete(oldId: string, newId: string, plan: ReplacementPlan): void {
    if (oldId === newId) this.sameId.add(oldId);
    // The plan applies to the new id too, because a rollback removes the replacement again.
    for (const id of [oldId, newId]) this.plans.set(id, plan);
  }

  /** Records that the next delete of a resource is not followed by a create. Its dependents are still held. */
  recordNotReturning(id: string): void {
    this.sameId.delete(id);
  }

  /** Whether the resource is deleted in order to be created again with the same id. */
  returnsWithSameId(id: string): boolean {
    return this.sameId.has(id);
  }

  planFor(id: string): ReplacementPlan | undefined {
    return this.plans.get(id);
  }

  recordLeftDefaults(id: string, left: LeftDefaults): void {
    this.leftDefaults.set(id, left);
  }

  /** Returns undefined unless this run has deleted a set of defaults with this id. */
  defaultsLeftFor(id: string): LeftDefaults | undefined {
    return this.leftDefaults.get(id);
  }
}
