import { haveCommonHost, type Connection } from "../common/connection";

/** An object in one cluster. */
export interface ClusterObject {
  /** See `objectKey`. */
  readonly key: string;
  /** The stored connection of a deleted resource can differ from the program's, for example after an SSH key has changed. */
  readonly connection: Connection;
}

interface Owner {
  /** Empty if it is not known. */
  readonly urn: string;
  readonly connection: Connection;
  /** Whether Pulumi has checked the resource, so that it is known to be in the program. */
  readonly isChecked: boolean;
  /** False while Pulumi has only checked the resource. */
  readonly isConfirmed: boolean;
}

/** The resources of the program that own CIB objects. An object has at most one owner. See lifecycle/renames.ts. */
export class ObjectOwners {
  /** By object key: one owner for each cluster. */
  private readonly owners = new Map<string, readonly Owner[]>();

  /** Records that Pulumi has checked a resource. Its object is not protected until `confirm` is called. */
  recordChecked(object: ClusterObject, urn: string): void {
    this.setOwner(object, { urn, isChecked: true, isConfirmed: false });
  }

  /** Records that a resource was created, or was diffed and is not replaced. A checked owner keeps its object. */
  confirm(object: ClusterObject, callerUrn: string | undefined): void {
    const owner = this.ownerOf(object);
    const isChecked = owner?.isChecked === true;
    // With `--refresh --run-program`, the old resource is diffed after the new one.
    const urn = isChecked ? owner.urn : callerUrn;
    if (urn !== undefined) this.setOwner(object, { urn, isChecked, isConfirmed: true });
  }

  /** Whether the object has a confirmed owner other than this URN. If the URN is not known, any owner counts. */
  belongsToAnother(object: ClusterObject, urn: string | undefined): boolean {
    const owner = this.ownerOf(object);
    return owner?.isConfirmed === true && owner.urn !== urn;
  }

  private ownerOf({ key, connection }: ClusterObject): Owner | undefined {
    return this.owners.get(key)?.find((owner) => haveCommonHost(owner.connection, connection));
  }

  private setOwner({ key, connection }: ClusterObject, owner: Omit<Owner, "connection">): void {
    const inOtherClusters = (this.owners.get(key) ?? []).filter(
      (other) => !haveCommonHost(other.connection, connection),
    );
    this.owners.set(key, [...inOtherClusters, { ...owner, connection }]);
  }
}
