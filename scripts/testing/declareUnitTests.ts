/**
 * Runs unit test files in this process, each as a suite with a fake clock of its own, so that the provider is loaded
 * only once. PACEMAKER_UNIT_FILES has their paths, one in each line.
 */
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { after, before, describe, mock } from "node:test";
import { startFakeClock } from "./clock";

/** The limit for one file, in real time. */
const TIMEOUT = 5 * 60_000;

const load = createRequire(__filename);

/** The modules that have state. Each file gets its own instances of them, and of the provider's modules that lead to them. */
const statefulPaths = ["tests", "harness", "provider/src/engine/sdk", "provider/src/cli/plugin"]
  .map((path) => resolve(path))
  .concat(load.resolve("@pulumi/pulumi/proto/provider_grpc_pb"));

function forgetStatefulModules(): void {
  const paths = Object.keys(load.cache);
  const stateful = new Set(paths.filter((path) => statefulPaths.some((start) => path.startsWith(start))));
  const sources = paths.filter((path) => path.startsWith(resolve("provider/src")));
  // The loop also visits the paths that it adds.
  for (const path of stateful)
    for (const source of sources)
      if (load.cache[source]!.children.some(({ filename }) => filename === path)) stateful.add(source);
  for (const path of stateful) delete load.cache[path];
}

/** Gives a file a fake clock and a Pulumi runtime without mocks. Returns the function that cleans up after the file. */
function isolate(): () => void {
  const environment = { ...process.env };
  Reflect.deleteProperty(globalThis, "globalStore");
  const stopClock = startFakeClock();
  return () => {
    mock.reset();
    stopClock();
    for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
    Object.assign(process.env, environment);
  };
}

/** Declares the files of one lane. The files are dealt to the lanes in turn, and the first lane has the number 0. */
export function declareUnitTests({ lane, lanes }: { lane: number; lanes: number }): void {
  const files = (process.env.PACEMAKER_UNIT_FILES?.split("\n") ?? []).filter((_, index) => index % lanes === lane);
  describe("unit tests", () => {
    // The runner may skip the `after` hooks of a file that fails, so the next file or this suite cleans up after it.
    let cleanUp: (() => void) | undefined;
    after(() => cleanUp?.());
    for (const file of files)
      describe(file, { timeout: TIMEOUT }, () => {
        before(() => {
          cleanUp?.();
          cleanUp = isolate();
        });
        forgetStatefulModules();
        load(resolve(file));
      });
  });
}
