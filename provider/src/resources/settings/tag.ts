import { z } from "zod";
import { observeShared } from "../../cluster/cibReader";
import { PacemakerError } from "../../common/errors";
import {
  missingTagResources,
  planTag,
  planTagDeletion,
  readTagResources,
  type DeclaredTag,
} from "../../plan/tag";
import type { TagArgs } from "../../sdk/tag";
import { define, inputsOf } from "../../lifecycle/define";
import { adopt, connection, id } from "../../lifecycle/schema";
import { sameObject } from "../../lifecycle/replacements";
import { settingsLife } from "./lifecycle";
import { thereSeconds, untilThere } from "../../operations/dependencies";
import { declaredOn } from "../../manifest/queries";
import { tagTraits } from "../../manifest/traits";

const schema = inputsOf<TagArgs<string>>()({
  connection,
  resourceId: id,
  adopt: adopt.optional(),
  resources: z
    .array(id, { error: "must be a list of resources or their ids" })
    .min(1, "is empty, but a tag must have at least one resource")
    .refine((all) => new Set(all).size === all.length, {
      error: "names a resource twice",
    }),
});

type Inputs = z.output<typeof schema>;

const declared = ({ resourceId, resources }: Inputs): DeclaredTag => ({
  id: resourceId,
  resources,
});

const life = settingsLife<Inputs, object>({
  plan(session, cib, inputs, previous, isAhead) {
    const wanted = declared(inputs);
    const known = sameObject(inputs, previous);
    const missing = isAhead ? missingTagResources(cib, wanted) : [];
    const there = wanted.resources.filter((one) => !missing.includes(one));
    // What the program may still be about to make is named once it is there.
    return {
      commands: planTag(
        cib,
        { ...wanted, resources: there },
        known && declared(known),
        inputs.adopt === "update",
      ),
    };
  },
  planRemoval(session, cib, state) {
    const { commands, kept, named } = planTagDeletion(cib, declared(state));
    return {
      commands,
      warnings:
        kept.length === 0
          ? []
          : [
              `stays, since it still names ${kept.join(", ")}, which others have added` +
                (named.length === 0
                  ? `.`
                  : `; ${named.join(", ")} holds of these alone now, and no more of ${state.resources.join(", ")}.`),
            ],
    };
  },
  ready: (session, inputs) =>
    untilThere(
      session,
      (cib) => missingTagResources(cib, declared(inputs)),
      (missing) =>
        new PacemakerError(
          "conflict",
          `${inputs.resourceId}: ${missing} is not in the cluster's configuration, ${thereSeconds} s after the tag was to be ` +
            `made. Give the resources themselves (resources: [spool]), so that they are created before it, or fix the id. ` +
            `Nothing was changed.`,
        ),
    ),
});

export const tag = define<object>()({
  name: "tag",
  schema,
  ...life,

  // It may have gone with the last resource that it named, and a constraint on it cannot come back without it.
  blocksStart({ session, inputs: { resourceId } }) {
    return declaredOn(session.program, [resourceId]).some((id) =>
      session.journal.reconcile.startBlockers.has(id),
    );
  },

  traits: tagTraits,

  async read({ session, state }) {
    const { cib } = await observeShared(session);
    const found = readTagResources(cib, state.resourceId);
    return (
      found && {
        ...state,
        resources: state.resources.filter((one) => found.includes(one)),
      }
    );
  },
});
