/** Finds the resources of the cluster and of the program that may provide a server for Postfix. */
import { isIP } from "node:net";
import type { FilesNode } from "../../files/inspect";
import type { KnownProgram } from "../../manifest/knownProgram";
import { primitivesDeclared } from "../../manifest/queries";
import { isAddressAgent } from "../../model/addresses";
import { isPackageAgent } from "../../model/healthCheck";
import { postfixInstanceOfUnit } from "../../postfix/instance";
import type { TrialSituation } from "../../postfix/trial/expectation";

/** Returns the program's addresses, and each primitive that is not an address, a fence device, Postfix or our agent. */
export function findServerProviders(
  program: KnownProgram,
  { resources }: FilesNode,
): Pick<TrialSituation, "others" | "addresses"> {
  const unitsAndAddresses = program
    .allExclusiveValues()
    .flatMap(([id, values]) => values.map((value) => ({ id, value })));
  const primitives = [
    ...resources,
    ...[...primitivesDeclared(program)].map(([id, { agent }]) => ({ id, agent })),
    ...unitsAndAddresses.flatMap(({ id, value }) => (isIP(value) ? [] : { id, agent: `systemd:${value}` })),
  ];
  return {
    others: primitives.filter(mayBeServer).map(({ id }) => id),
    addresses: unitsAndAddresses.map(({ value }) => value).filter((value) => isIP(value)),
  };
}

function mayBeServer({ id, agent: reported }: { readonly id: string; readonly agent: string }): boolean {
  // crm_mon of Pacemaker 2.0 writes "ocf::heartbeat:IPaddr2".
  const agent = reported.replace("::", ":");
  const isPostfix = postfixInstanceOfUnit(agent.replace(/^.*:/, "")) !== undefined;
  return !isPostfix && !isAddressAgent(agent) && !agent.startsWith("stonith:") && !isPackageAgent({ id, agent });
}
