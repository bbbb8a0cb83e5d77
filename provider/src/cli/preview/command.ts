/** `pulumi-pacemaker preview`: shows the combined effect on the cluster of all changes that Pulumi plans. */
import type { Connection } from "../../common/connection";
import { disruptions, type Disruption } from "../../pacemaker/model/disruption";
import { exceedsLimit, formatEffectVerb } from "../../engine/preview/effects";
import { shadowEffects, dryRunEffects, effectsForDisplay, dryRun } from "../../engine/preview/dryRun";
import { disruptionError, findViolations } from "../../engine/preview/disruption/violations";
import { showEntriesVariable } from "../../engine/preview/fileChanges";
import type { Operation, OperationResult } from "../../engine/preview/operation";
import { formatPreviewMarkdown, formatFailureMarkdown, formatPreviewTable } from "./text";
import { formatPreviewSvg } from "./svg";
import { harmfulLosses, buildPreviewReport, buildReportWithoutCluster, type DryRunReport } from "./report";
import { defineCommand, parseIntegerOption, type Output, type Cli } from "../command";
import { connectionOptions, findConnection, UndeployedStackError } from "../connection";
import { readText, writeText } from "../files";
import { parsePulumiPreview, type ResourceState } from "./steps";
import { runPulumiCli, type StackChoice } from "../../engine/pulumi/cli";
import { exportResourceStates } from "../stackState";
import { UsageError } from "../usage";
import { cliPreviewVariable } from "../../engine/pulumi/host";
import { maxDeclaredNodeLosses, simulateSurvival } from "../../engine/preview/stoppedResources";
import { belongsToOtherCluster } from "../../engine/preview/otherClusters";
import { findHealthyHelpers } from "./helpers";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { isBlankCluster } from "../../pacemaker/model/status";

interface PreviewOptions extends StackChoice {
  /**
   * A file with the output of `pulumi preview --json`, or "-" for the standard input. By default, that command is run.
   */
  readonly plan?: string | undefined;
  readonly format: "table" | "json" | "markdown";
  readonly svg?: string | undefined;
  readonly showsEntries: boolean;
  /** The value of `--max-disruption`. */
  readonly maxDisruption: Disruption;
  /**
   * The number of simultaneous node failures that all declared resources must survive. With 0, only the program's own
   * `survives` is simulated.
   */
  readonly survives: number;
}

export const previewCommand = defineCommand({
  usage: "[--json | --markdown] [--svg FILE] [CONNECTION]",
  help: `preview runs "pulumi preview" and shows everything that the cluster would do. It
applies the changes to a copy of the cluster's configuration, and runs Pacemaker's
simulation on that copy. The cluster is not changed.

  --plan FILE          the saved output of "pulumi preview --json"; "-" reads it from
                       standard input
  --json, --markdown   prints JSON, or Markdown for a comment on a pull request
  --svg FILE           draws where each resource runs, before and after
  --show-entries       lists up to 20 of the entries that differ in each table of
                       Postfix, unless the table is secret
  --max-disruption D   exit code 3 if a resource would be disrupted more than D:
                       none, reload, restart, move or stop (default: stop)
  --survives N         simulates the loss of each node, and with 2 also of each pair;
                       exit code 3 if a declared resource would then not run on any
                       node. The program's own "survives" is simulated and shown
                       even without this option
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    markdown: { type: "boolean" },
    plan: { type: "string" },
    svg: { type: "string" },
    "show-entries": { type: "boolean" },
    "max-disruption": { type: "string" },
    survives: { type: "string" },
  },
  run: ({ values, output, cli }) => {
    const { json, markdown, plan, svg, stack, cwd } = values;
    if (json && markdown) throw new UsageError("--json and --markdown cannot be used together");
    const showsEntries = values["show-entries"] === true;
    if (showsEntries && plan !== undefined)
      throw new UsageError(`--show-entries has no effect on a saved plan: make the plan with ${showEntriesVariable}=1`);
    const maxDisruption = parseDisruption(values["max-disruption"] ?? "stop");
    const survives = parseIntegerOption("survives", values.survives ?? "0", 0, 2);
    const format = json ? "json" : markdown ? "markdown" : "table";
    let isPrinted = false;
    const out = (text: string): void => {
      isPrinted = true;
      output.out(text);
    };
    return findConnection(cli, values)
      .catch((error: unknown) => {
        if (error instanceof UndeployedStackError) return error;
        throw error;
      })
      .then((connection) =>
        runPreview(
          cli,
          connection,
          { format, plan, svg, showsEntries, maxDisruption, survives, stack, cwd },
          { ...output, out },
        ),
      )
      .catch((error: unknown) => {
        if (!isPrinted) printFailure(format, [(error as Error).message], output);
        throw error;
      });
  },
});

/**
 * Prints errors to the standard output in the JSON and Markdown formats, so that a script that parses or posts the
 * output does not find it empty. In the table format, the standard error is enough.
 */
function printFailure(format: PreviewOptions["format"], errors: readonly string[], { out }: Output): void {
  if (format === "markdown") out(formatFailureMarkdown(errors));
  if (format === "json") out(`${JSON.stringify({ errors }, undefined, 2)}\n`);
}

/** The exit code for a plan that exceeds a disruption limit or fails `--survives`. */
const limitExceededExitCode = 3;

/** Applies Pulumi's plan in a dry run, prints the report, checks it against the limits, and returns the exit code. */
async function runPreview(
  cli: Cli,
  connection: Connection | UndeployedStackError,
  options: PreviewOptions,
  output: Output,
): Promise<number> {
  const text = await readPlanText(options);
  const preview = parsePlan(text, options.plan);
  if (preview.errors.length > 0) {
    output.err(`Pulumi's own preview failed:\n${preview.errors.join("\n")}\n`);
    printFailure(options.format, preview.errors, output);
    return 1;
  }
  if (preview.hiding.length > 0)
    output.err(
      `The secrets of ${preview.hiding.join(", ")} are assumed to match the cluster's values, because Pulumi hides them. Run "pulumi preview" to see the effects of a changed secret.\n`,
    );
  const { operations: planned } = preview.lacksSames
    ? parsePlan(text, options.plan, await readStackStates(options, output))
    : preview;
  cli.pool.readInSessions();
  if (connection instanceof Error || (await lacksCluster(cli.deployment.session(connection), planned))) {
    const hosts = connection instanceof Error ? hostsOfNewCluster(planned, connection) : connection.hosts;
    printReport(buildReportWithoutCluster(hosts, planned), new Set(), options, output);
    if (options.maxDisruption === "stop" && options.survives === 0) return 0;
    output.err("--max-disruption and --survives cannot be checked before the Cluster exists\n");
    return limitExceededExitCode;
  }
  const simulation = await dryRun(cli.deployment.session(connection), planned);
  const operations = simulation.results.map(({ operation }) => operation);
  const maxLostNodes = Math.max(options.survives, maxDeclaredNodeLosses(operations));
  const report = buildPreviewReport(
    connection.hosts,
    simulation,
    await effectsForDisplay(simulation.shadow),
    maxLostNodes > 0
      ? await simulateSurvival(simulation, maxLostNodes).catch((error: unknown) => {
          // A failed simulation is an error only with `--survives`. Otherwise continue, as `pulumi preview` does.
          if (options.survives > 0) throw error;
          output.err(`the effects of losing a node cannot be predicted: ${(error as Error).message}\n`);
          return undefined;
        })
      : undefined,
  );
  const excessiveEffects = report.effects.filter((effect) => exceedsLimit(effect, options.maxDisruption));
  printReport(report, findHealthyHelpers(simulation), options, output);
  warnAboutOtherClusters(simulation.results, output);
  const unchecked = simulation.results.filter(
    ({ unseen = "none" }) => disruptions.indexOf(unseen) > disruptions.indexOf(options.maxDisruption),
  );
  if (unchecked.length > 0)
    output.err(
      `not simulated, and may exceed --max-disruption ${options.maxDisruption}:\n` +
        unchecked.map(({ operation, why }) => `    ${operation.name}: ${why}\n`).join(""),
    );
  if (excessiveEffects.length > 0) {
    output.err(
      `the plan exceeds --max-disruption ${options.maxDisruption}: ${excessiveEffects.map(({ resource, what }) => `${resource} ${formatEffectVerb(what)}`).join(", ")}\n`,
    );
    return limitExceededExitCode;
  }
  if (unchecked.length > 0) return limitExceededExitCode;
  const violations = await findViolations(
    operations.filter((operation) => !belongsToOtherCluster(operation)),
    shadowEffects(simulation.shadow),
    (subset) => dryRunEffects(cli.deployment.session(connection), subset),
  );
  if (violations.length > 0) {
    output.err(`${disruptionError(violations).message}\n`);
    return limitExceededExitCode;
  }
  // Ignore resources that were not running before, for example because an operator disabled them. The plan did not stop
  // them.
  const newlyStopped = Object.keys(report.stopped).filter((id) => report.before[id]?.length !== 0);
  if (options.survives > 0 && newlyStopped.length > 0) {
    output.err(
      `the plan fails --survives ${options.survives}: ${newlyStopped.join(", ")} would not run even if no node is lost\n`,
    );
    return limitExceededExitCode;
  }
  // Only `--survives` affects the exit code. The program's own `survives` is a warning, as in `pulumi preview`.
  const losses = (report.losses ?? []).filter(({ lost }) => lost.length <= options.survives);
  const fatal = harmfulLosses({ ...report, losses });
  if (fatal.length > 0) {
    output.err(
      `the plan fails --survives ${options.survives}: after ${fatal.length} of ${losses.length} simulated node losses, a declared resource would not run on any node\n`,
    );
    return limitExceededExitCode;
  }
  return report.results.some(({ outcome }) => outcome === "refused") ? 1 : 0;
}

/** Before the first update of a MailRelay, only its plan names the hosts. Throws the error if the plan has no Cluster. */
function hostsOfNewCluster(planned: readonly Operation[], error: Error): string[] {
  const { hosts } = (planned.find(({ type }) => type.ownsConnection)?.inputs.connection ?? {}) as Partial<Connection>;
  if (!Array.isArray(hosts)) throw error;
  return hosts as string[];
}

/** Whether the plan creates a Cluster on hosts that have none yet, or whose host keys it has yet to trust. */
async function lacksCluster(session: ClusterReader, planned: readonly Operation[]): Promise<boolean> {
  const isFirstRun = planned.every(({ verb }) => verb === "create");
  if (!isFirstRun || !planned.some(({ type }) => type.ownsConnection)) return false;
  return observeShared(session).then(
    ({ status }) => isBlankCluster(status),
    () => true,
  );
}

function printReport(
  report: DryRunReport,
  helpers: ReadonlySet<string>,
  { format, maxDisruption, svg }: PreviewOptions,
  { out }: Output,
): void {
  const beyond = report.effects.filter((effect) => exceedsLimit(effect, maxDisruption));
  if (format === "json") out(`${JSON.stringify({ ...report, maxDisruption, beyond }, undefined, 2)}\n`);
  else out((format === "markdown" ? formatPreviewMarkdown : formatPreviewTable)(report, helpers));
  if (svg !== undefined) writeText(svg, formatPreviewSvg(report));
}

/**
 * Warns about each other cluster that the program changes, because one run of the command previews only one cluster.
 */
function warnAboutOtherClusters(results: readonly OperationResult[], output: Output): void {
  const hosts = new Set(results.flatMap(({ elsewhere }) => elsewhere?.join(", ") ?? []));
  for (const clusterHosts of hosts)
    output.err(
      `This preview does not cover the cluster of ${clusterHosts}, which the program also changes. Run the command again with --host for that cluster.\n`,
    );
}

function parseDisruption(value: string): Disruption {
  const disruption = disruptions.find((candidate) => candidate === value);
  if (disruption) return disruption;
  throw new UsageError(`--max-disruption ${value}: must be one of ${disruptions.join(", ")}`);
}

/** Returns the resources in the stack's state. If the export fails, it prints the error and returns an empty list. */
async function readStackStates(choice: StackChoice, output: Output): Promise<ResourceState[]> {
  const { found: states, problem } = await exportResourceStates(choice);
  if (problem !== undefined) output.err(`"pulumi stack export" failed:\n${problem}\n`);
  return states;
}

/** Parses Pulumi's preview, and reports invalid input as a UsageError that names its source. */
function parsePlan(text: string, source: string | undefined, known?: readonly ResourceState[]) {
  try {
    return parsePulumiPreview(text, known);
  } catch (error) {
    throw new UsageError(
      `the plan from ${source ?? "pulumi preview --json"} cannot be read: ${(error as Error).message}`,
    );
  }
}

/** Returns Pulumi's preview as JSON text, from the `--plan` file or by running `pulumi preview`. */
async function readPlanText(options: PreviewOptions): Promise<string> {
  if (options.plan !== undefined) return readText(options.plan);
  const argv = ["preview", "--json", "--show-sames"];
  // Lift the program's own disruption limits, so that the plan is complete. This command enforces them afterwards.
  const { text, problem } = await runPulumiCli(options, argv, 0, {
    PACEMAKER_MAX_DISRUPTION: "stop",
    // If streaming is enabled, Pulumi prints engine events, which lack the dependencies.
    PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "false",
    [cliPreviewVariable]: "1",
    ...(options.showsEntries && { [showEntriesVariable]: "1" }),
  });
  // A preview that finds errors exits with a failure, but still prints JSON that contains them.
  if (problem === undefined || text.trim().startsWith("{")) return text;
  throw new UsageError(`"pulumi ${argv.join(" ")}" failed:\n${problem}`);
}
