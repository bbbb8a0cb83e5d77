/** Joins the generic code and mail: the table of all resource types, and the service that their handlers call. */
import type { ResourceType } from "./engine/lifecycle/resourceType";
import { floatingIp } from "./resources/floatingIp/handlers";
import { primitive } from "./resources/primitive/handlers";
import { systemdResource } from "./resources/systemd/handlers";
import { resourceGroup } from "./resources/group/handlers";
import { postfixConfiguration } from "./mail/configuration/handlers";
import { clusterProperties } from "./resources/settings/clusterPropertiesHandlers";
import { operationDefaults, resourceDefaults } from "./resources/settings/defaultsHandlers";
import { nodeAttributes } from "./resources/settings/nodeAttributesHandlers";
import { cluster } from "./machines/cluster/handlers";
import { clone } from "./resources/clone/handlers";
import { replicatedDisk } from "./machines/replicatedDisk/handlers";
import {
  locationConstraint,
  colocationConstraint,
  orderConstraint,
  ticketConstraint,
} from "./resources/constraints/handlers";
import { stonithDevice } from "./machines/fencing/deviceHandlers";
import { stonithLevel } from "./machines/fencing/levelHandlers";
import { aclRole } from "./resources/settings/aclRoleHandlers";
import { alert } from "./resources/settings/alertHandlers";
import { tag } from "./resources/settings/tagHandlers";
import { synchronizedFiles } from "./resources/files/handlers";
import { withSpoolFencing, withSpools, withPostfixFiles, withPostfixUnits } from "./mail/service/resourceTypes";

export { mail as service } from "./mail/service";

export const resourceTypes: ReadonlyMap<string, ResourceType> = new Map(
  [
    aclRole,
    alert,
    clone,
    cluster,
    withSpoolFencing(clusterProperties),
    colocationConstraint,
    floatingIp,
    locationConstraint,
    nodeAttributes,
    operationDefaults,
    orderConstraint,
    postfixConfiguration,
    withSpools(primitive),
    replicatedDisk,
    resourceDefaults,
    resourceGroup,
    stonithDevice,
    stonithLevel,
    withPostfixFiles(synchronizedFiles),
    withPostfixUnits(systemdResource),
    tag,
    ticketConstraint,
  ].map((type) => [type.name, type]),
);
