/** Builds the manifest in the plugin, which knows only the resources that Pulumi has checked so far in this run. */
import { haveCommonHost, type Connection } from "../../common/connection";
import { asInputs } from "../../engine/lifecycle/context";
import type { ResourceType } from "../../engine/lifecycle/resourceType";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { encodeManifest, type ManifestExcerpt } from "../../engine/manifest/codec";
import type { Inputs, Properties } from "../../engine/manifest/inputs";
import { buildManifest, describeResource, type Declaration } from "../../engine/manifest/manifest";
import { displayName } from "../../engine/sdk/collectManifest";
import { resourceNameFromUrn, classNameFromUrn } from "./typeTokens";

export class PluginProgram {
  /** By URN: the resources that Pulumi has checked. */
  private readonly declarations = new Map<
    string,
    { readonly declaration: Declaration; readonly connection: Connection }
  >();
  /** By type and display name: the URN. */
  private readonly displayNames = new Map<string, string>();
  /** By URN: the inputs of the resources that this run has created or kept. */
  private readonly live = new Map<string, Properties>();

  /**
   * Records a resource that Pulumi checks, and returns the hidden inputs that a TypeScript class would have added.
   *
   * @param isNew whether Pulumi checks it without stored inputs. A delete of this URN before its create then refers to
   *   the old resource.
   */
  declare(urn: string, type: ResourceType, inputs: Properties, isNew: boolean, settings: ManifestExcerpt): Properties {
    const { connection } = asInputs(inputs);
    const declaration = describeResource(type, inputs);
    this.declarations.set(urn, { declaration, connection });
    if (isNew) this.live.delete(urn);
    const declared = [...this.declarations.values()];
    // The exclusive values cover all clusters of the program, and the limits only this resource's cluster.
    const { exclusiveValues } = buildManifest(declared.map((other) => other.declaration));
    const { limits } = buildManifest(
      declared
        .filter(
          (other) =>
            holdsUnknown([other.connection, connection]) ||
            !Array.isArray(other.connection.hosts) ||
            !Array.isArray(connection.hosts) ||
            haveCommonHost(other.connection, connection),
        )
        .map((other) => other.declaration),
    );
    const excerpt = { exclusiveValues, limits, isPartial: true, ...settings };
    return { __manifest: encodeManifest(excerpt), __resource: { displayName: this.displayNameOf(urn) } };
  }

  markCreated(urn: string, inputs: Properties): void {
    this.live.set(urn, inputs);
  }

  /**
   * Records that a diff needs no replacement, because an earlier run may have left a predecessor with the same id
   * pending deletion. It ignores resources that were not checked or have unknown inputs: a refresh, or the replacement
   * of a dependency, also diffs resources that the program may no longer declare.
   */
  markKept(urn: string, inputs: Properties): void {
    if (this.declarations.has(urn) && !holdsUnknown(inputs)) this.live.set(urn, inputs);
  }

  /**
   * Returns what this run has created or kept with this URN and this id. Without `deleteBeforeReplace`, a forced
   * replacement creates the new resource first, which adopts the old object because ids are unique in a CIB.
   */
  liveResources(urn: string, state: Properties): Inputs[] {
    const current = this.live.get(urn);
    return current && current.resourceId === state.resourceId ? [asInputs(current)] : [];
  }

  /** Returns the name for messages. Resources of the same type with the same Pulumi name get distinct numbers. */
  private displayNameOf(urn: string): string {
    for (let number = 1; ; number += 1) {
      const name = displayName(resourceNameFromUrn(urn), number);
      const key = `${classNameFromUrn(urn)} ${name}`;
      if (!this.displayNames.has(key)) this.displayNames.set(key, urn);
      if (this.displayNames.get(key) === urn) return name;
    }
  }
}
