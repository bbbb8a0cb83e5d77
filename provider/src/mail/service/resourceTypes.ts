/** Adds to generic resource types the members that exist only for Postfix. */
import { takeEarlierIntake, warnIfServedNowhere } from "../intake/awaitIntake";
import { warnOfPublishedRefusals, warnOfRefusingHops } from "../intake/refusingHops";
import type { ResourceType } from "../../engine/lifecycle/resourceType";
import { hasPostfixOfUnit } from "../model/stacks";
import type { Inputs, UnitState } from "../../resources/systemd/schema";
import { postfixInstanceOfResource, previewStrandedMail } from "./mailQueues";
import { nodesMayDiffer, warnOfPostfixSetup } from "./setup";
import { EarlierIntake } from "../intake/earlierIntake";
import { checkSpool, declaredSpool, findUnfencedSpool, type SpoolInputs } from "../spool/checks";
import { recordPartlyKnownFiles } from "../configuration/plannedPostfix";
import { rejectInput } from "../../engine/lifecycle/schema";
import { observeRecent, observeShared } from "../../pacemaker/cib/cibReader";
import type { CommonInputs } from "../../engine/manifest/inputs";

const unitMembers: Pick<
  ResourceType<Inputs, Partial<UnitState>>,
  "isUsedByCluster" | "mayRefuseComponent" | "beforeAnyChange" | "previewWarnings"
> = {
  isUsedByCluster: (cib, { unit }) => hasPostfixOfUnit(cib, unit),

  mayRefuseComponent: ({ session, inputs }) => nodesMayDiffer(session, inputs),

  async beforeAnyChange({ session, needsCluster, unprovenId }) {
    await takeEarlierIntake(session, needsCluster);
    if (unprovenId !== undefined) session.sharedStateOf(EarlierIntake).recordNotReady(unprovenId);
  },

  async previewWarnings({ session, state, mayQueryNodes }) {
    const { resourceId } = state;
    if (postfixInstanceOfResource(state) !== undefined)
      await Promise.all([
        warnIfServedNowhere(session, resourceId),
        mayQueryNodes ? warnOfRefusingHops(session, [resourceId]) : warnOfPublishedRefusals(session, resourceId),
      ]);
    await previewStrandedMail(session, state, mayQueryNodes);
    if (mayQueryNodes) await warnOfPostfixSetup(session, state);
  },
};

export const withPostfixUnits = (type: ResourceType): ResourceType => ({
  ...type,
  ...(unitMembers as Partial<ResourceType>),
});

/** The spool needs fencing, whether the program declares it or the properties last. */
export const withSpoolFencing = (type: ResourceType): ResourceType => ({
  ...type,
  validate: async ({ session }) => session && findUnfencedSpool(session.program),
});

/** A `SynchronizedFiles` may provide a file that Postfix reads. */
export const withPostfixFiles = (type: ResourceType): ResourceType => ({
  ...type,
  async validate({ session, inputs }) {
    recordPartlyKnownFiles(session, "synchronizedFiles", inputs);
    return undefined;
  },
});

/** A `Primitive` with `spoolOf` mounts the queue of a Postfix. */
export function withSpools(generic: ResourceType): ResourceType {
  const type = generic as unknown as ResourceType<CommonInputs & SpoolInputs>;
  const extended: typeof type = {
    ...type,
    schema: type.schema.superRefine((inputs, context) => {
      if (inputs.spoolOf !== undefined && !declaredSpool(inputs as unknown as SpoolInputs))
        rejectInput(
          context,
          ["spoolOf"],
          `must be a unit of Postfix, and needs the agent "ocf:heartbeat:Filesystem" with the option "directory"`,
        );
    }),

    validate: async ({ session, inputs }) =>
      session && inputs.spoolOf !== undefined ? findUnfencedSpool(session.program) : undefined,

    async preflight(request) {
      await type.preflight(request);
      const { session, inputs, previous } = request;
      if (inputs.spoolOf !== undefined) await checkSpool(session, await observeShared(session), inputs, previous, true);
    },

    async apply(request) {
      const { session, inputs, previous } = request;
      // A dry run may reach the spool before the properties that enable fencing. The preflight check has covered it.
      if (inputs.spoolOf !== undefined && !session.isShadow)
        await checkSpool(session, await observeRecent(session), inputs, previous, false);
      return type.apply(request);
    },
  };
  return extended as unknown as ResourceType;
}
