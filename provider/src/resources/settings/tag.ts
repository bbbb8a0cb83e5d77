import { z } from "zod";
import { clusterOf } from "../../cluster/nodes/nodeSet";
import { observeShared } from "../../cluster/cibReader";
import { PacemakerError } from "../../common/errors";
import {
  missingForTag,
  planTag,
  removeTag,
  tagIn,
  type DeclaredTag,
} from "../../plan/tag";
import type { TagArgs } from "../../sdk/tag";
import { define, inputsOf } from "../../lifecycle/define";
import { adopt, connection, id } from "../../lifecycle/schema";
import { declaredOn, isAwaited } from "../../manifest/manifest";
import { sameObject } from "../../lifecycle/replacements";
import { settingsLife } from "./lifecycle";
import { thereSeconds, untilThere } from "../../operations/dependencies";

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
  plan(cib, inputs, previous, isAhead) {
    const wanted = declared(inputs);
    const known = sameObject(inputs, previous);
    const missing = isAhead ? missingForTag(cib, wanted) : [];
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
  planRemoval(cib, state) {
    const { commands, kept, named } = removeTag(cib, declared(state));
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
  ready: (cluster, inputs) =>
    untilThere(
      cluster,
      (cib) => missingForTag(cib, declared(inputs)),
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
  isWaitedFor({ connection, resourceId }) {
    const cluster = clusterOf(connection);
    return declaredOn(cluster, [resourceId]).some((id) =>
      isAwaited(cluster, id),
    );
  },

  async read(state) {
    const { cib } = await observeShared(clusterOf(state.connection));
    const found = tagIn(cib, state.resourceId);
    return (
      found && {
        ...state,
        resources: state.resources.filter((one) => found.includes(one)),
      }
    );
  },
});
