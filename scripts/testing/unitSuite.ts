/**
 * Runs unit test files in this process, each as a suite with a fake clock of its own, so that the provider is loaded
 * only once. PACEMAKER_UNIT_FILES has their paths, one in each line.
 */
import { createRequire } from "node:module";
import { resolve, sep } from "node:path";
import { after, before, describe } from "node:test";
import { startFakeClock } from "./clock";

/** The limit for one file, in real time. */
const TIMEOUT = 5 * 60_000;

const load = createRequire(__filename);

/** Gives the next file its own instances of the modules in tests/, some of which have state. */
function forgetTestModules(): void {
  const folder = resolve("tests") + sep;
  for (const path of Object.keys(load.cache)) if (path.startsWith(folder)) delete load.cache[path];
}

for (const file of process.env.PACEMAKER_UNIT_FILES?.split("\n") ?? [])
  describe(file, { timeout: TIMEOUT }, () => {
    let stopClock: () => void;
    before(() => {
      stopClock = startFakeClock();
    });
    forgetTestModules();
    load(resolve(file));
    after(() => stopClock());
  });
