/** Asks the Pulumi CLI about a stack. This module loads no other code, so that the queries can begin before that. */
import { parseArgs } from "node:util";
import { runPulumiCli, type PulumiCliResult, type StackChoice } from "../engine/pulumi/cli";

/** Runs each query at most once, because each start of the Pulumi CLI takes longer than most commands on a node. */
export class StackQueries {
  private setting?: Promise<PulumiCliResult>;
  private state?: Promise<PulumiCliResult>;

  constructor(readonly choice: StackChoice) {}

  /** Returns the setting `pacemaker:connection`. */
  readConnectionSetting(): Promise<PulumiCliResult> {
    return (this.setting ??= runPulumiCli(this.choice, ["config", "get", "pacemaker:connection", "--json"]));
  }

  /** Returns the state, with its secrets in plaintext. */
  exportState(): Promise<PulumiCliResult> {
    return (this.state ??= runPulumiCli(this.choice, ["stack", "export", "--show-secrets"]));
  }
}

const stackOptions = {
  stack: { type: "string" },
  cwd: { type: "string" },
  host: { type: "string" },
  connection: { type: "string" },
} as const;

/**
 * Begins both queries for the stack of a command line. Returns undefined if that names the nodes in another way, or if
 * it is invalid, which the command reports.
 */
export function beginStackQueries(args: readonly string[]): StackQueries | undefined {
  const { values } = parseArgs({ args: [...args], options: stackOptions, strict: false });
  const { stack, cwd, host, connection } = values;
  if (host !== undefined || connection !== undefined || typeof stack === "boolean" || typeof cwd === "boolean")
    return undefined;
  const queries = new StackQueries({ stack, cwd });
  void queries.exportState();
  void queries.readConnectionSetting();
  return queries;
}
