/** The resource type behind `Tag`. */
import { z } from "zod";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { refusedChange } from "../../common/errors";
import {
  missingTagResources,
  planTag,
  planTagDeletion,
  readTagResources,
  type DeclaredTag,
} from "../../pacemaker/plan/tag";
import type { TagArgs } from "./tag";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { adopt, connection, id } from "../../engine/lifecycle/schema";
import { previousIfSameObject } from "../../engine/lifecycle/replacements";
import { settingsLifecycle, withKeptWarning } from "./lifecycle";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../engine/changes/dependencies";
import { tagTraits } from "../../pacemaker/model/traits";

const schema = inputsOf<TagArgs<string>>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  resources: z
    .array(id, { error: "must be a list of resources or their ids" })
    .min(1, "is empty, but a tag must have at least one resource")
    .refine((ids) => new Set(ids).size === ids.length, { error: "names a resource twice" }),
});

type Inputs = z.output<typeof schema>;

const toDeclared = ({ resourceId, resources }: Inputs): DeclaredTag => ({ id: resourceId, resources });

const lifecycle = settingsLifecycle<Inputs, object>({
  plan(session, cib, inputs, previous, isPreview) {
    const desired = toDeclared(inputs);
    const previousInputs = previousIfSameObject(inputs, previous);
    const missing = isPreview ? missingTagResources(cib, desired) : [];
    const existing = desired.resources.filter((resource) => !missing.includes(resource));
    // In a preview, omit resources that the program may still create.
    return {
      commands: planTag(
        cib,
        { ...desired, resources: existing },
        previousInputs && toDeclared(previousInputs),
        inputs.adopt === "update",
      ),
    };
  },
  planRemoval(session, cib, state) {
    const { commands, kept, named: referrers } = planTagDeletion(cib, toDeclared(state));
    const scope = `; ${referrers.join(", ")} now applies only to these, and no longer to ${state.resources.join(", ")}`;
    return withKeptWarning({ commands, kept }, referrers.length === 0 ? "" : scope);
  },
  waitForDependencies: (session, inputs) =>
    waitForDependencies(
      session,
      (cib) => missingTagResources(cib, toDeclared(inputs)),
      (missing) =>
        refusedChange(
          `${inputs.resourceId}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds(session)} s to create the ` +
            `tag. Pass the resources themselves (resources: [spool]), so that they are created first, or fix the id.`,
        ),
    ),
});

export const tag = define<object>()({
  name: "tag",
  schema,
  ...lifecycle,

  // The tag may have been deleted with its last resource. A constraint on the tag cannot be restored without it.
  blocksStart({ session, inputs: { resourceId } }) {
    return session.program.declaredOn([resourceId]).some((id) => session.journal.startBlockers.blocksStart(id));
  },

  traits: tagTraits,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const tagged = readTagResources(cib, state.resourceId);
    return tagged && { ...state, resources: state.resources.filter((resource) => tagged.includes(resource)) };
  },
});
