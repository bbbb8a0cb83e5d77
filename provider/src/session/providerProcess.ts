/** Sets up the process that Pulumi starts for the dynamic provider or the plugin. */
import type { ResourceTypes } from "../lifecycle/resourceType";
import { connectEngine } from "../pulumi/engine";
import { exitWithEngine } from "../pulumi/shutdown";
import { createPool } from "../ssh/pool";
import { Deployment } from "./deployment";

/** Creates the process's deployment, connected to Pulumi's engine and to the nodes over SSH. */
export function startProviderDeployment(resourceTypes: ResourceTypes): Deployment {
  const transport = createPool();
  const engine = connectEngine();
  const deployment = new Deployment({ transport, resourceTypes, engine });
  exitWithEngine(deployment.pulumi, transport.closeAll);
  return deployment;
}
