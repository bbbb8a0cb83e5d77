/**
 * The entry point of the dynamic provider. Every state loads it as `pulumi-pacemaker/provider`, so its exports are
 * permanent. The handlers accept the state of every earlier release.
 */
import { withEncryptedSecrets } from "./engine/handlers/encryptedSecrets";
import { createHandlers, type Handlers } from "./engine/handlers/handlers";
import { resourceTypes, service } from "./registry";
import { startProviderDeployment } from "./engine/handlers/providerProcess";

const deployment = startProviderDeployment(resourceTypes, service);

function handlersOf(name: string): Handlers {
  const type = resourceTypes.get(name)!;
  return withEncryptedSecrets(type, createHandlers(deployment, type));
}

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
export const synchronizedFiles = handlersOf("synchronizedFiles");
export const cluster = handlersOf("cluster");
export const replicatedDisk = handlersOf("replicatedDisk");
