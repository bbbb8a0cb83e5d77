/** Failovers of an SmtpStack, as `npx pulumi-pacemaker drill` makes and measures them. */
import { readFileSync, writeFileSync } from "node:fs";
import { labReset, type Lab } from "../lab";
import type { DrillKind } from "../provider/src/cli/drill/report";
import { withOnly } from "../harness/cluster/stack";
import { ours } from "../harness/commands/command";
import { runInterleaved, type Figures, type Benchmark } from "./measure";
import {
  noFailoverFigure,
  outageFigure,
  recoveryFigure,
  shortTimeoutsFigure,
  tokenFigure,
  type Stack,
} from "./outages";
import { BenchProject } from "./project";
import { addServiceNetwork } from "../lab/serviceNetwork";

interface Setup {
  readonly stack: Stack;
  readonly standby: "cold" | "hot";
  readonly healthCheck?: object;
  readonly kinds: readonly DrillKind[];
}

const kinds: readonly DrillKind[] = ["standby", "stop-node", "kill", "hang", "cut"];

/** One `pulumi up` leads from each to the next. Those without a check come first, so that nothing of a check can affect them. */
const setups: readonly Setup[] = [
  { stack: "cold", standby: "cold", kinds },
  { stack: "hot", standby: "hot", kinds },
  { stack: "hot with healthCheck", standby: "hot", healthCheck: {}, kinds },
  {
    stack: "hot with the shortest healthCheck",
    standby: "hot",
    healthCheck: { interval: "1s", timeout: "1s", failures: 2 },
    kinds: ["hang"],
  },
  { stack: "cold with healthCheck", standby: "cold", healthCheck: {}, kinds },
];

interface Report {
  readonly outageMs: number;
  /** Counted from the fault. */
  readonly outageBeganMs?: number;
  readonly noFailoverWithinMs?: number;
  readonly phases: { readonly detect?: number };
  readonly bounds: { readonly tokenMs?: number; readonly consensusMs?: number };
}

interface OutageRun {
  readonly lab: Lab;
  readonly rounds: number;
  readonly figures: Figures;
  /** The file for the timeline of the median planned failover in cold standby. */
  readonly chartFile: string;
  readonly cleanUp: (() => void)[];
  readonly say: (line: string) => void;
  /** Writes the figures that are known by now. */
  readonly save: () => Promise<void>;
}

/** Measures every kind of fault on every setup. Returns what could not be measured, and why. */
export async function measureOutages(run: OutageRun): Promise<string[]> {
  const { lab, rounds, figures, say } = run;
  const stack = new LabStack(lab, await BenchProject.make(lab, "", run.cleanUp));
  const failures: string[] = [];
  for (const setup of setups) {
    const benchmarks = setup.kinds.map((kind) => outageBenchmark(run, stack, setup, kind));
    failures.push(...(await runInterleaved(benchmarks, rounds, figures, say)));
    await run.save();
  }
  // A reset of the lab alone would leave the files of the health check to the parts that follow.
  await stack.destroy();
  return failures;
}

/** The planned failover in cold standby, with short timeouts for the start and the stop. */
export async function shortTimeoutsBenchmark(lab: Lab, cleanUp: (() => void)[]): Promise<Benchmark> {
  const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp));
  const inputs = { timeouts: { start: "5s", stop: "5s" } };
  return {
    name: "timeouts of 5 s",
    run: () =>
      stack.with(inputs, async () => {
        const { outageMs } = await drill(lab, "standby", []);
        return { [shortTimeoutsFigure]: outageMs / 1000 };
      }),
  };
}

/** One SmtpStack on the lab. It is changed only when other inputs are wanted, and made anew only after a failure. */
export class LabStack {
  /** Undefined: the state of the cluster is not known. */
  private program: string | undefined;

  constructor(
    private readonly lab: Lab,
    private readonly project: BenchProject,
    private readonly hasServiceNetwork = false,
  ) {}

  async with<Result>(inputs: object, work: () => Promise<Result>): Promise<Result> {
    const wanted = `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(withOnly(inputs))} });`;
    const before = this.program;
    this.program = undefined;
    if (before === undefined) {
      await labReset(this.lab);
      if (this.hasServiceNetwork) await addServiceNetwork(this.lab);
      this.project.forget();
    }
    if (before !== wanted) {
      this.project.change(wanted, {});
      await this.project.run("up");
    }
    const result = await work();
    this.program = wanted;
    return result;
  }

  /** Makes the next use run `pulumi up` with another version of the package, also if the inputs are the same. */
  useModules(folder: string): void {
    this.project.useModules(folder);
    if (this.isDeployed) this.program = "";
  }

  get isDeployed(): boolean {
    return this.program !== undefined;
  }

  async destroy(): Promise<void> {
    this.program = undefined;
    await this.project.run("destroy");
  }
}

function outageBenchmark(
  { lab, figures, chartFile }: OutageRun,
  labStack: LabStack,
  setup: Setup,
  kind: DrillKind,
): Benchmark {
  const { stack, standby, healthCheck } = setup;
  const isDrawn = stack === "cold" && kind === "standby";
  const options = ["--seconds", String(secondsFor(setup, kind)), ...(isDrawn ? ["--svg", chartFile] : [])];
  const drawn: { outageMs: number; svg: string }[] = [];
  return {
    name: `${stack}, ${kind}`,
    async run() {
      // A hang that nothing notices has no median, so it is watched once.
      if (kind === "hang" && figures.values.has(noFailoverFigure(stack))) return {};
      const report = await labStack.with({ standby, healthCheck }, () => drill(lab, kind, options));
      if (isDrawn) {
        const svg = readFileSync(chartFile, "utf8");
        drawn.push({ outageMs: report.outageMs, svg });
        drawn.sort((one, other) => one.outageMs - other.outageMs);
        writeFileSync(chartFile, drawn[Math.floor(drawn.length / 2)]!.svg);
      }
      return figuresOf(stack, kind, report);
    },
  };
}

/** How long a drill waits for the failover. */
function secondsFor({ healthCheck }: Setup, kind: DrillKind): number {
  if (!healthCheck && kind === "hang") return 40;
  // On Debian 12, an smtpd can keep the unit active for two minutes after its master was killed.
  if (!healthCheck && kind === "kill") return 240;
  return 90;
}

function figuresOf(stack: Stack, kind: DrillKind, report: Report): Record<string, number> {
  const { outageMs, outageBeganMs = 0, phases, bounds } = report;
  if (report.noFailoverWithinMs !== undefined) return { [noFailoverFigure(stack)]: report.noFailoverWithinMs / 1000 };
  const found = { [outageFigure(stack, kind)]: outageMs / 1000 };
  if (kind === "kill" && phases.detect !== undefined)
    found[recoveryFigure(stack)] = (outageBeganMs + outageMs - phases.detect) / 1000;
  if (kind === "cut" && bounds.tokenMs !== undefined)
    found[tokenFigure] = (bounds.tokenMs + (bounds.consensusMs ?? 0)) / 1000;
  return found;
}

export async function drill(lab: Lab, kind: DrillKind, options: readonly string[]): Promise<Report> {
  const { stdout, stderr } = await ours(lab, ["drill", "--json", "--kind", kind, ...options]);
  // The exit code is 1 also after a report that says "no failover".
  const report = JSON.parse(stdout || "{}") as Partial<Report> & { errors?: string[]; downAtEnd?: string };
  if (report.downAtEnd !== undefined) throw new Error(`the drill "${kind}" left mail down: ${report.downAtEnd}`);
  if (report.errors || report.outageMs === undefined) throw new Error(`the drill "${kind}" failed: ${stderr}`);
  return report as Report;
}
