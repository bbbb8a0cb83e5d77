/** What the tests of `reportCrashes` look at on the nodes. */
import type { Lab } from "../../lab";
import { onEveryNode, onNode } from "./cluster";

export const everywhere = (lab: Lab, text: string): Record<string, string> =>
  Object.fromEntries(lab.nodes.map(({ name }) => [name, text]));

/** By node: our files in systemd's folders, and the drop-in folders of these units. */
export function filesOnNodes(lab: Lab, units: string) {
  return onEveryNode(
    lab,
    `find /etc/systemd/system /run/systemd/system -name '*pulumi-pacemaker*' -o -path '/etc/*/${units}.service.d' | sort`,
  );
}

/** What `filesOnNodes` gives for a node that has the drop-in. */
export function installed(resource: string, unit: string): string {
  const folder = `/etc/systemd/system/${unit}.service.d`;
  const file = `${folder}/pulumi-pacemaker-${resource}`;
  return `${folder}\n${file}.conf\n${file}.sh\n`;
}

/** Whether Pacemaker has a fail count from a report, as opposed to a monitor. Its value depends on Pacemaker's version. */
export async function hasReportedFailure(lab: Lab, resource: string) {
  const status = await onNode(lab, "node-01", "cibadmin", "-Q", "-o", "status");
  return status.includes(`name="fail-count-${resource}#asyncmon_0"`);
}

/** Returns a function that counts the reports that a node has logged from now on. A lab's reset keeps the journal. */
export async function watchReports(lab: Lab) {
  const count = `journalctl --sync; journalctl -b -o cat | grep -c 'ended without a request' || true`;
  const before = await onEveryNode(lab, count);
  return async (node: string) => Number(await onNode(lab, node, "sh", "-c", count)) - Number(before[node]);
}
