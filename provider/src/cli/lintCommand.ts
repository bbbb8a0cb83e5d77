/** `pulumi-pacemaker lint`: checks the cluster for risky or mistaken configuration. */
import { z } from "zod";
import { collectLintEvidence, tryFencingDevices } from "../inspect/lint/collect/collect";
import type { Connection } from "../common/connection";
import { parsePromisedOutage } from "../inspect/lint/evidence";
import type { DeclaredDifferences } from "../mail/comparison/model/sync";
import { runLintRules, runRecommendationRules, lintRules } from "../inspect/lint";
import type { Finding } from "../common/finding";
import { mailLint } from "../mail/lint";
import { defineCommand, type Output, type Cli } from "./command";
import { connectionOptions, stackOfConnection, withConnection, type ConnectionValues } from "./connection";
import { readDeclaredDifferences } from "./perNode";
import { parseConfigObject, parseConfigString, runPulumiCli } from "../engine/pulumi/cli";
import { UsageError } from "./usage";

export const lintCommand = defineCommand({
  usage: "[--json] [--ignore NAME]... [--longest-outage TIME] [CONNECTION]",
  help: `lint checks the cluster for configuration problems. Each finding shows the name of its
rule, the affected object, why it matters, and how to fix it. lint changes nothing.
docs/reference/cli.md lists the rules. Recommendations do not affect the exit code.

  --ignore NAME        skip this rule; may be given several times. In the folder of a
                       project, the stack's pacemaker:ignore also applies
  --longest-outage TIME
                       the longest outage promised to users, such as 60s. Each failure
                       must be detected within this time (default: the stack's
                       pacemaker:longestOutage)
  --json               print the result as JSON
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    ignore: { type: "string", multiple: true },
    "longest-outage": { type: "string" },
  },
  run: async ({ values, output, cli }) => {
    const [ignored, longestOutage] = await Promise.all([readIgnoredRules(values), readLongestOutageMs(values)]);
    const json = values.json === true;
    return withConnection(cli, values, async (connection) => {
      const differences = await readDeclaredDifferences(stackOfConnection(values), cli.deployment.session(connection));
      const options = { json, ignored, longestOutage, ...differences };
      return lint(cli, connection, options, output);
    });
  },
});

interface LintOptions extends DeclaredDifferences {
  readonly json: boolean;
  readonly ignored: readonly string[];
  readonly longestOutage: number | undefined;
}

/** Runs the lint rules and prints the findings. Returns exit code 0 if there are none and every node was checked. */
async function lint(
  cli: Cli,
  connection: Connection,
  { json, ignored, ...declared }: LintOptions,
  { out, err }: Output,
): Promise<number> {
  const session = cli.deployment.session(connection);
  const { evidence, unseen: uncheckedNodes } = await collectLintEvidence(session, mailLint);
  const deviceTrials = await tryFencingDevices(session, evidence, !ignored.includes("power-status"));
  const findings = runLintRules(
    mailLint,
    { ...evidence, ...declared, deviceTrials, secrets: session.secrets },
    ignored,
  );
  const recommendations = runRecommendationRules(evidence, ignored);
  const result = { findings: findings.map(toJson), recommendations: recommendations.map(toJson), ignored };
  if (json) out(`${JSON.stringify(result, undefined, 2)}\n`);
  else out(formatLintFindings(findings, recommendations));
  for (const { node, error } of uncheckedNodes) err(`${node} was not checked: ${error.message}\n`);
  return findings.length > 0 || uncheckedNodes.length > 0 ? 1 : 0;
}

/**
 * Returns the names of the rules to skip: those from `--ignore`, plus the stack's `pacemaker:ignore` if the connection
 * comes from the stack.
 *
 * @throws UsageError if a name is not that of a lint rule.
 */
async function readIgnoredRules(values: ConnectionValues & { readonly ignore?: readonly string[] }): Promise<string[]> {
  const { ignore = [], host, connection } = values;
  assertKnownRules("--ignore", ignore);
  if (host !== undefined || connection !== undefined) return [...ignore];
  const argv = ["config", "get", "pacemaker:ignore", "--json"];
  const { text, problem } = await runPulumiCli(values, argv);
  // Pulumi fails both if the setting is missing and if there is no stack. The connection lookup reports a missing
  // stack.
  if (problem !== undefined) return [...ignore];
  const names = z.array(z.string()).safeParse(parseConfigObject(text));
  if (!names.success)
    throw new UsageError(
      `pacemaker:ignore is ${JSON.stringify(parseConfigObject(text))}, but must be a list of names: run pulumi config rm pacemaker:ignore, then ` +
        `pulumi config set --path 'pacemaker:ignore[0]' NAME`,
    );
  assertKnownRules("pacemaker:ignore", names.data);
  return [...ignore, ...names.data];
}

/**
 * Returns the longest allowed outage in milliseconds: from `--longest-outage`, or else from the stack's
 * `pacemaker:longestOutage` if the connection comes from the stack.
 *
 * @throws UsageError if the value is not a duration.
 */
async function readLongestOutageMs(
  values: ConnectionValues & { readonly "longest-outage"?: string },
): Promise<number | undefined> {
  const { "longest-outage": given, host, connection } = values;
  if (given !== undefined) return parseOutageMs("--longest-outage", given);
  if (host !== undefined || connection !== undefined) return undefined;
  const argv = ["config", "get", "pacemaker:longestOutage", "--json"];
  const { text, problem } = await runPulumiCli(values, argv);
  return problem === undefined ? parseOutageMs("pacemaker:longestOutage", parseConfigString(text)) : undefined;
}

function parseOutageMs(source: string, text: string): number {
  const outage = parsePromisedOutage(text);
  if (outage === undefined) throw new UsageError(`${source} ${text}: must be a duration, such as 60s`);
  return outage;
}

function assertKnownRules(source: string, names: readonly string[]): void {
  const known = Object.keys(lintRules(mailLint));
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(`${source} ${unknown}: there is no such lint rule. The rules are ${known.join(", ")}`);
}

/** Returns a finding with the property names of `lint --json`. */
function toJson({ code, subject, text, remedy, nodes, advice }: Finding): object {
  return { name: code, object: subject, why: text, command: remedy?.commands[0], on: nodes, otherwise: advice };
}

/** Formats lint findings and recommendations for the terminal. */
export function formatLintFindings(findings: readonly Finding[], recommendations: readonly Finding[] = []): string {
  const all = [
    ...findings,
    ...recommendations.map((one) => ({ ...one, subject: `${one.subject} (a recommendation)` })),
  ];
  if (all.length === 0) return "No problems found.\n";
  return all
    .map(({ code, subject, text, remedy, nodes, advice }) =>
      [
        `${code}: ${subject}`,
        text,
        ...(remedy?.commands ?? []).map((command) => `  ${command}${nodes ? `    # on ${nodes.join(", ")}` : ""}`),
        ...(advice === undefined ? [] : [advice]),
      ].join("\n  "),
    )
    .map((text) => `${text}\n`)
    .join("\n");
}
