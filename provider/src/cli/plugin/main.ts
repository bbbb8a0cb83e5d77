/** The entry point of the plugin for programs in any language. Pulumi runs it as pulumi-resource-pacemaker. */
import { main } from "@pulumi/pulumi/provider";
import { registerWithPlugin } from "../../engine/sdk/registration";
import { schema, version } from "./schema";
import { patchProviderService, PluginConfig } from "./service";
import { startProviderDeployment } from "../../engine/handlers/providerProcess";
import { resourceTypes, service } from "../../registry";
import { createProvider } from "./provider";

function serve(): Promise<void> {
  registerWithPlugin();
  const deployment = startProviderDeployment(resourceTypes, service);
  const config = new PluginConfig();
  patchProviderService(config);
  return main(
    { ...createProvider(deployment, config), version, schema: JSON.stringify(schema) },
    process.argv.slice(2),
  );
}

void serve();
