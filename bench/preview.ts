/** What a preview of addresses in groups of five costs: where all of them are new, and where all of them change. */
import { labReset, type Lab } from "../lab";
import { idle } from "./handlers";
import type { Benchmark } from "./measure";
import { BenchProject } from "./project";
import { patchIn, program, questions, remoteCommands } from "./scale";

export async function previewBenchmarks(lab: Lab, size: number, cleanUp: (() => void)[]): Promise<Benchmark[]> {
  await labReset(lab);
  const empty = await BenchProject.make(lab, program(0), cleanUp);
  const project = await BenchProject.make(lab, program(size), cleanUp);
  return [
    {
      name: "an empty preview",
      run: async () => ({ "an empty preview": (await empty.run("preview")).outcome.seconds }),
    },
    ...withBaseline(`preview of ${size}`, project, program(size)),
  ];
}

/** Makes that many, and has each of them get another interval of its monitor. */
export async function changeBenchmarks(lab: Lab, size: number, cleanUp: (() => void)[]): Promise<Benchmark[]> {
  await labReset(lab);
  await patchIn(lab, size);
  // Only the state is to be made, and Pulumi would write all of it after each resource.
  const project = await BenchProject.make(lab, program(size), cleanUp, {
    PULUMI_SKIP_CHECKPOINTS: "true",
    [idle]: "create",
  });
  await project.run("up");
  const changed = program(size, { monitorInterval: "45s" });
  return withBaseline(`preview of ${size} changes`, project, changed);
}

/**
 * A preview and its baseline: the same program, state and provider, whose check and diff return at once. A round counts
 * only if the baseline ran no remote command, and the real preview ran some.
 */
function withBaseline(name: string, project: BenchProject, text: string): Benchmark[] {
  const preview = (idleHandlers: string) => {
    project.change(text, { [idle]: idleHandlers, PACEMAKER_DEBUG: "1" });
    return project.run("preview");
  };
  const baseline = `${name}, no cluster contacted`;
  return [
    {
      name: baseline,
      async run() {
        const run = await preview("check diff");
        if (remoteCommands(run) + questions(run) > 0) throw new Error("the baseline has contacted the cluster");
        return { [baseline]: run.outcome.seconds };
      },
    },
    {
      name,
      async run() {
        const run = await preview("");
        if (remoteCommands(run) === 0) throw new Error("the preview has not reached the cluster");
        return {
          [name]: run.outcome.seconds,
          [`${name}: remote commands`]: remoteCommands(run),
          [`${name}: questions asked by them`]: questions(run),
        };
      },
    },
  ];
}
