/** Adapts a resource type to the six functions that Pulumi calls. Each verb has its own file in this folder. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { resourceInfoOf } from "../manifest/codec";
import type { Properties } from "../manifest/inputs";
import { recordCheck, recordDiff } from "../preview/programPreview";
import type { Deployment } from "../lifecycle/deployment";
import { atBoundary, errorWithoutStack, messageOf } from "../lifecycle/boundary";
import { check } from "./check";
import type { HandlerContext } from "../lifecycle/context";
import { create } from "./create";
import { deleteResource } from "./delete";
import { diff } from "./diff";
import { withEarlierChanges } from "./lateRefusal";
import { maskConflict } from "./maskedConflicts";
import { read } from "./read";
import type { ResourceType } from "../lifecycle/resourceType";
import type { CheckFailure } from "../lifecycle/schema";
import { withMonitorsInOperations } from "../lifecycle/storedMonitors";
import { update } from "./update";
import { findComponentFailures } from "./wholeComponent";
import { secretsOf } from "../lifecycle/inputSecrets";

/** The functions that the dynamic provider process calls, with Pulumi's rules for each. */
export interface Handlers {
  check(olds: Properties, news: Properties): Promise<{ inputs: Properties; failures: CheckFailure[] }>;
  diff(
    id: string,
    olds: Properties,
    news: Properties,
  ): Promise<{ changes: boolean; replaces: string[]; deleteBeforeReplace: boolean }>;
  create(inputs: Properties): Promise<{ id: string; outs: Properties }>;
  read(id: string, props: Properties): Promise<{ id?: string; props?: Properties; inputs?: Properties }>;
  update(id: string, olds: Properties, news: Properties): Promise<{ outs: Properties }>;
  delete(id: string, props: Properties): Promise<void>;
}

/** @param knownUrn the resource's URN. The plugin knows it; the dynamic provider must find it for each call. */
export function createHandlers(deployment: Deployment, type: ResourceType, knownUrn?: string): Handlers {
  /** Runs one verb. Its messages are shown under the resource, and are delivered before Pulumi gets the answer. */
  const call = async <Result>(
    properties: Properties,
    verb: (context: HandlerContext) => Promise<Result>,
    olds: Properties = {},
  ): Promise<Result> => {
    deployment.secrets.add(() => [
      ...secretsOf(properties, resourceInfoOf(properties).secretPaths),
      ...secretsOf(olds),
    ]);
    const urn = knownUrn ?? deployment.pulumi.engine?.urnOf(properties) ?? resourceInfoOf(properties).urn;
    deployment.recordStackOf(urn);
    const { resourceId } = properties;
    if (urn !== undefined && typeof resourceId === "string") deployment.log.registerUrn(resourceId, urn);
    try {
      return await verb({ deployment, type, urn });
    } catch (error) {
      // Changes that have passed the same check of `maxDisruption` begin in this turn, and must be named too.
      await nextTurn();
      if (error instanceof Error) error.message = maskConflict(deployment, properties, error.message);
      throw withEarlierChanges(error, deployment.changedResources.list());
    } finally {
      await deployment.log.flush();
    }
  };

  /** Converts a state that the plugin wrote, so that the dynamic provider can take the resource over. */
  const stored = (state: Properties | undefined): Properties =>
    type.inputNames.includes("operations") ? withMonitorsInOperations(state ?? {}) : (state ?? {});

  return {
    check: (olds, news) =>
      call(news, async (context) => {
        const state = stored(olds);
        const result = await check(context, state, news);
        const refused = (failures: readonly CheckFailure[]) => ({
          ...result,
          failures: failures.map((one) => ({ ...one, reason: maskConflict(deployment, news, one.reason) })),
        });
        if (result.failures.length > 0) return refused(result.failures);
        const failures = await findComponentFailures(context, state, news, (part, inputs) =>
          createHandlers(part.deployment, part.type, part.urn).check({}, inputs),
        );
        if (failures.length > 0) return refused(failures);
        const refusal = await recordCheck(context, state, news, result.inputs);
        if (!refusal) return result;
        return refused([{ property: "", reason: messageOf(refusal) }]);
      }),
    diff: (_id, olds, news) =>
      call(
        news,
        async (context) => {
          const state = stored(olds);
          const result = await diff(context, state, news);
          const refusal = await recordDiff(context, state, news, result);
          if (refusal) throw errorWithoutStack(messageOf(refusal));
          return result;
        },
        olds,
      ),
    create: atBoundary((news) => call(news, (context) => create(context, news))),
    update: atBoundary((_id, olds, news) => call(news, (context) => update(context, stored(olds), news), olds)),
    read: atBoundary((id, state) => call(state, (context) => read(context, id, state))),
    delete: atBoundary((_id, state) => call(state, (context) => deleteResource(context, state))),
  };
}
