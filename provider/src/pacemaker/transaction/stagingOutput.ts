/** Parses the output of a staging script. */
import { PacemakerError } from "../../common/errors";
import { maskSecrets } from "../../common/secretSet";
import { quoteOutput, type OutputSource } from "../../common/toolOutput";
import { propertyNames } from "../model/propertyNames";
import { parseSimulatedActions, type SimulatedAction, type TransitionDiff } from "../model/simulatedActions";
import { summarizeCommand, type PcsCommand } from "../pcs/commands";
import { parseScriptSections } from "./script";
import { findAddedErrors } from "./verifyCib";

/** The outcome of staging. */
export type StagingResult =
  /** Success: the output of crm_diff against the observed CIB, and the simulated actions if they were requested. */
  | { readonly diff: string; readonly simulation?: TransitionDiff }
  /** The command at this index was rejected. The other commands may succeed without it. */
  | { readonly refusedCommand: number; readonly error: PacemakerError }
  /** Every command succeeded, but the resulting configuration is invalid. */
  | { readonly error: PacemakerError }
  /** The node cannot stage anything, for example because its /tmp is full. The commands may still be valid. */
  | { readonly isNodeFault: true; readonly error: PacemakerError };

/** The shell's exit codes for a program that is not executable (126) or not found (127). */
const cannotRunExitCodes = [126, 127];

/** Whether a word of a command removes a property: an empty value for pcs, or an XPath for cibadmin. */
const isPropertyRemoval = (word: string): boolean => word.endsWith("=") || word.startsWith("//");

/**
 * Parses the output of a staging script.
 *
 * @param hasResources whether the CIB had any primitive before the change
 */
export function parseStagingOutput(
  output: string,
  commands: readonly PcsCommand[],
  boundary: string,
  node: string,
  hasResources = true,
  source: OutputSource = {},
): StagingResult {
  const list = (): string[] => [...(source.secrets?.list() ?? []), ...commands.flatMap(({ secrets = [] }) => secrets)];
  const quote = (text: string): string => quoteOutput({ secrets: { list } }, text);
  const nameOf = (command: PcsCommand): string => maskSecrets(summarizeCommand(command), source.secrets?.list() ?? []);
  const refuse = (text: string) => new PacemakerError("cluster", `${text}\nNothing was changed in the cluster.`);
  const sections = new Map(parseScriptSections(output, boundary).map((section) => [section.name, section]));
  for (const [index, command] of commands.entries()) {
    if (sections.has(`bare-${index}`))
      return {
        isNodeFault: true,
        error: refuse(
          `${node}: pcs on this node is not run directly by Python, so it would receive the options of "${nameOf(command)}" as ` +
            `command line arguments, which every user on the node can read. Restore the distribution's original /usr/sbin/pcs.`,
        ),
      };
    const refused = sections.get(`command-${index}`);
    if (refused)
      return {
        ...(cannotRunExitCodes.includes(refused.code) ? ({ isNodeFault: true } as const) : { refusedCommand: index }),
        error: refuse(`${node} refused "${nameOf(command)}" (exit code ${refused.code}):\n${quote(refused.output)}`),
      };
  }
  const old = sections.get("verify-old");
  const reference = sections.get("verify-reference");
  const verified = sections.get("verify");
  const diff = sections.get("diff");
  const isDiffComplete = diff?.code !== 1 || /<\/diff>|<diff[^>]*\/>/.test(diff.output);
  if (!verified || !diff || (verified.code !== 0 && !reference) || !isDiffComplete)
    return {
      isNodeFault: true,
      error: refuse(
        // Do not print a partial diff: it contains option values, which may be secrets.
        `the change could not be prepared on ${node}: the script ended early and printed\n` +
          quote(diff ? "part of the CIB diff, which is omitted here. Check the free space in /tmp." : output),
      ),
    };
  // Fencing may briefly have no device while the only device is replaced, and running resources are not affected. But a
  // change that sets the fencing property needs a device first. A cluster without resources may return to the default,
  // which is how it was installed.
  const setsFencing = commands
    .flat()
    .filter((word) => hasResources || !isPropertyRemoval(word))
    .some((word) => propertyNames("stonith-enabled").some((name) => word.includes(name)));
  const errors = old && reference && findAddedErrors({ old, changed: verified, reference }, !setsFencing);
  if (errors !== undefined)
    return {
      error: refuse(
        `crm_verify on ${node} rejected the changed configuration (exit code ${verified.code}):\n${quote(errors)}`,
      ),
    };
  // crm_diff exits with 1 if it found a difference, so only higher codes are failures.
  if (diff.code > 1)
    return {
      isNodeFault: true,
      error: refuse(`crm_diff on ${node} failed (exit code ${diff.code}):\n${quote(diff.output)}`),
    };
  const simulatedActions = (copy: "old" | "new"): SimulatedAction[] | undefined => {
    const simulation = sections.get(`simulate-${copy}`);
    if (simulation && simulation.code !== 0)
      throw refuse(`crm_simulate on ${node} failed (exit code ${simulation.code}):\n${quote(simulation.output)}`);
    return simulation && parseSimulatedActions(extractXmlResult(simulation.output));
  };
  const [withoutChange, withChange] = [simulatedActions("old"), simulatedActions("new")];
  return {
    diff: diff.code === 0 ? "" : diff.output,
    ...(withoutChange && withChange ? { simulation: { before: withoutChange, after: withChange } } : {}),
  };
}

/** Returns the XML result of a Pacemaker tool, without any messages that follow it. */
function extractXmlResult(output: string): string {
  const closingTag = "</pacemaker-result>";
  return output.slice(0, output.indexOf(closingTag) + closingTag.length);
}
