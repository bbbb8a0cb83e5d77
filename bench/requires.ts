/** What `requires` adds to a planned failover, beside the time that the required services need to stop and start. */
import type { Lab } from "../lab";
import { cib, onNode, whereAre } from "../tests/cluster/harness";
import { all } from "../tests/cluster/harness/xml";
import { drill, LabStack } from "./failover";
import { runInterleaved, type Figures } from "./measure";
import { BenchProject } from "./project";
import { requiresFigures } from "./requiresFigures";

/** The services of examples/mail-gateway. They run as Debian installs them, so that only `requires` differs. */
const units = ["amavis", "dovecot", "opendkim"];

/** One `pulumi up` leads from each to the next. */
const setups = [
  ["cold", "without"],
  ["cold", "with"],
  ["hot", "with"],
  ["hot", "without"],
] as const;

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
  for (const [standby, variant] of setups) {
    const name: string = requiresFigures[standby][variant];
    const run = (): Promise<Record<string, number>> =>
      stack.with({ standby, requires: variant === "with" ? units : undefined }, async () => {
        await preventMoveBack(lab);
        const { outageMs } = await drill(lab, "standby", []);
        const measured = { [name]: outageMs / 1000 };
        if (name === requiresFigures.cold.with) {
          measured[requiresFigures.byPacemaker] = await secondsByPacemaker(lab);
          measured[requiresFigures.bySystemctl] = await secondsBySystemctl(lab);
        }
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

/** Prints how many nanoseconds it takes to start the units, and to stop them once amavis has loaded and listens. */
const startAndStop = `
timed() { began=$(date +%s%N); for unit in ${units.join(" ")}; do systemctl "$1" "$unit"; done; echo $(($(date +%s%N) - began)); }
timed start
timeout 30 sh -c 'until ss -Hltn sport = :10024 | grep -q .; do sleep 0.1; done'
timed stop
`;

/** Starts and stops the services on a passive node, where Pacemaker does not monitor them. */
async function secondsBySystemctl(lab: Lab): Promise<number> {
  const active = await whereAre(lab, ["smtp_ip"]);
  const passive = lab.nodes.find(({ name }) => name !== active)!;
  const [start, stop] = (await onNode(lab, passive.name, "/bin/sh", "-ec", startAndStop)).split("\n");
  return (Number(start) + Number(stop)) / 1e9;
}
