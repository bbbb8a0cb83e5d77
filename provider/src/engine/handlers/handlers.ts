/** Adapts a resource type to the six functions that Pulumi calls. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { resourceInfoOf } from "../manifest/codec";
import type { Properties } from "../manifest/inputs";
import { recordCheck, recordDiff } from "../preview/programPreview";
import type { Deployment } from "../lifecycle/deployment";
import { atBoundary, errorWithoutStack, messageOf, toJson, withoutHiddenInputs } from "../lifecycle/boundary";
import { check } from "./check";
import { sessionIfKnown, asInputs, type HandlerContext } from "../lifecycle/context";
import { create, update } from "./apply";
import { deleteResource } from "./delete";
import { diff } from "./diff";
import { withEarlierChanges } from "./preflight";
import type { ResourceType } from "../lifecycle/resourceType";
import type { CheckFailure } from "../lifecycle/schema";
import { openState } from "../lifecycle/stateFormat";
import { findComponentFailures } from "./wholeComponent";
import { secretsOf } from "../lifecycle/stateSecrets";
import { hasTooManyJumpHosts } from "../../common/connection";
import { maskSecrets } from "../../common/secretSet";
import { nestedTexts } from "../../common/texts";
import { pairsInCib } from "../../pacemaker/model/secrets";
import { isForgotten, withAccessAdvice } from "../lifecycle/unreachable";
import { presentSession } from "./presentSession";
import { compareIdentities, looksSame } from "../../pacemaker/model/identity";
import { identityField, identityOf } from "../../pacemaker/nodes/identity";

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

  return {
    check: (olds, news) =>
      call(news, async (context) => {
        const state = olds ?? {};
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
          const state = openForDiff(type, olds, news);
          const result = await diff(context, state, news);
          const refusal = await recordDiff(context, state, news, result);
          if (refusal) throw errorWithoutStack(messageOf(refusal));
          return result;
        },
        olds,
      ),
    create: atBoundary((news) => call(news, (context) => create(context, news))),
    update: atBoundary((_id, olds, news) =>
      call(news, (context) => update(context, openState(type, olds, news), news), olds),
    ),
    read: atBoundary((id, state) => call(state, (context) => read(context, id, openState(type, state)))),
    delete: atBoundary((_id, state) => call(state, (context) => deleteResource(context, openState(type, state)))),
  };
}

/** `diff` is not wrapped by `atBoundary`, so Pulumi would print the stack trace of a refusal. */
function openForDiff(type: ResourceType, olds: Properties | undefined, news: Properties): Properties {
  try {
    return openState(type, olds ?? {}, news);
  } catch (error) {
    throw errorWithoutStack(messageOf(error));
  }
}

// Keeps the values that only the program knows to be secret out of a refusal. The plans hide those that look secret.

/** The inputs whose entries become name/value pairs in the CIB, and which a conflict quotes. */
const quotedInputs = ["properties", "values", "meta", "attributes"];

/** Masks each secret among those entries, and the value that the cluster has under the same name. */
function maskConflict(deployment: Deployment, properties: Properties, text: string): string {
  // Such inputs are too deep to be searched, and their refusal quotes nothing.
  if (hasTooManyJumpHosts(properties.connection)) return text;
  const known = new Set(deployment.secrets.list());
  const entries = nestedTexts(properties).filter(
    ({ path, text: value }) => quotedInputs.includes(path.at(-2) ?? "") && known.has(value),
  );
  if (entries.length === 0) return text;
  const names = entries.map(({ path }) => path.at(-1));
  const cib = sessionIfKnown(deployment, properties)?.cibCache.lastCib?.text ?? "";
  const present = pairsInCib(cib).filter(({ name }) => names.includes(name));
  return maskSecrets(text, [...entries.map((entry) => entry.text), ...present.map(({ value }) => value)]);
}

/** Returns a result without an id if the object no longer exists. Pulumi then removes the resource from the state. */
async function read(
  context: HandlerContext,
  id: string,
  stored: Properties,
): Promise<{ id?: string; props?: Properties; inputs?: Properties }> {
  const state = asInputs(withoutHiddenInputs(stored));
  if (isForgotten(context, state)) return {};
  const { type } = context;
  const session = await presentSession(context, state);
  const current = await type.read({ session, state }).catch((error: unknown) => {
    throw withAccessAdvice(error, session, state);
  });
  if (current === undefined) return {};
  // A state without an identity gets one in its next update, so that a refresh after an upgrade changes nothing. New boot
  // ids also wait for that, so that a refresh after a restart of the nodes changes nothing.
  const isOutdated = state.__cluster && !looksSame(compareIdentities(state.__cluster, await identityOf(session)));
  const props = toJson({ ...state, ...current, ...(isOutdated && (await identityField(session))) });
  const declared = type.declaredInputs?.(props) ?? props;
  const inputs = Object.fromEntries(
    type.inputNames.filter((name) => declared[name] !== undefined).map((name) => [name, declared[name]]),
  );
  return { id, props, inputs };
}
