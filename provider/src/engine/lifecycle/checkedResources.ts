/** Collects the resources that Pulumi checks and diffs, and tells when the preview has seen the whole program. */
import { isDeepStrictEqual } from "node:util";
import type { Properties } from "../manifest/inputs";
import type { ResourceType } from "./resourceType";

interface PlannedOperation {
  readonly verb: "create" | "update" | "replace" | "same";
  readonly previous?: Properties;
}

/** A resource for which Pulumi has called `check`. */
export interface CheckedResource {
  /** Its type and its display name. */
  readonly name: string;
  readonly type: ResourceType;
  readonly urn: string;
  readonly inputs: Properties;
  /** For a resource in the state, it is undefined until Pulumi calls `diff`. */
  readonly outcome?: PlannedOperation | undefined;
}

export class CheckedResources {
  private readonly byName = new Map<string, CheckedResource>();
  /** How many resources the program declares. The program sends this only in a preview; otherwise it is 0. */
  private expectedCount = 0;

  find(name: string): CheckedResource | undefined {
    return this.byName.get(name);
  }

  filter(matches: (resource: CheckedResource) => boolean): CheckedResource[] {
    return [...this.byName.values()].filter(matches);
  }

  /** @param resourceCount the number of resources that the program has sent with this one, or 0 */
  recordCheck(resource: CheckedResource, resourceCount: number): void {
    this.expectedCount = Math.max(this.expectedCount, resourceCount);
    this.byName.set(resource.name, resource);
  }

  /** Returns the resource with its outcome, or undefined if no checked resource was waiting for this diff. */
  recordDiff(type: ResourceType, inputs: Properties, outcome: PlannedOperation): CheckedResource | undefined {
    const candidates = [...this.byName.values()].filter(
      (candidate) => !candidate.outcome && candidate.type === type && candidate.inputs.resourceId === inputs.resourceId,
    );
    // Another cluster may have the same id.
    const checked =
      candidates.find((candidate) => isDeepStrictEqual(candidate.inputs.connection, inputs.connection)) ??
      candidates[0];
    if (!checked) return undefined;
    const diffed = { ...checked, outcome };
    this.byName.set(diffed.name, diffed);
    return diffed;
  }

  /** Whether the program has sent its number of resources, which it does only in a preview. */
  isCountKnown(): boolean {
    return this.expectedCount > 0;
  }

  /** Returns all resources of the program once each has its outcome, and undefined until then. */
  wholeProgram(): readonly CheckedResource[] | undefined {
    if (!this.isCountKnown() || this.byName.size < this.expectedCount) return undefined;
    const checked = [...this.byName.values()];
    return checked.every(({ outcome }) => outcome) ? checked : undefined;
  }
}
