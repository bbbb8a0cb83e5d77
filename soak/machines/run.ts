/** Runs the steps of the soak on virtual machines, and prints how each went. */
import { readFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { describeLab, healNode, labDown, labUp, resetsOf, startNode, waitBooted, type Lab, type Log } from "../../lab";
import { nodePaths } from "../../lab/paths";
import type { SoakOptions } from "../arguments";
import { clusterNodes, type StepName } from "./plan";
import { openProject } from "./project";
import { steps, type Scene } from "./steps";
import { Watch } from "./watch";

/** The last node is the quorum device. It is a container, because it needs no kernel of its own. */
async function newMachines(name: string, say: Log): Promise<Lab> {
  await labDown(name);
  const virtual = clusterNodes.length;
  return labUp({ name, suite: "bookworm", stage: "bare", nodes: virtual + 1, virtual }, say);
}

/** A step that failed may have left a node without its network or its power. */
async function keptMachines(name: string, say: Log): Promise<Lab> {
  const lab = describeLab(name);
  if (!lab) throw new Error(`There are no kept machines in the lab ${name}. Run the soak with --keep and no --from.`);
  say("connecting the kept machines, switching them on, and waiting for their sshd");
  for (const node of lab.nodes) {
    await healNode(lab, node.name);
    await startNode(lab, node.name);
  }
  await waitBooted(lab, lab.nodes);
  return lab;
}

async function holds(name: StepName, scene: Scene): Promise<boolean> {
  const { watch, say } = scene;
  say(`step ${name}: ${steps[name].title}`);
  try {
    await steps[name].run(scene);
    watch.assertNoOtherReset();
    say(`step ${name} holds`);
    return true;
  } catch (error) {
    say(`step ${name} DOES NOT HOLD: ${(error as Error).message}`);
    return false;
  }
}

/** The consoles go with the lab, and often have the only record of why a node was reset. */
function showConsoles(lab: Lab): void {
  for (const node of clusterNodes) {
    const path = nodePaths(lab.name, node).console;
    const lines = stripVTControlCharacters(readFileSync(path, "utf8"))
      .trim()
      .split(/[\r\n]+/);
    console.log([`The end of ${path}:`, ...lines.slice(-15)].join("\n    "));
  }
}

/** Returns the exit code. It stops at the first step that does not hold. The caller takes the lab down. */
export async function machineSteps(labName: string, options: SoakOptions, say: Log): Promise<number> {
  const started = Date.now();
  const lab = await (options.steps.includes("boot") ? newMachines : keptMachines)(labName, say);
  const project = await openProject(lab, say);
  let held = 0;
  for (const name of options.steps) {
    if (!(await holds(name, { lab, project, say, watch: new Watch(lab, say) }))) {
      showConsoles(lab);
      if (options.keep) say(`  once more: npm run soak -- machines --keep --from ${name}`);
      break;
    }
    held += 1;
  }
  const resets = clusterNodes.map((node) => `${node} ${resetsOf(lab, node).filter(({ at }) => at >= started).length}`);
  console.log(`${held} of ${options.steps.length} steps hold (resets: ${resets.join(", ")})`);
  if (options.keep) console.log(`To remove the machines: npm run lab -- down --name ${labName}`);
  return held === options.steps.length ? 0 : 1;
}
