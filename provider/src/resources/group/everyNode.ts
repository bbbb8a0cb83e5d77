/** The steps of a ResourceGroup in cold standby for its members that run on every node (see pacemaker/plan/everyNode.ts). */
import { waitForHotStandby } from "../../engine/waits/hotStandby";
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { transact } from "../../pacemaker/transaction/transact";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import type { Cib } from "../../pacemaker/model/cib";
import { desiredCloneBindings, hotStandbyCloneId, isInHotStandbyClone } from "../../pacemaker/model/hotStandby";
import { warnAboutLostReferences } from "../../engine/changes/references";
import { stopResources } from "../../engine/changes/stop";
import { everyNodeBindings } from "../../pacemaker/plan/everyNode";
import type { DeclaredGroup } from "../../pacemaker/plan/group";
import {
  describeBindingDrift,
  describeSurplusBans,
  findCounterparts,
  planUncloning,
} from "../../pacemaker/plan/requiredServices";
import type { ClusterSession } from "../../engine/session/clusterSession";

/** Waits until the services run on every node that allows it. Returns false if an operator keeps one stopped. */
export async function awaitEveryNode(session: ClusterSession, { id, everyNode = [] }: DeclaredGroup): Promise<boolean> {
  for (const service of everyNode)
    if (!(await waitForHotStandby(session, id, { service, addresses: [] }))) return false;
  return true;
}

/** Warns if the clones or their constraints differ from the declaration, and returns whether they do. */
export function reportEveryNodeDrift(session: ClusterSession, cib: Cib, declared: DeclaredGroup): boolean {
  const { id, everyNode = [] } = declared;
  const lines = [
    ...describeBindingDrift(cib, everyNodeBindings(declared)),
    ...describeSurplusBans(cib, everyNode),
    ...everyNode
      .filter((member) => hasStagedMark(cib.primitives.get(member) ?? { meta: {} }))
      .map((member) => `${member} is waiting to be started`),
  ];
  if (lines.length > 0)
    session.reporter.warn(
      id,
      `the services on every node differ from what is declared: ${lines.join("; ")}. "pulumi up" restores them.`,
    );
  return lines.length > 0;
}

/** Returns the members of the group element, with those that run on every node at their declared positions. */
export function withEveryNodeMembers(grouped: readonly string[], { members, everyNode = [] }: DeclaredGroup): string[] {
  const all = grouped.filter((id) => members.includes(id) && !everyNode.includes(id));
  for (const [index, id] of members.entries()) if (everyNode.includes(id)) all.splice(index, 0, id);
  return all;
}

/** Returns the CIB without the references from the constraints that bind a group to these services' clones. */
export function withoutCloneBindings(cib: Cib, group: string, services: readonly string[] = []): Cib {
  const bindings = findCounterparts(cib, desiredCloneBindings(services, group));
  return { ...cib, references: cib.references.filter((reference) => !bindings.some(({ id }) => id === reference.id)) };
}

/** Warns of the references that are lost with the clones of these services. The program's constraints are kept. */
function warnAboutUncloning(session: ClusterSession, cib: Cib, services: readonly string[]): void {
  if (services.length === 0) return;
  const references = cib.references.filter(({ kind, id }) => kind !== "constraint" || !session.program.isDeclared(id));
  for (const id of services) warnAboutLostReferences(session, { ...cib, references }, hotStandbyCloneId(id));
}

/** Stops the services of a group that is deleted, and deletes their clones and constraints. The services stay. */
export async function dissolveEveryNode(session: ClusterSession, declared: DeclaredGroup): Promise<void> {
  const { id, everyNode = [] } = declared;
  if (everyNode.length === 0) return;
  const cloned = (cib: Cib): string[] => everyNode.filter((member) => isInHotStandbyClone(cib, member));
  const { cib: before } = await observeRecent(session);
  warnAboutUncloning(session, withoutCloneBindings(before, id, everyNode), cloned(before));
  await stopResources(session, id, cloned, id);
  await transact(session, `delete ${id}`, ({ cib }) => {
    const bindings = findCounterparts(cib, everyNodeBindings(declared));
    return planUncloning(cib, cloned(cib), bindings, (constraint) => session.program.isDeclared(constraint)).commands;
  });
}
