/** The labs of the tests. They have names of their own, so that a lab that a person works with is left alone. */
import { after, before, beforeEach, describe, type TestContext } from "node:test";
import { labDown, labReset, labUp, type Lab, type Stage, type Suite } from "../../lab";
import { FileCluster, restoreLiveCluster } from "./fileCluster";
import { InProcessHost } from "./inProcess";
import type { TestLab } from "./project";
import { elapsedTimes, processorTimes, processorTimesSince, timed } from "./timing";

const upMinutes = 12; // with an empty cache, a lab's base is made first

/** The name includes the file's lane, by which the runner finds the lab and takes it down. */
export function testLabName(kind: string): string {
  return `tests${process.env.PACEMAKER_TEST_LANE ?? ""}-${kind}`;
}

/** @param nodes the number of nodes, if it is not the usual one; such a lab has a name of its own */
export function bringUp(suite: Suite, nodes?: number): Promise<Lab> {
  const name = [testLabName(suite), nodes].filter(Boolean).join("-");
  return timed("lab boot", async () => {
    const lab = await labUp({ suite, name, nodes }, (line) => console.log(`lab ${name}: ${line}`));
    await restoreLiveCluster(lab);
    return lab;
  });
}

interface LabInUse {
  lab: TestLab;
  reset: () => Promise<void>;
  /** Leaves nothing running that would compete with the next suite, and prints where the time went. */
  finish: () => Promise<void>;
}

/** Brings a lab up, and returns it with a function that prints where the time has gone since. */
async function bringUpTimed(suite: Suite): Promise<{ lab: Lab; printTimes: () => void }> {
  const started = performance.now();
  const lab = await bringUp(suite);
  const processorBefore = processorTimes(lab);
  const printTimes = (): void => {
    console.log(elapsedTimes(started));
    console.log(processorTimesSince(lab, processorBefore));
  };
  return { lab, printTimes };
}

async function useLab(suite: Suite): Promise<LabInUse> {
  const { lab, printTimes } = await bringUpTimed(suite);
  const reset = (): Promise<void> => timed("lab reset", () => labReset(lab));
  const inProcess = new InProcessHost(lab, { keepsConnections: false });
  return {
    lab: { ...lab, inProcess },
    reset,
    finish: async () => {
      await inProcess.stop();
      await reset();
      printTimes();
    },
  };
}

async function useFileCluster(suite: Suite): Promise<LabInUse> {
  const { lab, printTimes } = await bringUpTimed(suite);
  await timed("lab reset", () => labReset(lab));
  const cluster = await FileCluster.start(lab);
  const inProcess = new InProcessHost(lab, { keepsConnections: true });
  return {
    lab: { ...lab, inProcess },
    reset: () => timed("lab reset", () => cluster.reset()),
    finish: async () => {
      await inProcess.stop();
      await cluster.stop();
      printTimes();
    },
  };
}

/**
 * A suite of tests on one lab. The lab is brought up first, and is as fresh as after an installation before each test.
 *
 * @param tests declares the tests; they call `lab()` inside
 */
export function onLab(suite: Suite, what: string, tests: (lab: () => Lab) => void): void {
  describeOn(useLab, suite, what, tests);
}

/**
 * Like `onLab`, for tests of configuration logic. The cluster is file-backed (see fileCluster/index.ts).
 */
export function onFileCluster(suite: Suite, what: string, tests: (lab: () => Lab) => void): void {
  describeOn(useFileCluster, suite, what, tests);
}

function describeOn(
  use: (suite: Suite) => Promise<LabInUse>,
  suite: Suite,
  what: string,
  tests: (lab: () => Lab) => void,
): void {
  describe(`${what} (${suite})`, { concurrency: false }, () => {
    let found: LabInUse | undefined;
    const inUse = (): LabInUse => {
      if (!found) throw new Error(`The lab for ${suite} is not up.`);
      return found;
    };
    before(
      async () => {
        found = await use(suite);
      },
      { timeout: upMinutes * 60_000 },
    );
    beforeEach(() => inUse().reset(), { timeout: 120_000 });
    tests(() => inUse().lab);
    after(() => found?.finish(), { timeout: 120_000 });
  });
}

/**
 * A lab that is reset now and when the test ends. This is for a test whose subtests build on each other: `onLab` resets
 * in a `beforeEach` hook, which Node also runs before each subtest.
 */
export async function freshLab(t: TestContext, suite: Suite): Promise<Lab> {
  const { lab, reset, finish } = await useLab(suite);
  t.after(finish);
  await reset();
  return lab;
}

/** Like `freshLab`, on the file-backed cluster. */
export async function freshFileCluster(t: TestContext, suite: Suite): Promise<Lab> {
  const { lab, finish } = await useFileCluster(suite);
  t.after(finish);
  return lab;
}

/** New machines that form no cluster. They cannot be reset, so each test gets its own, which end with it. */
export async function freshMachines(
  t: TestContext,
  suite: Suite,
  stage: Exclude<Stage, "cluster">,
  nodes: number,
): Promise<TestLab> {
  const name = testLabName("machines");
  await labDown(name);
  t.after(() => labDown(name));
  const lab = await timed("lab boot", () => labUp({ suite, name, nodes, stage }, console.log));
  const inProcess = new InProcessHost(lab, { keepsConnections: false });
  t.after(() => inProcess.stop());
  return { ...lab, inProcess };
}
