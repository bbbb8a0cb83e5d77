import { reportBy } from "./common/reporter";
import { connectEngine } from "./pulumi/engine";
import { endWithEngine } from "./pulumi/shutdown";
import { closeAll } from "./ssh";

/**
 * What the dynamic provider process requires, by the name `pulumi-pacemaker/provider`, for as long as any state names
 * it: a permanent contract. The handlers accept state that any earlier version wrote.
 */
export { floatingIp } from "./resources/primitives/floatingIp";
export { primitive } from "./resources/primitives/primitive";
export { systemdResource } from "./resources/primitives/systemdResource";
export { resourceGroup } from "./resources/group/resourceGroup";
export { postfixConfiguration } from "./resources/files/postfixConfiguration";
export { clusterProperties } from "./resources/settings/clusterProperties";
export {
  operationDefaults,
  resourceDefaults,
} from "./resources/settings/defaults";
export { nodeAttributes } from "./resources/settings/nodeAttributes";
export { clone } from "./resources/clone";
export { locationConstraint } from "./resources/constraints/location";
export { colocationConstraint } from "./resources/constraints/colocation";
export { orderConstraint } from "./resources/constraints/order";
export { ticketConstraint } from "./resources/constraints/ticket";
export { stonithDevice } from "./resources/primitives/stonithDevice";
export { stonithLevel } from "./resources/settings/stonithLevel";
export { aclRole } from "./resources/settings/aclRole";
export { alert } from "./resources/settings/alert";
export { tag } from "./resources/settings/tag";
export { synchronizedFiles } from "./resources/files/synchronizedFiles";

reportBy(connectEngine());
endWithEngine(closeAll);
