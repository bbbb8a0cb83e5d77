/** The plugin's provider in the test's process. It follows the current run of tests/support/deployment.ts. */
import type { Provider } from "@pulumi/pulumi/provider";
import { createProvider } from "../../../provider/src/cli/plugin/provider";
import { PluginConfig } from "../../../provider/src/cli/plugin/service";
import type { Deployment } from "../../../provider/src/engine/lifecycle/deployment";
import { currentRun } from "../../support/deployment";

export const config = new PluginConfig();

const providers = new WeakMap<Deployment, Provider>();

/** Returns the provider of the current run. Each run has its own, as each plugin process does. */
function currentProvider(): Provider {
  const deployment = currentRun();
  if (!providers.has(deployment)) providers.set(deployment, createProvider(deployment, config));
  return providers.get(deployment)!;
}

export const provider: Provider = {
  check: (...args) => currentProvider().check!(...args),
  diff: (...args) => currentProvider().diff!(...args),
  create: (...args) => currentProvider().create!(...args),
  read: (...args) => currentProvider().read!(...args),
  update: (...args) => currentProvider().update!(...args),
  delete: (...args) => currentProvider().delete!(...args),
};
