/** What a preview of addresses in groups of five costs: where all of them are new, and where all of them change. */
import { labReset, type Lab } from "../lab";
import { idle } from "./handlers";
import type { Way } from "./measure";
import { BenchProject, type Run } from "./project";
import { patchIn, program, questions, remoteCommands } from "./scale";

export async function previewWays(
  lab: Lab,
  sizes: readonly number[],
  cleanUp: (() => void)[],
): Promise<Way[]> {
  await labReset(lab);
  const ways = sizes.flatMap((size) => {
    const name = `preview of ${size}`;
    return [
      wayOf(lab, size, `${name}, nobody looks`, cleanUp, {
        [idle]: "check diff",
      }),
      wayOf(lab, size, name, cleanUp, { PACEMAKER_DEBUG: "1" }),
    ];
  });
  return Promise.all([wayOf(lab, 0, "an empty preview", cleanUp), ...ways]);
}

async function wayOf(
  lab: Lab,
  size: number,
  name: string,
  cleanUp: (() => void)[],
  env: Record<string, string> = {},
): Promise<Way> {
  const project = await BenchProject.make(lab, program(size), cleanUp, env);
  return {
    name,
    run: async () => figuresOf(name, await project.run("preview"), env),
  };
}

/** Makes that many, and has each of them get another interval of its monitor. */
export async function changeWays(
  lab: Lab,
  size: number,
  cleanUp: (() => void)[],
): Promise<Way[]> {
  await labReset(lab);
  await patchIn(lab, size);
  // Only the state is to be made, and Pulumi would write all of it after each resource.
  const project = await BenchProject.make(lab, program(size), cleanUp, {
    PULUMI_SKIP_CHECKPOINTS: "true",
    [idle]: "create",
  });
  await project.run("up");
  const way = (name: string, env: Record<string, string>): Way => ({
    name,
    async run() {
      project.change(program(size, { monitorInterval: "45s" }), env);
      return figuresOf(name, await project.run("preview"), env);
    },
  });
  const name = `preview of ${size} changes`;
  return [
    way(`${name}, nobody looks`, { [idle]: "check diff", PACEMAKER_DEBUG: "" }),
    way(name, { [idle]: "", PACEMAKER_DEBUG: "1" }),
  ];
}

function figuresOf(
  name: string,
  seen: Run,
  env: Record<string, string>,
): Record<string, number> {
  return {
    [name]: seen.outcome.seconds,
    ...(env.PACEMAKER_DEBUG === "1"
      ? {
          [`${name}: remote commands`]: remoteCommands(seen),
          [`${name}: questions asked by them`]: questions(seen),
        }
      : {}),
  };
}
