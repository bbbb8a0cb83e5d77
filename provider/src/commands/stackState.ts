/** Reads the resources in a stack's state with `pulumi stack export`. */
import { z } from "zod";
import { haveCommonHost, type Connection } from "../common/connection";
import type { Declared } from "./status/drift";
import { withMonitorsInOperations } from "../lifecycle/storedMonitors";
import { isSecret, revealed } from "./connection";
import { kindOf, resourceState, type ResourceState } from "./preview/steps";
import { pulumi, type StackChoice } from "./pulumiCli";

const stackExportSchema = z.object({
  deployment: z
    .object({ resources: z.array(resourceState).default([]) })
    .nullish(),
});

/**
 * Returns this package's resources in the stack that belong to the connection's cluster, or the reason why the export
 * failed.
 */
export async function declaredIn(
  choice: StackChoice,
  connection: Connection,
): Promise<{ readonly found: Declared[]; readonly problem?: string }> {
  const { text, problem } = await pulumi(choice, [
    ...["stack", "export", "--show-secrets"],
  ]);
  return problem === undefined
    ? { found: readState(text, connection) }
    : { found: [], problem };
}

/**
 * Returns this package's resources that belong to the connection's cluster, with their secrets in plaintext and their
 * stored connection replaced by the given one.
 *
 * @param text the output of `pulumi stack export --show-secrets`
 */
export function readState(text: string, connection: Connection): Declared[] {
  const { deployment } = stackExportSchema.parse(JSON.parse(text));
  return (deployment?.resources ?? [])
    .flatMap(({ urn, type, inputs, outputs }) => {
      const kind = kindOf(type);
      if (kind === undefined) return [];
      return {
        name: urn.split("::").at(-1)!,
        kind,
        state: withMonitorsInOperations(
          revealed({ ...inputs, ...outputs }) as Declared["state"],
        ),
        secrets: Object.keys(inputs)
          .filter((name) => isSecret(inputs[name]) || isSecret(outputs[name]))
          .map((name) => (name === "monitors" ? "operations" : name)),
      };
    })
    .filter(({ state }) =>
      haveCommonHost(
        (state.connection ?? {}) as Partial<Connection>,
        connection,
      ),
    )
    .map((resource) => ({
      ...resource,
      state: { ...resource.state, connection },
    }));
}

/** Returns all resources in the stack, with each secret replaced by "[secret]", or the reason why the export failed. */
export async function statesOf(
  choice: StackChoice,
): Promise<{ readonly found: ResourceState[]; readonly problem?: string }> {
  const { text, problem } = await pulumi(choice, ["stack", "export"]);
  return problem === undefined
    ? { found: readStates(text) }
    : { found: [], problem };
}

/** Parses the output of `pulumi stack export` and returns all of its resources. */
export function readStates(text: string): ResourceState[] {
  const { deployment } = stackExportSchema.parse(revealed(JSON.parse(text)));
  return deployment?.resources ?? [];
}
