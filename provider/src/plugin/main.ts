/** The plugin that serves programs in any language: Pulumi runs it as pulumi-resource-pacemaker. */
import { main } from "@pulumi/pulumi/provider";
import { registerWithPlugin } from "../sdk/registration";
import { schema, version } from "./schema";
import { provider } from "./provider";
import { completeService } from "./service";

registerWithPlugin();
completeService();
void main(
  { ...provider, version, schema: JSON.stringify(schema) },
  process.argv.slice(2),
);
