/** The command `npm run soak`. */
import { appendFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  labDown,
  labDownAtOnce,
  labObstacles,
  labReset,
  labUp,
  obstaclesMessage,
  requireLab,
  type Lab,
  type Suite,
} from "../lab";
import { endRunning } from "../harness/cluster/pulumi";
import { formatTable } from "../provider/src/cli/format/table";
import { parseArguments, usage, type SoakOptions } from "./arguments";
import { chaos } from "./chaos/run";
import { corosyncRounds } from "./corosync/run";
import { changeRounds } from "./mail/changes/run";
import { deliveryRounds } from "./mail/delivery/run";
import { intakeRounds } from "./mail/intake/run";
import { networkRounds } from "./mail/network/run";
import { refusalRounds } from "./mail/refusals/run";
import { machineRounds } from "./machines/run";
import { columns, mailThroughFailovers, row } from "./gateway/run";
import { tally } from "./preview/verdict";
import { hasPassed, type PreviewReport } from "./preview/report";
import { previews } from "./preview/run";
import { properties } from "./properties/run";
import { runScenarios } from "./runScenarios";
import { operationsRounds } from "./mail/operations/run";
import { splitRounds } from "./mail/splits/run";

const started = Date.now();

function say(line: string): void {
  const seconds = ((Date.now() - started) / 1000).toFixed(0).padStart(6);
  console.log(`${seconds} s  ${line}`);
}

async function chaosRounds(lab: Lab, options: SoakOptions): Promise<number> {
  const { seed, kinds } = options;
  const { suite } = lab;
  const log = options.log ?? join(tmpdir(), `soak-chaos-${seed}.log`);
  const failed: number[] = [];
  const reports = { passed: 0 };
  const plan = { ...options, nodes: lab.nodes.length };
  say(`seed ${seed}; the output is logged to ${log}`);
  await chaos(lab, plan, say, (report) => {
    const { round, seconds, wrong, outputs, codes } = report;
    appendFileSync(log, `${JSON.stringify({ seed, suite, ...report })}\n`);
    const ended = Object.entries(codes).map(([name, code]) => `${name} ${code}`);
    say(
      `  ${wrong.length === 0 ? "passed" : "FAILED"} after ${seconds.toFixed(0)} s (codes under faults: ${ended.join(", ")})`,
    );
    if (wrong.length === 0) {
      reports.passed += 1;
      return;
    }
    failed.push(round.number);
    say(`  seed ${seed}, round ${round.number}:`);
    for (const line of [...wrong, ...outputs]) console.log(line);
    const only = (kinds ?? []).map((kind) => ` --fault "${kind}"`).join("");
    say(
      `  to repeat: npm run soak -- chaos --suite ${suite} --seed ${seed} --from ${round.number} --rounds 1${only}${options.isQuick ? " --quick" : ""}`,
    );
  });
  console.log(
    `${reports.passed} rounds passed, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(", ")}` : ""} (seed ${seed}, ${suite})`,
  );
  return failed.length === 0 ? 0 : 1;
}

async function propertyCases(lab: Lab, options: SoakOptions): Promise<number> {
  const { seed, rounds, path } = options;
  const { suite } = lab;
  let count = 0;
  say(`seed ${seed}`);
  try {
    await properties(
      lab,
      { seed, rounds, ...(path === undefined ? {} : { path }) },
      ({ pieces, lifecycle, steps, wrong }) => {
        count += 1;
        say(`${count}: ${pieces.join(", ")}; ${JSON.stringify(lifecycle)}`);
        for (const line of [...steps, ...wrong]) console.log(`          ${line}`);
      },
    );
  } catch (error) {
    const { cause } = error as Error;
    console.log((error as Error).message.split("\n").slice(0, 2).join("\n"));
    console.log(cause instanceof Error ? cause.message : "");
    console.log(`to repeat: npm run soak -- properties --suite ${suite} --seed ${seed} --rounds ${rounds}`);
    return 1;
  }
  console.log(`${count} cases passed (seed ${seed}, ${suite})`);
  return 0;
}

async function previewRounds(lab: Lab, options: SoakOptions): Promise<number> {
  const { seed } = options;
  const { suite } = lab;
  const log = options.log ?? join(tmpdir(), `soak-preview-${seed}.log`);
  const all: PreviewReport[] = [];
  say(`${suite}, seed ${seed}; predictions and results are logged to ${log}`);
  const report = (one: PreviewReport): void => {
    all.push(one);
    appendFileSync(log, `${JSON.stringify({ seed, suite, ...one })}\n`);
    say(`  ${one.verdict}: ${one.happened.join("; ") || "nothing happened"}`);
    if (hasPassed(one)) return;
    say(`  FAILED: seed ${seed}, round ${one.round.number}`);
    for (const text of [...one.wrong, one.programs ?? ""]) console.log(text);
    for (const [what, lines] of Object.entries({
      predicted: one.predicted.map((lines) => lines.join(", or ")),
      warned: one.warned,
      "the update failed": one.output?.split("\n") ?? [],
    }))
      for (const line of lines) console.log(`          ${what}: ${line}`);
    say(`  to repeat: npm run soak -- preview --suite ${suite} --seed ${seed} --from ${one.round.number} --rounds 1`);
  };
  try {
    await previews(lab, options, say, report);
  } finally {
    const count = all.filter(({ verdict }) => verdict === "agrees").length;
    console.log(formatTable(["kind of change", "predicted"], tally(all)));
    console.log(`${count} of ${all.length} were predicted (seed ${seed}, ${suite})`);
    const others = all.filter(
      ({ verdict, output, predicted, happened }) =>
        verdict === "agrees" && output === undefined && predicted.some(([first = ""]) => !happened.includes(first)),
    );
    console.log(
      `${others.length} of them matched an alternative prediction: another node, or a return to the same node`,
    );
    const blind = all.filter(({ verdict }) => verdict === "blind spot");
    console.log(`${blind.length} others depended on a promotion, which the preview cannot predict`);
    const failed = all.filter((one) => !hasPassed(one));
    const numbers = failed.map(({ round }) => round.number).join(", ");
    console.log(`${all.length - failed.length} rounds passed, ${failed.length} failed${numbers && `: ${numbers}`}`);
  }
  return all.every(hasPassed) ? 0 : 1;
}

/** Prints the table after each stack, so that an interrupted run still shows its results. */
async function gatewayRuns(lab: Lab, options: SoakOptions): Promise<number> {
  let code = 0;
  for (const standby of options.standbys) {
    await labReset(lab);
    const runs = await mailThroughFailovers(lab, { standby, messages: options.messages }, say);
    mailRows.push(...runs.map((run) => row(lab.suite, run)));
    console.log(formatTable(columns, mailRows));
    const wrong = runs.flatMap(({ verdict }) => verdict.wrong);
    for (const line of wrong) console.log(line);
    if (wrong.length > 0) code = 1;
  }
  return code;
}

const mailRows: string[][] = [];

/** The intake rounds come last, because they leave the queue on a file system that a power cut empties. */
async function mailRounds(lab: Lab, options: SoakOptions): Promise<number> {
  const rounds = {
    network: networkRounds,
    delivery: deliveryRounds,
    changes: changeRounds,
    refusals: refusalRounds,
    intake: intakeRounds,
  };
  let code = 0;
  for (const kind of options.mailKinds)
    if (kind !== "operations" && kind !== "splits") code = (await rounds[kind](lab, options, say)) || code;
  return code;
}

const work = {
  chaos: chaosRounds,
  properties: propertyCases,
  preview: previewRounds,
  mail: mailRounds,
  gateway: gatewayRuns,
};

/** Removes the lab on a signal, before the harness's handler ends the process. */
function removeLabOnSignal(name: string): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.prependOnceListener(signal, () => {
      endRunning();
      labDownAtOnce(name, signal);
    });
}

/** Runs that differ in their suite, size, seed or first round have labs of different names, and can run at once. */
async function runSplits(suite: Suite, options: SoakOptions): Promise<number> {
  let code = 0;
  for (const nodes of options.sizes) {
    const name = `splits-${suite}-${nodes}-${options.seed % 1e6}-${options.from % 1e4}`;
    if (!options.keep) removeLabOnSignal(name);
    try {
      code = (await splitRounds({ name, suite, nodes }, options, say)) || code;
    } finally {
      endRunning();
      if (!options.keep) await labDown(name);
    }
  }
  return code;
}

async function runOnLab(suite: Suite, options: SoakOptions): Promise<number> {
  if (options.part === "mail" && options.mailKinds.includes("splits")) return runSplits(suite, options);
  // Mail soaks with different seeds or first rounds can run at once.
  const labName = `soak-${options.part}-${suite}${options.part === "mail" ? `-${options.seed % 1e6}-${options.from % 1e4}` : ""}`;
  if (!options.keep && options.lab === undefined) removeLabOnSignal(labName);
  try {
    if (options.part === "corosync") return await corosyncRounds(labName, suite, options, say);
    if (options.part === "machines") return await machineRounds(options.lab ?? labName, suite, options, say);
    if (options.part === "mail" && options.mailKinds.includes("operations"))
      return await operationsRounds(labName, suite, options, say);
    const nodes = options.part === "mail" ? 2 : undefined;
    const lab = options.lab ? requireLab(options.lab) : await labUp({ suite, name: labName, nodes }, say);
    return await work[options.part](lab, options);
  } finally {
    endRunning();
    if (!options.keep && options.lab === undefined) await labDown(labName);
  }
}

async function main(): Promise<number> {
  if (process.argv[2] === "scenarios") {
    // The harness would end the process at once, before the labs of the scenarios are taken down.
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.removeAllListeners(signal);
    return runScenarios(process.argv.slice(3));
  }
  let options: SoakOptions;
  try {
    options = parseArguments(process.argv.slice(2));
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${usage}`);
    return 2;
  }
  if (options.help) {
    console.log(usage);
    return 0;
  }
  const obstacles = labObstacles();
  if (obstacles.length > 0) {
    console.error(obstaclesMessage(obstacles));
    return 1;
  }
  // A given lab has one suite.
  const suites = options.lab === undefined ? options.suites : options.suites.slice(0, 1);
  let code = 0;
  for (const suite of suites) code = (await runOnLab(suite, options)) || code;
  return code;
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    console.error(error);
    process.exit(1);
  },
);
