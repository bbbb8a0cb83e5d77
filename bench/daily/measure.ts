/** The part "daily": the changes and the commands of every day on one MailRelay, at several sizes. */
import { succeeded } from "../../harness/cluster/pulumi";
import { describeMachine, thisMachine } from "../../harness/figures/machine";
import { startRelay } from "../../harness/mail/relay";
import { labDown, labUp, type Lab } from "../../lab";
import { ansible } from "../ansible";
import type { BenchOptions } from "../arguments";
import { Figures, load, runInterleaved } from "../measure";
import {
  emptyUpdate,
  formatDaily,
  goalRows,
  goalsOf,
  largestOf,
  newLine,
  newTable,
  sumOf,
  withAnsible,
  withTable,
} from "./figures";
import { writeTable } from "./generate";
import { ask, measureQueues, measureStandby, measureTrace, type Rows, type Site } from "./mail";
import { sizesOf } from "./options";
import { planStages, type TableRow } from "./plan";
import { DailyRelay, prepareEmptyUpdate, type Measured } from "./relay";

export const dailyLabName = `bench${process.env.PACEMAKER_TEST_LANE ?? ""}-daily`;

type Say = (line: string) => void;

const tableRows: Record<TableRow, (relay: DailyRelay) => Promise<Measured>> = {
  [newLine]: (relay) => relay.addLine(),
  "up without a change": (relay) => relay.update("--expect-no-changes"),
  "up of a parameter": (relay) => relay.changeParameter(),
  "pulumi preview": (relay) => relay.withNewLine(() => relay.pulumi(["preview"])),
  "pulumi-pacemaker preview": (relay) => relay.withNewLine(() => ask(relay, "preview")),
  status: (relay) => ask(relay, "status"),
  "explain --check": (relay) => ask(relay, "explain", "--check"),
  async lint(relay) {
    const measured = await relay.command(["lint", "--json"]);
    // A finding gives the exit code 1 too.
    if (!measured.stdout.includes('"findings"')) succeeded(measured);
    return measured;
  },
};

const mailMeasures = { standby: measureStandby, queues: measureQueues, trace: measureTrace };

/** Returns the row of Ansible. Its first run is not timed, so that the nodes have the table before it gains a line. */
async function ansibleRow({ relay, sizes }: Site, cleanUp: (() => void)[], say: Say): Promise<Rows> {
  const playbooks = await ansible(relay.lab, cleanUp, say);
  if (!playbooks) throw new Error("Ansible could not be installed");
  let entries = sizes.usualEntries;
  const run = async (): Promise<Measured> => {
    writeTable(playbooks.tableFile, entries++);
    const measured = await playbooks.table((argv) => relay.run(argv));
    succeeded(measured);
    return measured;
  };
  await run();
  return { [withAnsible(sizes.usualEntries)]: run };
}

async function measureOn(lab: Lab, options: BenchOptions, cleanUp: (() => void)[], say: Say): Promise<boolean> {
  const { daily, rounds } = options;
  const sizes = sizesOf(daily);
  const goals = goalsOf(sizes);
  const figures = new Figures();
  const failures: string[] = [];
  const loadBefore = load();

  /** Returns whether all rows have succeeded. It prints each ratio as soon as both of its sides are known. */
  const measureRows = async (rows: Rows, times: number): Promise<boolean> => {
    const known = new Set(goalRows(goals, figures).map(([what]) => what));
    const benchmarks = Object.entries(rows).map(([name, row]) => ({
      name,
      async run() {
        const { seconds, memory } = await row();
        return { [name]: seconds, [largestOf(name)]: memory.largest, [sumOf(name)]: memory.sum };
      },
    }));
    const failed = await runInterleaved(benchmarks, times, figures, say);
    failures.push(...failed);
    for (const cells of goalRows(goals, figures)) if (!known.has(cells[0])) say(cells.join("  ").trim());
    return failed.length === 0;
  };
  const attempt = (what: string, work: () => Promise<void>): Promise<void> =>
    work().catch((error: Error) => {
      say(`${what} failed: ${error.message}`);
      failures.push(`${what}: ${error.message}`);
    });

  const relay = await DailyRelay.make(lab, daily.language, cleanUp);
  let nextHop = await startRelay(lab);
  // This ends it after a signal. Otherwise it has been stopped by then.
  cleanUp.push(() => void nextHop.stop().catch(() => undefined));
  const site: Site = {
    relay,
    sizes,
    measure: async (rows) => void (await measureRows(rows, rounds)),
    async withoutNextHop(work) {
      await nextHop.stop();
      return work().finally(async () => (nextHop = await startRelay(lab)));
    },
  };
  try {
    let lacksBaselines = daily.groups.includes("line");
    for (const [index, { table, rows, groups }] of planStages(daily).entries()) {
      const deployment = withTable(index === 0 ? "first up" : newTable, table);
      if (!(await measureRows({ [deployment]: () => relay.deploy(table) }, 1))) continue;
      // The baselines run beside the deployed relay, so that they have the same load as the updates.
      if (lacksBaselines)
        await attempt("the baselines", async () => {
          await site.measure({ [emptyUpdate]: await prepareEmptyUpdate(lab, daily.language, cleanUp) });
          await site.measure(await ansibleRow(site, cleanUp, say));
        });
      lacksBaselines = false;
      await site.measure(Object.fromEntries(rows.map((row) => [withTable(row, table), () => tableRows[row](relay)])));
      for (const group of groups) await attempt(group, () => mailMeasures[group](site));
    }
  } finally {
    await nextHop.stop();
  }
  console.log(`${formatDaily(goals, figures)}\n`);
  const machine = describeMachine(thisMachine(options.suite, lab.versions));
  console.log(`daily: ${rounds} rounds, ${daily.language}, load ${loadBefore} before, ${load()} after; ${machine}`);
  for (const failure of failures) console.log(`  not measured: ${failure.split("\n")[0]!}`);
  return failures.length === 0;
}

/** Prints the figures, and stores none. Returns whether every row could be measured. */
export async function measureDaily(options: BenchOptions, cleanUp: (() => void)[], say: Say): Promise<boolean> {
  const lab = await labUp({ suite: options.suite, name: dailyLabName, nodes: 2, stage: "installed" }, say);
  try {
    return await measureOn(lab, options, cleanUp, say);
  } finally {
    if (!options.keep) await labDown(dailyLabName);
  }
}
