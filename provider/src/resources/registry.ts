/** The table of all resource types. */
import type { ResourceType } from "../lifecycle/resourceType";
import { floatingIp } from "./address/floatingIp";
import { primitive } from "./primitives/primitive";
import { systemdResource } from "./systemd/systemdResource";
import { resourceGroup } from "./group/resourceGroup";
import { postfixConfiguration } from "./files/postfixConfiguration";
import { clusterProperties } from "./settings/clusterProperties";
import { operationDefaults, resourceDefaults } from "./settings/defaults";
import { nodeAttributes } from "./settings/nodeAttributes";
import { cluster } from "./cluster/cluster";
import { clone } from "./clone";
import { replicatedDisk } from "./replicatedDisk";
import { locationConstraint } from "./constraints/location";
import { colocationConstraint } from "./constraints/colocation";
import { orderConstraint } from "./constraints/order";
import { ticketConstraint } from "./constraints/ticket";
import { stonithDevice } from "./primitives/stonithDevice";
import { stonithLevel } from "./settings/stonithLevel";
import { aclRole } from "./settings/aclRole";
import { alert } from "./settings/alert";
import { tag } from "./settings/tag";
import { synchronizedFiles } from "./files/synchronizedFiles";

export const resourceTypes: ReadonlyMap<string, ResourceType> = new Map(
  [
    aclRole,
    alert,
    clone,
    cluster,
    clusterProperties,
    colocationConstraint,
    floatingIp,
    locationConstraint,
    nodeAttributes,
    operationDefaults,
    orderConstraint,
    postfixConfiguration,
    primitive,
    replicatedDisk,
    resourceDefaults,
    resourceGroup,
    stonithDevice,
    stonithLevel,
    synchronizedFiles,
    systemdResource,
    tag,
    ticketConstraint,
  ].map((type) => [type.name, type]),
);
