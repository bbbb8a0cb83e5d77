/** Failovers of an SmtpStack, as `npx pulumi-pacemaker drill` makes and measures them. */
import { readFileSync, writeFileSync } from "node:fs";
import { labReset, type Lab } from "../lab";
import { ours } from "../tests/cluster/postfix/command";
import type { Way } from "./measure";
import { BenchProject } from "./project";

/** The stack's inputs, by the name that the figures have. */
const standbys = {
  cold: `standby: "cold"`,
  hot: `standby: "hot"`,
  "cold with timeouts of 5 s": `standby: "cold", timeouts: { start: "5s", stop: "5s" }`,
} as const;
type Standby = keyof typeof standbys;

/** Shorter than the default of 30 s, so that less of a run is spent until Pacemaker notices a killed process. */
const monitorSeconds = 10;

/** Longer than any failover takes: a slow one is a figure, too. */
const drillSeconds = 240;

interface Report {
  readonly outageMs: number;
  /** Counted from the fault. */
  readonly outageBeganMs?: number;
  readonly phases: { readonly detect?: number };
  readonly bounds: { readonly tokenMs?: number; readonly consensusMs?: number };
}

/**
 * The planned failover: the active node goes into standby.
 *
 * @param picture gets the timeline of the median round in cold standby
 */
export function plannedFailoverWays(
  lab: Lab,
  picture: string,
  cleanUp: (() => void)[],
): Promise<Way[]> {
  const drawn: { outageMs: number; svg: string }[] = [];
  const all = Object.keys(standbys) as Standby[];
  return stackWays(lab, all, cleanUp, async (standby) => {
    const isDrawn = standby === "cold";
    const options = isDrawn ? ["--svg", picture] : [];
    const { outageMs } = await drill(lab, "standby", options);
    if (isDrawn) {
      drawn.push({ outageMs, svg: readFileSync(picture, "utf8") });
      drawn.sort((one, other) => one.outageMs - other.outageMs);
      writeFileSync(picture, drawn[Math.floor(drawn.length / 2)]!.svg);
    }
    return { [`drill: ${standby}, standby`]: outageMs / 1000 };
  });
}

/** The other kinds of failover: a stopped node, a killed process, a cut network. */
export function faultWays(lab: Lab, cleanUp: (() => void)[]): Promise<Way[]> {
  return stackWays(lab, ["cold", "hot"], cleanUp, async (standby) => {
    const found: Record<string, number> = {};
    for (const kind of ["stop-node", "kill", "cut"]) {
      const report = await drill(lab, kind, []);
      const { outageMs, outageBeganMs = 0, phases, bounds } = report;
      const name = `drill: ${standby}, ${kind}`;
      found[name] = outageMs / 1000;
      if (kind === "kill" && phases.detect !== undefined)
        found[`${name}, from its detection`] =
          (outageBeganMs + outageMs - phases.detect) / 1000;
      const { tokenMs = 0, consensusMs = 0 } = bounds;
      found["drill: token and consensus"] = (tokenMs + consensusMs) / 1000;
    }
    return found;
  });
}

/** One way for each kind of standby. Each round creates the stack on an empty cluster, and then measures. */
async function stackWays(
  lab: Lab,
  wanted: readonly Standby[],
  cleanUp: (() => void)[],
  measure: (standby: Standby) => Promise<Record<string, number>>,
): Promise<Way[]> {
  const ways: Way[] = [];
  for (const standby of wanted) {
    const project = await BenchProject.make(
      lab,
      `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, monitorInterval: "${monitorSeconds}s", ${standbys[standby]} });`,
      cleanUp,
    );
    ways.push({
      name: standby,
      async run() {
        await labReset(lab);
        await project.run("up");
        project.forget();
        return measure(standby);
      },
    });
  }
  return ways;
}

async function drill(
  lab: Lab,
  kind: string,
  options: readonly string[],
): Promise<Report> {
  const { code, stdout, stderr } = await ours(lab, [
    ...["drill", "--json", "--kind", kind, "--seconds", String(drillSeconds)],
    ...options,
  ]);
  if (code !== 0) throw new Error(`the drill "${kind}" failed: ${stderr}`);
  return JSON.parse(stdout) as Report;
}
