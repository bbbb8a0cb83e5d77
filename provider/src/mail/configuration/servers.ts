/** Finds the resources of the cluster and of the program that may provide a server for Postfix. */
import { isIP } from "node:net";
import type { FilesNode } from "../../engine/files/inspect";
import type { KnownProgram } from "../../engine/manifest/knownProgram";
import { primitivesDeclared } from "../../engine/manifest/queries";
import { isAddressAgent } from "../../pacemaker/model/addresses";
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { postfixInstanceOfUnit } from "../model/instance";
import type { TrialSituation } from "./model/expectation";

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
