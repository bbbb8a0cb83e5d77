/** Checks that the Postfix of a new group in cold standby would listen at the group's addresses. */
import { refusedChange } from "../../common/errors";
import { groupEntries } from "../../common/groups";
import { printable } from "../../common/toolOutput";
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { primitivesDeclared } from "../../engine/manifest/queries";
import type { KnownProgram } from "../../engine/manifest/knownProgram";
import { findListeningProblems, findSmtpPorts } from "../model/listening";
import { postfixInstanceOfUnit } from "../model/instance";
import type { PostfixSetup } from "../comparison/model/sync";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readPlannedSetups } from "../configuration/plannedPostfix";
import type { Inputs } from "../../resources/group/schema";
import { filesystemAgent } from "../../pacemaker/model/mounts";

interface Members {
  readonly addresses: readonly string[];
  readonly instances: readonly string[];
  /** Whether another member may serve the ports, as a proxy in front of Postfix does. */
  readonly hasOtherServer: boolean;
}

function sortMembers(program: KnownProgram, { members, requires = [] }: Inputs): Members {
  const primitives = primitivesDeclared(program);
  const checked = program.checkedResources();
  const found = members.map((id) => {
    const { unit } = (program.declaredAs("systemdResource", id) ?? {}) as { unit?: string };
    const declarations = checked.filter(({ inputs }) => inputs.resourceId === id);
    return {
      addresses: declarations.flatMap(({ type, inputs }) => type.networkAddress?.(inputs)?.ip ?? []),
      instance: unit === undefined ? undefined : postfixInstanceOfUnit(unit),
      isAuxiliary: requires.includes(id) || primitives.get(id)?.agent === filesystemAgent,
    };
  });
  return {
    addresses: found.flatMap(({ addresses }) => addresses),
    instances: found.flatMap(({ instance }) => instance ?? []),
    hasOtherServer: found.some((one) => one.addresses.length === 0 && one.instance === undefined && !one.isAuxiliary),
  };
}

function findReasons({ effective, master }: PostfixSetup, addresses: readonly string[], ports: number[]): string[] {
  const { inet_interfaces: interfaces = "all", inet_protocols: protocols = "all" } = effective;
  const services = Object.values(master);
  const isServed = findSmtpPorts(services.join("\n"), addresses).some((port) => ports.includes(port));
  if (!isServed || holdsUnknown([interfaces, protocols])) return [];
  const parameters = new Map(Object.entries({ inet_interfaces: interfaces, inet_protocols: protocols }));
  return addresses.flatMap((ip) => findListeningProblems({ parameters, services }, ip).map(({ text }) => text));
}

/**
 * Looks at the nodes as they would be with the declared settings. It only warns if the group may work all the same.
 *
 * @throws PacemakerError (conflict) if `listeningPorts` would stay closed on every node.
 */
export async function checkPostfixListens(session: ClusterSession, inputs: Inputs): Promise<void> {
  const { resourceId, standby, listeningPorts = [] } = inputs;
  // The service itself makes a stricter check in hot standby.
  if (standby === "hot" || session.isShadow || listeningPorts.length === 0) return;
  const { addresses, instances, hasOtherServer } = sortMembers(session.program, inputs);
  if (addresses.length === 0 || instances.length !== 1) return;
  // The checks of the service report a Postfix that cannot be read.
  const planned = await readPlannedSetups(session, instances[0]!).catch(() => undefined);
  const nodes = [...(planned?.setups ?? [])].map(([node, setup]) => ({
    node,
    reasons: findReasons(setup, addresses, listeningPorts),
  }));
  const nodesByReason = groupEntries(nodes.flatMap(({ node, reasons }) => reasons.map((one) => [one, node])));
  if (nodesByReason.size === 0) return;
  const text = [
    "Postfix would not accept connections at the address of the group:",
    ...[...nodesByReason].map(([reason, names]) => `- on ${names.sort().join(", ")}: ${printable(session, reason)}`),
    `Change it on the nodes, or declare it in "main" of the "postfix" input.`,
  ].join("\n");
  if (!hasOtherServer && planned?.unread.size === 0 && nodes.every(({ reasons }) => reasons.length > 0))
    throw refusedChange(`${resourceId}: ${text}`);
  session.reporter.warn(resourceId, text);
}
