/** What `requires` adds to a planned failover, if the services move with Postfix and if they run on every node. */
import type { Lab } from "../lab";
import { cib, onNode } from "../harness/cluster";
import { all } from "../harness/cluster/xml";
import { drill, LabStack } from "./failover";
import { runInterleaved, type Figures } from "./measure";
import { BenchProject } from "./project";
import { requiresFigures } from "./requiresFigures";

/** The services of examples/mail-gateway. They run as Debian installs them, so that only `requires` differs. */
const units = ["amavis", "dovecot", "opendkim"];

interface Setup {
  /** The name of the figure. */
  readonly name: string;
  readonly standby: "cold" | "hot";
  readonly requires?: readonly (string | object)[];
}

/** One `pulumi up` leads from each to the next. The two sides of the ratio are measured one after the other. */
const setups: readonly Setup[] = [
  { name: requiresFigures.cold.with, standby: "cold", requires: units },
  { name: requiresFigures.cold.everyNode, standby: "cold", requires: units.map((unit) => ({ unit, everyNode: true })) },
  { name: requiresFigures.cold.without, standby: "cold" },
  { name: requiresFigures.hot.without, standby: "hot" },
  { name: requiresFigures.hot.with, standby: "hot", requires: units },
];

interface RequiresRun {
  readonly lab: Lab;
  readonly rounds: number;
  readonly figures: Figures;
  readonly cleanUp: (() => void)[];
  readonly say: (line: string) => void;
}

/** Returns what could not be measured, and why. */
export async function measureRequires({ lab, rounds, figures, cleanUp, say }: RequiresRun): Promise<string[]> {
  const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp));
  const failures: string[] = [];
  for (const { name, standby, requires } of setups) {
    const run = (): Promise<Record<string, number>> =>
      stack.with({ standby, requires }, async () => {
        await preventMoveBack(lab);
        await waitUntilIdle(lab);
        const { outageMs } = await drill(lab, "standby", []);
        const measured = { [name]: outageMs / 1000 };
        if (name === requiresFigures.cold.with) measured[requiresFigures.byPacemaker] = await secondsByPacemaker(lab);
        return measured;
      });
    failures.push(...(await runInterleaved([{ name, run }], rounds, figures, say)));
  }
  return failures;
}

/** Without stickiness, each drill would end with a second failover, back to the first node. */
async function preventMoveBack(lab: Lab): Promise<void> {
  const setting = ["--type=rsc_defaults", "--name=resource-stickiness", "--update=100"];
  await onNode(lab, lab.nodes[0]!.name, "crm_attribute", ...setting);
}

/** After a drill, the services start again on the node that was in standby. The next drill must not wait for that. */
async function waitUntilIdle(lab: Lab): Promise<void> {
  await onNode(lab, lab.nodes[0]!.name, "crm_resource", "--wait", "--timeout=60s");
}

/** Adds up the latest stop and start of each service in Pacemaker's history. These times include Pacemaker's wait. */
async function secondsByPacemaker(lab: Lab): Promise<number> {
  const history = all(await cib(lab), "lrm_rsc_op")
    .map(({ attributes }) => attributes)
    .sort((one, other) => Number(other["last-rc-change"]) - Number(one["last-rc-change"]));
  let milliseconds = 0;
  for (const key of units.flatMap((unit) => [`smtp_${unit}_stop_0`, `smtp_${unit}_start_0`])) {
    const latest = history.find((operation) => operation.operation_key === key);
    if (!latest) throw new Error(`Pacemaker's history has no operation ${key}.`);
    milliseconds += Number(latest["exec-time"]);
  }
  return milliseconds / 1000;
}
