/** Renders DRBD's configuration for a disk that two nodes replicate. */
import { isIPv6 } from "node:net";
import { replicatedDevice } from "./names";

/** A ReplicatedDisk as the program declares it. */
export interface DiskSpec {
  /** The name of the DRBD resource. */
  readonly name: string;
  readonly disk: string;
  readonly port: number;
  readonly nodes?: readonly string[] | undefined;
}

/** One of the two nodes. The state keeps this, so that the other one can be configured while it is down. */
export interface Replica {
  /** Its name in Pacemaker. */
  readonly node: string;
  /** Its `uname -n`, by which DRBD knows it. */
  readonly hostName: string;
  /** The address of its first corosync link. */
  readonly address: string;
  /** The size of its disk. */
  readonly bytes: number;
}

/** What the last successful change has stored. */
export interface DiskRecord {
  readonly disk: string;
  readonly port: number;
  readonly replicas: readonly Replica[];
}

/** Returns the configuration for one node. The node puts the shared secret in the place of `@SECRET@`. */
export function renderDrbdConfig({ name, disk, port }: DiskSpec, own: Replica, peer: Replica): string {
  const handler = (action: string): string =>
    `"/bin/sh /etc/drbd.d/pulumi-pacemaker-${name}.sh ${action} ${own.node} ${peer.node}"`;
  const host = ({ hostName, address }: Replica): string =>
    `  on "${hostName}" { address ${isIPv6(address) ? `ipv6 [${address}]` : address}:${port}; }`;
  return `# Installed by pulumi-pacemaker for ${name}. Do not edit.
resource "${name}" {
  volume 0 {
    device ${replicatedDevice(port)} minor ${port};
    disk "${disk}";
    meta-disk internal;
  }
  net {
    protocol C;
    cram-hmac-alg sha256;
    shared-secret "@SECRET@";
    after-sb-0pri disconnect;
    after-sb-1pri disconnect;
    after-sb-2pri disconnect;
  }
  disk {
    fencing resource-and-stonith;
    on-io-error call-local-io-error;
    c-fill-target 1M;
    c-min-rate 4M;
  }
  handlers {
    fence-peer ${handler("fence")};
    local-io-error ${handler("disk-failed")};
    unfence-peer ${handler("unfence")};
    after-resync-target ${handler("unfence")};
  }
${host(own)}
${host(peer)}
}
`;
}
