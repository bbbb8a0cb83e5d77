/**
 * Makes Pulumi encrypt the secrets that the program has not marked. The provider marks them in its answers, because only
 * the provider sees each value after its Outputs have resolved, and the values that come from the cluster.
 */
import { isPartialError } from "../lifecycle/boundary";
import { findUnmarkedSecrets, type SecretPaths } from "../lifecycle/stateSecrets";
import type { ResourceType } from "../lifecycle/resourceType";
import { withFormat } from "../lifecycle/stateFormat";
import { resourceInfoOf } from "../manifest/codec";
import type { Properties } from "../manifest/inputs";
import type { Handlers } from "./handlers";

/** Returns handlers whose answers Pulumi can store: with their secrets marked, and a new state with its format. */
export function withEncryptedSecrets(type: ResourceType, handlers: Handlers): Handlers {
  const markFailure = (error: unknown): never => {
    const failure = error as { properties: Properties };
    if (isPartialError(error)) failure.properties = markState(type, withFormat(failure.properties));
    throw error;
  };
  return {
    async check(olds, news) {
      const result = await handlers.check(olds, news);
      return { ...result, inputs: markInputs(type, result.inputs, resourceInfoOf(news).secretPaths) };
    },
    async diff(id, olds, news) {
      const result = await handlers.diff(id, olds, news);
      // Without an update, Pulumi keeps the stored outputs as they are. That update writes only the state.
      const encrypted = (olds.__encrypted ?? []) as readonly string[];
      return {
        ...result,
        changes: result.changes || secretOutputs(type, olds).some((one) => !encrypted.includes(one)),
      };
    },
    async create(inputs) {
      const result = await handlers.create(inputs).catch(markFailure);
      return { ...result, outs: markState(type, withFormat(result.outs)) };
    },
    async update(id, olds, news) {
      const { outs } = await handlers.update(id, olds, news).catch(markFailure);
      return { outs: markState(type, withFormat(outs)) };
    },
    async read(id, state) {
      const result = await handlers.read(id, state);
      const { props, inputs = {} } = result;
      if (!props) return result;
      return { ...result, props: markState(type, props), inputs: markInputs(type, inputs, declaredIn(props)) };
    },
    delete: (id, state) => handlers.delete(id, state),
  };
}

/** Marks each secret by itself, so that a diff shows the values beside it. */
function markInputs(type: ResourceType, inputs: Properties, declared?: SecretPaths): Properties {
  return findUnmarkedSecrets(type, inputs, declared).reduce(markAt, inputs);
}

/**
 * Marks each output that has a secret as a whole, and lists these in `__encrypted`. Pulumi may mark an output too, and its
 * SDK cannot read a secret inside a secret.
 */
function markState(type: ResourceType, stored: Properties): Properties {
  const state = { ...stored };
  delete state.__encrypted;
  const names = secretOutputs(type, state);
  for (const name of names) state[name] = asSecret(state[name]);
  return names.length > 0 ? { ...state, __encrypted: names } : state;
}

function secretOutputs(type: ResourceType, state: Properties): string[] {
  return [...new Set(findUnmarkedSecrets(type, state, declaredIn(state)).map(([name]) => name!))];
}

const declaredIn = (state: Properties): SecretPaths | undefined => state.__secrets as SecretPaths | undefined;

function markAt(properties: Properties, [name = "", ...rest]: readonly string[]): Properties {
  const value = properties[name];
  return { ...properties, [name]: rest.length === 0 ? asSecret(value) : markAt(value as Properties, rest) };
}

/** The two constants are `specialSigKey` and `specialSecretSig` of Pulumi's SDK, which the handlers do not load. */
const asSecret = (value: unknown): Properties => ({
  "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
  value,
});
