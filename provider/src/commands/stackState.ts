/** What the state of the stack in a folder holds of resources of this package. */
import { z } from "zod";
import { haveCommonHost, type Connection } from "../common/connection";
import type { Declared } from "./status/drift";
import { withMonitorsInOperations } from "../lifecycle/storedMonitors";
import { isSecret, revealed } from "./connection";
import { kindOf, resourceState, type ResourceState } from "./preview/steps";
import { pulumi, type StackChoice } from "./pulumiCli";

const exported = z.object({
  deployment: z
    .object({ resources: z.array(resourceState).default([]) })
    .nullish(),
});

/** The resources in the state that are of this cluster, or why it cannot be read. */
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

/** @param text what `pulumi stack export --show-secrets` prints */
export function readState(text: string, connection: Connection): Declared[] {
  const { deployment } = exported.parse(JSON.parse(text));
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
    .map((one) => ({ ...one, state: { ...one.state, connection } }));
}

/** All resources in the state, with "[secret]" for what is secret, or why it cannot be read. */
export async function statesOf(
  choice: StackChoice,
): Promise<{ readonly found: ResourceState[]; readonly problem?: string }> {
  const { text, problem } = await pulumi(choice, ["stack", "export"]);
  return problem === undefined
    ? { found: readStates(text) }
    : { found: [], problem };
}

/** @param text what `pulumi stack export` prints */
export function readStates(text: string): ResourceState[] {
  const { deployment } = exported.parse(revealed(JSON.parse(text)));
  return deployment?.resources ?? [];
}
