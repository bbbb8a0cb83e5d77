/** Checks of a resource against the other resources of the program. */
import { isDeepStrictEqual } from "node:util";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import type { Inputs, Properties } from "../manifest/inputs";
import type { KnownProgram } from "../manifest/knownProgram";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import type { ClusterSession } from "../session/clusterSession";
import { asInputs } from "./context";
import { checkNodeNames } from "./namedNodes";
import { objectKey, type ResourceType, type ValidateRequest } from "./resourceType";
import { holdsUnknown } from "./schema";

/** Returns the first reason why the program cannot have this resource, although its inputs pass the schema. */
export async function findProgramConflict(
  type: ResourceType,
  displayName: string | undefined,
  request: ValidateRequest,
): Promise<PacemakerError | undefined> {
  const { session, previous } = request;
  const inputs = asInputs(request.inputs);
  const program = session?.program;
  return (
    (program && duplicateId(program, type, inputs, displayName)) ??
    (program && duplicateClaim(program, type, inputs)) ??
    (program && invalidClone(program, inputs, previous)) ??
    (await type.validate?.(request)) ??
    (session && (await checkNodeNames(session, type, inputs, previous)))
  );
}

function duplicateId(
  program: KnownProgram,
  type: ResourceType,
  { resourceId: id }: Inputs,
  displayName: string | undefined,
): PacemakerError | undefined {
  if (displayName === undefined || holdsUnknown(id)) return undefined;
  const className = type.name.charAt(0).toUpperCase() + type.name.slice(1);
  const own = `${className} ${displayName}`;
  const other = program.claimId(own, objectKey(type, id));
  if (other === undefined) return undefined;
  return new PacemakerError(
    "validation",
    `${id}: two resources of this program have this id, ${[own, other].sort().join(" and ")}, and each would undo ` +
      `the other. Give one of them a different resourceId, or remove one.`,
  );
}

function duplicateClaim(program: KnownProgram, type: ResourceType, inputs: Inputs): PacemakerError | undefined {
  if (!type.claims || holdsUnknown(inputs)) return undefined;
  const id = inputs.resourceId;
  const taken = program.claim(`${type.name} ${id}`, type.claims(inputs));
  return (
    taken &&
    new PacemakerError(
      "validation",
      `${id}: ${taken.claimed} is declared by ${taken.by.split(" ").at(-1)} too, and each would undo ` +
        `the other. Declare it once.`,
    )
  );
}

/**
 * Refuses a clone that would contain, directly or in a group, a resource that must run on a single node. The error
 * appears on whichever of them Pulumi checks last. An arrangement that is already in the state is accepted.
 */
function invalidClone(program: KnownProgram, inputs: Inputs, previous: Properties): PacemakerError | undefined {
  const isAsBefore = ["resourceId", "resource", "members"].every((name) =>
    isDeepStrictEqual(inputs[name], previous[name]),
  );
  if (isAsBefore || holdsUnknown(inputs)) return undefined;
  for (const [clone, content] of program.checkedClones())
    for (const id of [content, ...(program.membersOf(content) ?? [])]) {
      const refusal = program.cloneRefusalOf(id);
      if (!refusal || ![clone, content, id].includes(inputs.resourceId)) continue;
      const subject = id === content ? id : `${id}, a member of ${content},`;
      return new PacemakerError("validation", `${clone}: ${subject} ${refusal}`);
    }
  return undefined;
}

/**
 * Warns about members whose declared group does not list them, because nothing will start them.
 *
 * @param checked the id of the member or the group that Pulumi has just checked
 */
export function warnOfUnlistedMembers({ program, reporter }: ClusterSession, checked: string): void {
  const members = program.membersOf(checked) ? program.resourcesNaming(checked) : [checked];
  for (const member of members) {
    const group = program.groupOf(member);
    const listed = group && program.membersOf(group);
    if (!listed || listed.includes(member)) continue;
    if (reporter.isFirst("member without group", member))
      reporter.warn(
        member,
        `its group ${group} does not list it as a member, so it stays stopped. Add its ` +
          `resourceId to the members of ${group} (for an SmtpStack, use its members input).`,
      );
  }
}

/**
 * Warns about a member whose group the program does not declare. There is no warning if the group of another program has
 * started the member.
 *
 * @param groups the ids of the program's groups
 */
export async function warnOfUndeclaredGroup(
  session: ClusterSession,
  member: string,
  groups: readonly string[],
): Promise<void> {
  const { program, reporter } = session;
  const group = program.groupOf(member);
  if (group === undefined || groups.includes(group)) return;
  // An unreachable cluster is reported by the steps that need it.
  const observation = await observeShared(session).catch(() => undefined);
  const primitive = observation?.cib.primitives.get(member);
  if (!observation || (primitive && !hasStagedMark(primitive))) return;
  if (reporter.isFirst("member without group", member))
    reporter.warn(
      member,
      `its group ${group} is not declared in this program, and nothing else starts it: it stays stopped until a ` +
        `ResourceGroup (or an SmtpStack) with that id lists it as a member. Declare the group, or fix the id.`,
    );
}
