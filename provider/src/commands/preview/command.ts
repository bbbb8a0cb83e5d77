/** `pulumi-pacemaker preview`: the whole effect of what Pulumi is going to do. */
import type { Connection } from "../../common/connection";
import { disruptions, isBeyond, type Disruption } from "../../preview/effects";
import {
  declaredToSurvive,
  effectsIn,
  effectsOfProgram,
  effectsToTell,
  isElsewhere,
  rehearseProgram,
  survivalOf,
  type Rehearsed,
} from "../../preview/dryRun";
import { beyondGate } from "../../preview/disruption/error";
import { excessesOf } from "../../preview/disruption/violations";
import { formatPreviewMarkdown, formatFailureMarkdown } from "./markdown";
import { formatPreviewTable } from "./table";
import { formatPreviewSvg } from "./svg";
import { harmfulLosses, buildPreviewReport } from "./report";
import { command, wholeNumber, type Output, type Cli } from "../command";
import { connectionOptions, withConnection } from "../connection";
import { readText, writeText } from "../files";
import { readPreview, type ResourceState } from "./steps";
import { pulumi, type StackChoice } from "../pulumiCli";
import { statesOf } from "../stackState";
import { WrongUsage } from "../usage";
import { cliPreviewVariable } from "../../pulumi/host";

interface PreviewOptions extends StackChoice {
  /** A file with what `pulumi preview --json` printed, "-" for the standard input. Default: it is run. */
  readonly plan?: string | undefined;
  readonly format: "table" | "json" | "markdown";
  readonly svg?: string | undefined;
  readonly most: Disruption;
  /** How many nodes may be lost at once, and all that is declared still runs. Default 0: the program alone says. */
  readonly survives: number;
}

export const previewCommand = command({
  usage: "[--json | --markdown] [--svg FILE] [CONNECTION]",
  help: `preview runs "pulumi preview" and shows the whole of what the cluster would do: the
handlers of this package make the changes on a copy of the cluster's
configuration, and Pacemaker's own simulation carries them out there. The cluster is
not touched.

  --plan FILE          what "pulumi preview --json" has printed; "-" reads it from the
                       standard input
  --json, --markdown   for programs; for a comment on a pull request
  --svg FILE           draws what runs where, before and after
  --max-disruption D   exit code 3 where a resource would suffer more than that:
                       none, reload, restart, move or stop (stop)
  --survives N         loses each node in turn on the copy, and with 2 each pair too;
                       exit code 3 where something that is declared would run
                       nowhere then. What the program's own "survives" asks for is
                       shown without that
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    markdown: { type: "boolean" },
    plan: { type: "string" },
    svg: { type: "string" },
    "max-disruption": { type: "string" },
    survives: { type: "string" },
  },
  run: ({ values, output, cli }) => {
    const { json, markdown, plan, svg, stack, cwd } = values;
    if (json && markdown)
      throw new WrongUsage("give one of --json and --markdown");
    const most = parseDisruption(values["max-disruption"] ?? "stop");
    const survives = wholeNumber("survives", values.survives ?? "0", 0, 2);
    const format = json ? "json" : markdown ? "markdown" : "table";
    let isPrinted = false;
    const out = (text: string): void => {
      isPrinted = true;
      output.out(text);
    };
    return withConnection(cli, values, (connection) =>
      runPreview(
        cli,
        connection,
        { ...{ format, plan, svg, most, survives, stack, cwd } },
        { ...output, out },
      ),
    ).catch((error: unknown) => {
      if (!isPrinted) tellFailure(format, [(error as Error).message], output);
      throw error;
    });
  },
});

/** Whoever posts or parses the output must not find it empty. A person at a terminal reads the standard error. */
function tellFailure(
  format: PreviewOptions["format"],
  errors: readonly string[],
  { out }: Output,
): void {
  if (format === "markdown") out(formatFailureMarkdown(errors));
  if (format === "json") out(`${JSON.stringify({ errors }, undefined, 2)}\n`);
}

/** The exit code where the plan is beyond what it may do. */
const exitBeyondGate = 3;

async function runPreview(
  cli: Cli,
  connection: Connection,
  options: PreviewOptions,
  output: Output,
): Promise<number> {
  const text = await previewText(options);
  const shown = stepsIn(text, options.plan);
  if (shown.errors.length > 0) {
    output.err(`Pulumi's own preview failed:\n${shown.errors.join("\n")}\n`);
    tellFailure(options.format, shown.errors, output);
    return 1;
  }
  if (shown.hiding.length > 0)
    output.err(
      `The secrets of ${shown.hiding.join(", ")} count as those that the cluster has: Pulumi hides them. Run "pulumi preview" to see what a changed secret does.\n`,
    );
  const { operations } = shown.lacksSames
    ? stepsIn(text, options.plan, await knownStates(options, output))
    : shown;
  cli.pool.readInSessions();
  const rehearsal = await rehearseProgram(
    cli.deployment.session(connection),
    operations,
  );
  const mostLost = Math.max(
    options.survives,
    declaredToSurvive(connection, operations),
  );
  const report = buildPreviewReport(
    connection.hosts,
    rehearsal,
    await effectsToTell(rehearsal.paper),
    mostLost > 0
      ? await survivalOf(rehearsal, mostLost).catch((error: unknown) => {
          // Where the program alone asks, `pulumi preview` goes on too.
          if (options.survives > 0) throw error;
          output.err(
            `what the loss of a node would stop cannot be foreseen: ${(error as Error).message}\n`,
          );
          return undefined;
        })
      : undefined,
  );
  const beyond = report.effects.filter((effect) =>
    isBeyond(effect, options.most),
  );
  output.out(
    options.format === "json"
      ? `${JSON.stringify({ ...report, maxDisruption: options.most, beyond }, undefined, 2)}\n`
      : options.format === "markdown"
        ? formatPreviewMarkdown(report)
        : formatPreviewTable(report),
  );
  if (options.svg !== undefined)
    writeText(options.svg, formatPreviewSvg(report));
  tellElsewhere(rehearsal.results, output);
  const unseen = rehearsal.results.filter(
    ({ unseen = "none" }) =>
      disruptions.indexOf(unseen) > disruptions.indexOf(options.most),
  );
  if (unseen.length > 0)
    output.err(
      `not looked at, and perhaps beyond --max-disruption ${options.most}:\n` +
        unseen
          .map(({ operation, why }) => `    ${operation.name}: ${why}\n`)
          .join(""),
    );
  if (beyond.length > 0) {
    output.err(
      `beyond --max-disruption ${options.most}: ${beyond.map(({ resource, what }) => `${resource} ${what}`).join(", ")}\n`,
    );
    return exitBeyondGate;
  }
  if (unseen.length > 0) return exitBeyondGate;
  const excesses = await excessesOf(
    operations.filter(({ inputs }) => !isElsewhere(connection, inputs)),
    effectsIn(rehearsal.paper),
    (some) => effectsOfProgram(cli.deployment.session(connection), some),
  );
  if (excesses.length > 0) {
    output.err(`${beyondGate(excesses).message}\n`);
    return exitBeyondGate;
  }
  // What an operator keeps stopped, or did not run before, is no matter of this program's changes.
  const idle = Object.keys(report.stopped).filter(
    (id) => report.before[id]?.length !== 0,
  );
  if (options.survives > 0 && idle.length > 0) {
    output.err(
      `beyond --survives ${options.survives}: ${idle.join(", ")} would run nowhere even without a loss\n`,
    );
    return exitBeyondGate;
  }
  // Of what the program alone is to survive, `pulumi preview` only warns.
  const losses = (report.losses ?? []).filter(
    ({ lost }) => lost.length <= options.survives,
  );
  const fatal = harmfulLosses({ ...report, losses });
  if (fatal.length > 0) {
    output.err(
      `beyond --survives ${options.survives}: after ${fatal.length} of ${losses.length} losses something that is declared would run nowhere\n`,
    );
    return exitBeyondGate;
  }
  return report.results.some(({ outcome }) => outcome === "refused") ? 1 : 0;
}

/** Each cluster is looked at by itself. */
function tellElsewhere(results: readonly Rehearsed[], output: Output): void {
  const hosts = new Set(
    results.flatMap(({ elsewhere }) => elsewhere?.join(", ") ?? []),
  );
  for (const one of hosts)
    output.err(
      `This says nothing of the cluster of ${one}, which the program changes too: run the same with --host for it.\n`,
    );
}

function parseDisruption(value: string): Disruption {
  const found = disruptions.find((one) => one === value);
  if (found) return found;
  throw new WrongUsage(
    `--max-disruption ${value}: must be one of ${disruptions.join(", ")}`,
  );
}

async function knownStates(
  choice: StackChoice,
  output: Output,
): Promise<ResourceState[]> {
  const { found, problem } = await statesOf(choice);
  if (problem !== undefined)
    output.err(`"pulumi stack export" failed:\n${problem}\n`);
  return found;
}

function stepsIn(
  text: string,
  from: string | undefined,
  known?: readonly ResourceState[],
) {
  try {
    return readPreview(text, known);
  } catch (error) {
    throw new WrongUsage(
      `what ${from ?? "pulumi preview --json"} holds cannot be read: ${(error as Error).message}`,
    );
  }
}

async function previewText(options: PreviewOptions): Promise<string> {
  if (options.plan !== undefined) return readText(options.plan);
  const argv = ["preview", "--json", "--show-sames"];
  // What the program's own limits refuse is to be shown too, and is refused by this command.
  const { text, problem } = await pulumi(options, argv, 0, {
    PACEMAKER_MAX_DISRUPTION: "stop",
    // With it, Pulumi prints engine events, which lack the dependencies.
    PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "false",
    [cliPreviewVariable]: "1",
  });
  // A preview that found errors has printed them, and fails.
  if (problem === undefined || text.trim().startsWith("{")) return text;
  throw new WrongUsage(`"pulumi ${argv.join(" ")}" failed:\n${problem}`);
}
