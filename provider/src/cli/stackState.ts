/** Reads the resources in a stack's state with `pulumi stack export`. */
import { z } from "zod";
import { guessSameness } from "../engine/session/sameCluster";
import type { StackResource } from "./status/drift";
import { openState } from "../engine/lifecycle/stateFormat";
import type { Properties } from "../engine/manifest/inputs";
import { resourceTypes } from "../registry";
import { containsExportedSecret, revealExportedSecrets } from "./connection";
import { StackQueries } from "./stackQueries";
import { resourceStateSchema, type ResourceState } from "./preview/steps";
import { typeNameFromToken } from "./typeTokens";
import { runPulumiCli, type StackChoice } from "../engine/pulumi/cli";
import type { ClusterSession } from "../engine/session/clusterSession";
import { secretsOf } from "../engine/lifecycle/stateSecrets";
import { asInputs } from "../engine/lifecycle/context";
import { hostsOf } from "../engine/preview/otherClusters";

const stackExportSchema = z.object({
  deployment: z.object({ resources: z.array(resourceStateSchema).default([]) }).nullish(),
});

/** This package's resources in a stack that belong to one cluster, or the reason why the export failed. */
export interface ClusterResources {
  readonly found: StackResource[];
  readonly problem?: string;
}

/** Exports the state anew, and returns the resources of the session's cluster. */
export function exportClusterResources(choice: StackChoice, session: ClusterSession): Promise<ClusterResources> {
  return readClusterResources(new StackQueries(choice), session);
}

/** Like `exportClusterResources`, but uses the state that the queries have already read. */
export async function readClusterResources(queries: StackQueries, session: ClusterSession): Promise<ClusterResources> {
  const { text, problem } = await queries.exportState();
  return problem === undefined ? { found: await parseClusterResources(text, session) } : { found: [], problem };
}

/**
 * Returns this package's resources that belong to the connection's cluster, with their secrets in plaintext and their
 * stored connection replaced by the given one.
 *
 * @param text the output of `pulumi stack export --show-secrets`
 */
export async function parseClusterResources(text: string, session: ClusterSession): Promise<StackResource[]> {
  const { deployment } = stackExportSchema.parse(JSON.parse(text));
  const resources = (deployment?.resources ?? []).flatMap(({ urn, type, inputs, outputs }) => {
    const kind = typeNameFromToken(type);
    if (kind === undefined) return [];
    const stored = revealExportedSecrets({ ...inputs, ...outputs }) as Properties;
    const resourceType = resourceTypes.get(kind);
    return {
      name: urn.split("::").at(-1)!,
      kind,
      state: resourceType ? openState(resourceType, stored) : stored,
      secrets: Object.keys(inputs)
        .filter((name) => containsExportedSecret(inputs[name]) || containsExportedSecret(outputs[name]))
        .map((name) => (name === "monitors" ? "operations" : name)),
    };
  });
  session.secrets.add(() => resources.flatMap(({ state }) => secretsOf(state)), "stack");
  const isHere = await Promise.all(
    resources.map(async ({ state }) => hostsOf(state) && (await guessSameness(session, asInputs(state))) === "same"),
  );
  return resources
    .filter((_, index) => isHere[index])
    .map((resource) => ({ ...resource, state: { ...resource.state, connection: session.connection } }));
}

/** Returns all resources in the stack, with each secret replaced by "[secret]", or the reason why the export failed. */
export async function exportResourceStates(
  choice: StackChoice,
): Promise<{ readonly found: ResourceState[]; readonly problem?: string }> {
  const { text, problem } = await runPulumiCli(choice, ["stack", "export"]);
  return problem === undefined ? { found: parseResourceStates(text) } : { found: [], problem };
}

/** Parses the output of `pulumi stack export` and returns all of its resources. */
export function parseResourceStates(text: string): ResourceState[] {
  const { deployment } = stackExportSchema.parse(revealExportedSecrets(JSON.parse(text)));
  return deployment?.resources ?? [];
}
