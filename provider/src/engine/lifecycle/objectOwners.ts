import { routeName, type Connection } from "../../common/connection";
import type { ClusterRef } from "../../pacemaker/model/identity";

/** An object in one cluster. */
export interface ClusterObject extends ClusterRef {
  /** See `objectKey`. */
  readonly key: string;
}

export interface Owner extends ClusterObject {
  /** Empty if it is not known. */
  readonly urn: string;
  /** Whether Pulumi has checked the resource, so that it is known to be in the program. */
  readonly isChecked: boolean;
  /** False while Pulumi has only checked the resource. */
  readonly isConfirmed: boolean;
}

/** The resources of the program that own CIB objects. See engine/lifecycle/renames.ts. */
export class ObjectOwners {
  /** By object key and route. Several routes may lead to one cluster, which only the cluster can tell. */
  private readonly owners = new Map<string, Map<string, Owner>>();
  /** By URN. */
  private readonly declaredConnections = new Map<string, Connection>();

  /** Records that Pulumi has checked a resource. Its object is not protected until `confirm` is called. */
  recordChecked(object: ClusterObject, urn: string): void {
    this.setOwner({ ...object, urn, isChecked: true, isConfirmed: false });
    if (urn !== "") this.declaredConnections.set(urn, object.connection);
  }

  /** Returns the connection that the program has for this very resource, if Pulumi has checked it in this run. */
  declaredConnection(urn: string | undefined): Connection | undefined {
    return urn === undefined ? undefined : this.declaredConnections.get(urn);
  }

  /** Records that a resource was created, or was diffed and is not replaced. A checked owner keeps its object. */
  confirm(object: ClusterObject, callerUrn: string | undefined): void {
    const owner = this.owners.get(object.key)?.get(routeName(object.connection));
    const isChecked = owner?.isChecked === true;
    // With `--refresh --run-program`, the old resource is diffed after the new one.
    const urn = isChecked ? owner.urn : callerUrn;
    if (urn !== undefined) this.setOwner({ ...object, urn, isChecked, isConfirmed: true });
  }

  /** Returns the confirmed owners of a key other than this URN, in any cluster. If the URN is not known, all count. */
  otherOwners(key: string, urn: string | undefined): Owner[] {
    const owners = [...(this.owners.get(key)?.values() ?? [])];
    // A refresh also diffs resources that have left the program, or that have other addresses in it.
    const checked = owners.filter(({ isChecked }) => isChecked);
    return (checked.length > 0 ? checked : owners).filter((owner) => owner.isConfirmed && owner.urn !== urn);
  }

  private setOwner(owner: Owner): void {
    const byRoute = this.owners.get(owner.key) ?? new Map<string, Owner>();
    this.owners.set(owner.key, byRoute.set(routeName(owner.connection), owner));
  }
}
