/** The labs of the tests. They have names of their own, so that a lab that a person works with is left alone. */
import { after, before, beforeEach, describe } from "node:test";
import { labReset, labUp, suites, type Lab, type Suite } from "../../../lab";
import {
  elapsedTimes,
  processorTimes,
  processorTimesSince,
  timed,
  type ProcessorTimes,
} from "./timing";

const upMinutes = 12; // with an empty cache, a lab's base is made first

/** Whether this is `npm run test:all`, which runs the larger variant of a test where there are two. */
export function isFullRun(): boolean {
  return process.env.PACEMAKER_EVERY_SUITE === "1";
}

/** The Debian releases for a test that hardly depends on them: both in `npm run test:all`, and otherwise the given one. */
export function suitesOr(usual: Suite): readonly Suite[] {
  return isFullRun() ? suites : [usual];
}

/** The name includes the file's lane, by which the runner finds the lab and takes it down. */
export function testLabName(kind: string): string {
  return `tests${process.env.PACEMAKER_TEST_LANE ?? ""}-${kind}`;
}

/** @param nodes the number of nodes, if it is not the usual one; such a lab has a name of its own */
export function bringUp(suite: Suite, nodes?: number): Promise<Lab> {
  const name = [testLabName(suite), nodes].filter(Boolean).join("-");
  return timed("lab boot", () =>
    labUp({ suite, name, nodes }, (line) =>
      console.log(`lab ${name}: ${line}`),
    ),
  );
}

/**
 * A suite of tests on one lab. The lab is brought up first, and is as fresh as after an installation before each test.
 *
 * @param tests declares the tests; they call `lab()` inside
 */
export function onLab(
  suite: Suite,
  what: string,
  tests: (lab: () => Lab) => void,
): void {
  describe(`${what} (${suite})`, { concurrency: false }, () => {
    let found: Lab | undefined;
    let started = 0;
    let processorBefore: ProcessorTimes = {};
    const lab = (): Lab => {
      if (!found) throw new Error(`The lab for ${suite} is not up.`);
      return found;
    };
    const reset = (): Promise<void> =>
      timed("lab reset", () => labReset(lab()));
    before(
      async () => {
        started = performance.now();
        found = await bringUp(suite);
        processorBefore = processorTimes(found);
      },
      { timeout: upMinutes * 60_000 },
    );
    beforeEach(reset, { timeout: 120_000 });
    tests(lab);
    after(
      async () => {
        if (!found) return;
        // What the last test left must not keep resources running beside the next lab's.
        await reset();
        console.log(elapsedTimes(started));
        console.log(processorTimesSince(found, processorBefore));
      },
      { timeout: 120_000 },
    );
  });
}
