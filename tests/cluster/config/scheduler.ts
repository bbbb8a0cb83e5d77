/** Asks the scheduler where resources would run after some commands, on a copy of the CIB. */
import type { Lab } from "../../../lab";
import { sh } from "../../../harness/postfix/stack";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";

export const location = (resource: string, node: string, score: number | string) =>
  `cibadmin --create --scope constraints --xml-text '<rsc_location id="${resource}-${node}" rsc="${resource}" node="${node}" score="${score}"/>'`;
export const standby = (node: string) => `crm_attribute --node ${node} --name standby --update on`;
export const stickiness = (score: number | string) =>
  `crm_attribute --type rsc_defaults --name resource-stickiness --update ${score}`;

export const advance = `crm_simulate --xml-file "$CIB_file" --simulate --save-output "$CIB_file.next"; mv "$CIB_file.next" "$CIB_file"`;

/** The commands that put the stack on a node, and leave no constraint. */
export const runningOn = (node: string) => [
  location("smtp_ip", node, "INFINITY"),
  advance,
  `cibadmin --delete --xml-text '<rsc_location id="smtp_ip-${node}"/>'`,
];

/** Returns the nodes of each resource. */
export async function placementAfter(lab: Lab, commands: readonly string[]): Promise<(id: string) => string[]> {
  const script = `cibadmin --query >/run/copy.xml; export CIB_file=/run/copy.xml
    { ${[...commands, advance].join("\n")}; } >/dev/null
    crm_mon --output-as=xml --inactive`;
  const { resources } = parseStatus(await sh(lab, "node-01", script));
  return (id) => resources.get(id)!.nodes.toSorted();
}
