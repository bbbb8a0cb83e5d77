import type { ClusterStatus } from "../../model/status";
import { fullUnitName, shortUnitName } from "../../model/unit";
import type { Effect } from "../effects";

/** What would run on a node, and is no look. */
export interface Aside {
  readonly node: string;
  readonly argv: readonly string[];
}

/** The units that Pacemaker ran on a node at first, and runs there no longer: they have ended as if they had been stopped. */
export function endedOn(
  first: ClusterStatus,
  now: ClusterStatus,
  node: string,
): Aside[] {
  const runsNow = new Set(unitsOn(now, node));
  return unitsOn(first, node)
    .filter((unit) => !runsNow.has(unit))
    .map((unit) => ({ node, argv: ["/usr/bin/systemctl", "stop", unit] }));
}

const unitsOn = ({ resources }: ClusterStatus, node: string): string[] =>
  [...resources.values()].flatMap(({ agent, nodes }) =>
    agent.startsWith("systemd:") && nodes.includes(node)
      ? [fullUnitName(shortUnitName(agent.slice("systemd:".length)))]
      : [],
  );

/** Changes what `systemctl show` printed of the units that were stopped or disabled as if the commands had run. */
export function rewriteShown(
  text: string,
  node: string,
  asides: readonly Aside[],
): string {
  const here = asides.filter(
    (one) => one.node === node && one.argv[0]?.endsWith("/systemctl"),
  );
  if (here.length === 0) return text;
  return text
    .split("\n\n")
    .map((block) => {
      const named = new Set(
        [...block.matchAll(/^(?:Id|Names)=(.*)$/gm)].flatMap(([, names]) =>
          names!.split(" "),
        ),
      );
      const words = here
        .filter(({ argv }) => named.has(argv.at(-1)!))
        .flatMap(({ argv }) => argv);
      const isDisabled = words.includes("disable");
      const isStopped = words.includes("stop") || words.includes("--now");
      return block
        .replace(/^ActiveState=.*$/m, (line) =>
          isStopped ? "ActiveState=inactive" : line,
        )
        .replace(/^UnitFileState=enabled.*$/m, (line) =>
          isDisabled ? "UnitFileState=disabled" : line,
        );
    })
    .join("\n\n");
}

/** The units that are stopped on the nodes, since only Pacemaker may run them from then on. */
export function stoppedUnits(asides: readonly Aside[]): Effect[] {
  const stopped = new Map<string, Aside>();
  for (const aside of asides) {
    const [program = "", verb, ...words] = aside.argv;
    if (!program.endsWith("/systemctl")) continue;
    const key = `${aside.node} ${words.at(-1)}`;
    // What is refused in the end starts them again.
    if (verb === "start" || verb === "enable") stopped.delete(key);
    else if (verb === "stop" || words.includes("--now"))
      stopped.set(key, aside);
  }
  const units = nodesBy([...stopped.values()], ({ argv }) => argv.at(-1)!);
  return [...units].map(([resource, from]) => ({
    ...{ resource, what: "stops", from, to: [], isUnit: true },
  }));
}

/** "systemctl disable --now postfix.service on node-01, node-02". */
export function asidesInWords(asides: readonly Aside[]): string[] {
  const commands = nodesBy(asides, ({ argv: [program = "", ...words] }) =>
    [program.split("/").at(-1), ...words].join(" "),
  );
  return [...commands].map(
    ([command, nodes]) => `${command} on ${nodes.join(", ")}`,
  );
}

function nodesBy(
  asides: readonly Aside[],
  keyOf: (aside: Aside) => string,
): Map<string, string[]> {
  const nodes = new Map<string, string[]>();
  for (const aside of asides) {
    const known = nodes.get(keyOf(aside)) ?? [];
    nodes.set(keyOf(aside), [...new Set([...known, aside.node])].sort());
  }
  return nodes;
}
