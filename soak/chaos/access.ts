/** Changes the addresses and the key of the stacks' connection between two rounds. The former ones stop working. */
import type { Lab } from "../../lab";
import { replaceAccess } from "../../harness/cluster/access";
import type { Project } from "../../harness/cluster/project";
import { happenedSince, momentOf } from "../../harness/life/happened";
import { settled } from "../preview/manualChanges";

/** Returns the problems: each `up` has to store the new connection, and nothing may start, stop or move. */
export async function changeAccess(lab: Lab, projects: readonly Project[], round: number): Promise<string[]> {
  await settled(lab);
  const before = await momentOf(lab);
  const connection = await replaceAccess(lab, round);
  for (const project of projects) project.useConnection(connection);
  const outcomes = await Promise.all(projects.map((project) => project.up()));
  return [
    ...outcomes
      .filter(({ code, changes }) => code !== 0 || !changes.update)
      .map(({ output }) => `the new connection was not stored:\n${output}`),
    ...(await happenedSince(lab, before)).map((effect) => `with the new connection, ${effect}`),
  ];
}
