/** The same exports as `pulumi-pacemaker/provider`, but each call goes to the test's current deployment. */
import { handlersOf } from "./deployment";

export const floatingIp = handlersOf("floatingIp");
export const primitive = handlersOf("primitive");
export const systemdResource = handlersOf("systemdResource");
export const resourceGroup = handlersOf("resourceGroup");
export const postfixConfiguration = handlersOf("postfixConfiguration");
export const clusterProperties = handlersOf("clusterProperties");
export const operationDefaults = handlersOf("operationDefaults");
export const resourceDefaults = handlersOf("resourceDefaults");
export const nodeAttributes = handlersOf("nodeAttributes");
export const clone = handlersOf("clone");
export const locationConstraint = handlersOf("locationConstraint");
export const colocationConstraint = handlersOf("colocationConstraint");
export const orderConstraint = handlersOf("orderConstraint");
export const ticketConstraint = handlersOf("ticketConstraint");
export const stonithDevice = handlersOf("stonithDevice");
export const stonithLevel = handlersOf("stonithLevel");
export const aclRole = handlersOf("aclRole");
export const alert = handlersOf("alert");
export const tag = handlersOf("tag");
export const replicatedDisk = handlersOf("replicatedDisk");
export const synchronizedFiles = handlersOf("synchronizedFiles");
