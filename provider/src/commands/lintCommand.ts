/** `pulumi-pacemaker lint`: what an expert would remark about the cluster. */
import { z } from "zod";
import { lookAtCluster } from "../lint/collect/collect";
import type { Connection } from "../common/connection";
import { parsePromisedOutage, type LintEvidence } from "../lint/evidence";
import {
  runLintRules,
  runRecommendationRules,
  lintRules,
  type Finding,
} from "../lint";
import { command, type Output, type Cli } from "./command";
import {
  connectionOptions,
  withConnection,
  type ConnectionValues,
} from "./connection";
import { perNodeInStack } from "./perNode";
import { configuredIn, configuredText, pulumi } from "./pulumiCli";
import { WrongUsage } from "./usage";

export const lintCommand = command({
  usage: "[--json] [--ignore NAME]... [--longest-outage TIME] [CONNECTION]",
  help: `lint says what an expert would remark about the cluster: each finding with its name,
what it is about, why it matters, and what ends it. It only looks. docs/lint.md has a
part for each name. Recommendations do not count for the exit code.

  --ignore NAME        do not look for it; may be given several times. In the folder of
                       a project, the stack's pacemaker:ignore counts as well
  --longest-outage TIME
                       what is promised to the users, such as 60s: each failure must be
                       noticed within it. Else the stack's pacemaker:longestOutage counts
  --json               for programs
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    ignore: { type: "string", multiple: true },
    "longest-outage": { type: "string" },
  },
  run: async ({ values, output, cli }) => {
    const [ignored, longestOutage] = await Promise.all([
      ignoredNames(values),
      promisedOutage(values),
    ]);
    const json = values.json === true;
    return withConnection(cli, values, async (connection) => {
      const perNode = await perNodeInStack(values, connection);
      const options = { json, ignored, longestOutage, perNode };
      return lint(cli, connection, options, output);
    });
  },
});

interface LintOptions {
  readonly json: boolean;
  readonly ignored: readonly string[];
  readonly longestOutage: number | undefined;
  readonly perNode: NonNullable<LintEvidence["perNode"]>;
}

/** The exit code is 0 where nothing is found, and every node was looked at. */
async function lint(
  cli: Cli,
  connection: Connection,
  { json, ignored, ...declared }: LintOptions,
  { out, err }: Output,
): Promise<number> {
  const { evidence, unseen } = await lookAtCluster(
    cli.deployment.session(connection),
  );
  const findings = runLintRules({ ...evidence, ...declared }, ignored);
  const recommendations = runRecommendationRules(evidence, ignored);
  if (json)
    out(
      `${JSON.stringify({ findings, recommendations, ignored }, undefined, 2)}\n`,
    );
  else out(asText(findings, recommendations));
  for (const { node, error } of unseen)
    err(`${node} was not looked at: ${error.message}\n`);
  return findings.length > 0 || unseen.length > 0 ? 1 : 0;
}

/**
 * The names that are not to be looked for: those of the command, and those of the stack where the connection is the stack's.
 *
 * @throws WrongUsage where a name is none.
 */
async function ignoredNames(
  values: ConnectionValues & { readonly ignore?: readonly string[] },
): Promise<string[]> {
  const { ignore = [], host, connection } = values;
  check("--ignore", ignore);
  if (host !== undefined || connection !== undefined) return [...ignore];
  const argv = ["config", "get", "pacemaker:ignore", "--json"];
  const { text, problem } = await pulumi(values, argv);
  // It says the same where the stack has none, and where there is no stack: the connection says that better.
  if (problem !== undefined) return [...ignore];
  const names = z.array(z.string()).safeParse(configuredIn(text));
  if (!names.success)
    throw new WrongUsage(
      `pacemaker:ignore is ${JSON.stringify(configuredIn(text))}, but must be a list of names: pulumi config rm pacemaker:ignore, then ` +
        `pulumi config set --path 'pacemaker:ignore[0]' NAME`,
    );
  check("pacemaker:ignore", names.data);
  return [...ignore, ...names.data];
}

/**
 * The longest outage that is promised, in milliseconds: that of the command, or else of the stack where the connection is the stack's.
 *
 * @throws WrongUsage where it is no time.
 */
async function promisedOutage(
  values: ConnectionValues & { readonly "longest-outage"?: string },
): Promise<number | undefined> {
  const { "longest-outage": given, host, connection } = values;
  if (given !== undefined) return checkedOutage("--longest-outage", given);
  if (host !== undefined || connection !== undefined) return undefined;
  const argv = ["config", "get", "pacemaker:longestOutage", "--json"];
  const { text, problem } = await pulumi(values, argv);
  return problem === undefined
    ? checkedOutage("pacemaker:longestOutage", configuredText(text))
    : undefined;
}

function checkedOutage(from: string, text: string): number {
  const outage = parsePromisedOutage(text);
  if (outage === undefined)
    throw new WrongUsage(`${from} ${text}: must be a time, such as 60s`);
  return outage;
}

function check(from: string, names: readonly string[]): void {
  const unknown = names.find((name) => !Object.hasOwn(lintRules, name));
  if (unknown !== undefined)
    throw new WrongUsage(
      `${from} ${unknown}: there is no such finding. There are ${Object.keys(lintRules).join(", ")}`,
    );
}

export function asText(
  findings: readonly Finding[],
  recommendations: readonly Finding[] = [],
): string {
  const all = [
    ...findings,
    ...recommendations.map((one) => ({
      ...one,
      object: `${one.object} (a recommendation)`,
    })),
  ];
  if (all.length === 0) return "Nothing to remark.\n";
  return all
    .map(({ name, object, why, command, on, otherwise }) =>
      [
        `${name}: ${object}`,
        why,
        ...(command === undefined
          ? []
          : [`  ${command}${on ? `    # on ${on.join(", ")}` : ""}`]),
        ...(otherwise === undefined ? [] : [otherwise]),
      ].join("\n  "),
    )
    .map((text) => `${text}\n`)
    .join("\n");
}
