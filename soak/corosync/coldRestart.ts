/** Switches all nodes off and on again. */
import { startNode, stopNode, type Lab } from "../../lab";
import { namesOf } from "../../harness/formation/support";
import { banner, eventually } from "../../harness/cluster";
import { readPacemaker, readVotes } from "./observe";
import type { Program } from "./program";
import { judgePacemaker, judgeVotes } from "./verdict";

const boundSeconds = 180;

/** @throws if the nodes do not come back with quorum, or the service does not greet. */
export async function coldRestart(lab: Lab, program: Program): Promise<void> {
  const names = namesOf(...program.nodes);
  await Promise.all(names.map((name) => stopNode(lab, name)));
  for (const name of names) await startNode(lab, name);
  await banner(lab, boundSeconds);
  await eventually(
    "all nodes to be online with all votes",
    async () => {
      const wrong = judgePacemaker(program, await readPacemaker(lab));
      for (const name of names) wrong.push(...judgeVotes(program, await readVotes(lab, name)));
      if (wrong.length > 0) throw new Error(wrong.join(" "));
      return true;
    },
    boundSeconds,
  );
}
