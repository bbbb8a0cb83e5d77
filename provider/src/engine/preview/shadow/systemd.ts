/** Simulates systemd for a shadow cluster, from the `systemctl` commands that the dry run has skipped. */
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { fullUnitName, shortUnitName } from "../../../pacemaker/model/unit";
import type { Effect } from "../effects";

/** A command that would change a node. The dry run records it instead of running it. */
export interface SkippedCommand {
  readonly node: string;
  readonly argv: readonly string[];
}

/**
 * Returns a `systemctl stop` command for each unit that Pacemaker ran on the node initially, and no longer runs there.
 */
export function stopCommandsForEndedUnits(initial: ClusterStatus, now: ClusterStatus, node: string): SkippedCommand[] {
  const runsNow = new Set(unitsOn(now, node));
  return unitsOn(initial, node)
    .filter((unit) => !runsNow.has(unit))
    .map((unit) => ({ node, argv: ["/usr/bin/systemctl", "stop", unit] }));
}

const unitsOn = ({ resources }: ClusterStatus, node: string): string[] =>
  [...resources.values()].flatMap(({ agent, nodes }) =>
    agent.startsWith("systemd:") && nodes.includes(node)
      ? [fullUnitName(shortUnitName(agent.slice("systemd:".length)))]
      : [],
  );

/** Rewrites the output of `systemctl show` as if the skipped commands had stopped or disabled their units. */
export function rewriteSystemctlShow(text: string, node: string, skippedCommands: readonly SkippedCommand[]): string {
  const nodeCommands = skippedCommands.filter(
    (command) => command.node === node && command.argv[0]?.endsWith("/systemctl"),
  );
  if (nodeCommands.length === 0) return text;
  return text
    .split("\n\n")
    .map((block) => {
      const unitNames = new Set([...block.matchAll(/^(?:Id|Names)=(.*)$/gm)].flatMap(([, names]) => names!.split(" ")));
      const words = nodeCommands.filter(({ argv }) => unitNames.has(argv.at(-1)!)).flatMap(({ argv }) => argv);
      const isDisabled = words.includes("disable");
      const isStopped = words.includes("stop") || words.includes("--now");
      return block
        .replace(/^ActiveState=.*$/m, (line) => (isStopped ? "ActiveState=inactive" : line))
        .replace(/^UnitFileState=enabled.*$/m, (line) => (isDisabled ? "UnitFileState=disabled" : line));
    })
    .join("\n\n");
}

/** Returns a stop effect for each unit that is stopped on the nodes so that Pacemaker can take control of it. */
export function stoppedUnitEffects(skippedCommands: readonly SkippedCommand[]): Effect[] {
  const stopped = new Map<string, SkippedCommand>();
  for (const skipped of skippedCommands) {
    const [program = "", verb, ...words] = skipped.argv;
    if (!program.endsWith("/systemctl")) continue;
    const key = `${skipped.node} ${words.at(-1)}`;
    // If the change is refused later, its rollback starts the unit again.
    if (verb === "start" || verb === "enable") stopped.delete(key);
    // A wrapper that is stopped alone has no process.
    else if (words.includes("--job-mode=ignore-dependencies")) continue;
    else if (verb === "stop" || words.includes("--now")) stopped.set(key, skipped);
  }
  const units = groupNodesBy([...stopped.values()], ({ argv }) => argv.at(-1)!);
  return [...units].map(([resource, from]) => ({ resource, what: "stops", from, to: [], isUnit: true }));
}

/** Formats each distinct command with its nodes: "systemctl disable --now postfix.service on node-01, node-02". */
export function formatSkippedCommands(skippedCommands: readonly SkippedCommand[]): string[] {
  const commands = groupNodesBy(skippedCommands, ({ argv: [program = "", ...words] }) =>
    [program.split("/").at(-1), ...words].join(" "),
  );
  return [...commands].map(([command, nodes]) => `${command} on ${nodes.join(", ")}`);
}

function groupNodesBy(
  skippedCommands: readonly SkippedCommand[],
  keyOf: (skipped: SkippedCommand) => string,
): Map<string, string[]> {
  const nodes = new Map<string, string[]>();
  for (const skipped of skippedCommands) {
    const known = nodes.get(keyOf(skipped)) ?? [];
    nodes.set(keyOf(skipped), [...new Set([...known, skipped.node])].sort());
  }
  return nodes;
}
