/** The plugin's implementation of Pulumi's provider interface. */
import { isDeepStrictEqual } from "node:util";
import type { Inputs } from "@pulumi/pulumi";
import type { CheckResult, DiffResult, Provider, ReadResult } from "@pulumi/pulumi/provider";
import { unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import type { Connection } from "../../common/connection";
import { atBoundary, toCheckFailure, errorWithoutStack } from "../../engine/lifecycle/boundary";
import type { Properties } from "../../engine/manifest/inputs";
import { missingConnectionError } from "../../engine/sdk/connection";
import { markSecrets } from "../../engine/sdk/secrets";
import type { CheckFailure } from "../../engine/lifecycle/schema";
import { jumpHostRefusal } from "../../engine/lifecycle/jumpHosts";
import { validateMonitorsInput } from "../../resources/primitive/operationsSchema";
import { withMonitorsInOperations } from "../../engine/lifecycle/storedMonitors";
import { constructComponent } from "./components";
import { readImportedState } from "./importState";
import { classNameFromUrn, isStackChild, resourceNameFromUrn, resourceTypeFor } from "./typeTokens";
import {
  hasListInOperations,
  secretTemplate,
  takesMonitors,
  extractMonitorsInput,
  withUnknownMonitors,
} from "./monitors";
import { PluginProgram } from "./collectManifest";
import {
  findSecretWrappers,
  unwrapDeep,
  omitNullsDeep,
  redactSecretInputs,
  wrapSecret,
  copySecretMarks,
} from "./secrets";
import { encodeChangedInputs, type PluginConfig } from "./service";
import { checkProviderConfig, configuredConnection, isProviderUrn } from "./configuration";
import type { Deployment } from "../../engine/lifecycle/deployment";
import { withEncryptedSecrets } from "../../engine/handlers/encryptedSecrets";
import { type Handlers, createHandlers } from "../../engine/handlers/handlers";
import { lintSettings } from "../../engine/sdk/lintSettings";
import { declaredSecrets } from "../../engine/lifecycle/stateSecrets";
import { sharesClusterWith } from "../../engine/lifecycle/renames";
import { asInputs } from "../../engine/lifecycle/context";

/**
 * Creates the provider for programs in any language. It runs the same handlers as the dynamic provider of a TypeScript
 * program, and prepares the inputs as the TypeScript classes do.
 */
export function createProvider(deployment: Deployment, config: PluginConfig): Provider {
  const program = new PluginProgram();
  const context: PluginContext = { deployment, config, program };
  return {
    check: (urn, olds: Properties, news: Properties) => checkResource(context, urn, olds, news),
    diff: (id, urn, olds: Properties, news: Properties) => diffResource(context, id, urn, olds, news),
    read: (id, urn, state: Properties) => readResource(context, id, urn, state),
    delete: (id, urn, state: Properties) => deleteResource(context, id, urn, state),

    async create(urn, inputs: Properties) {
      const given = toHandlerForm(urn, inputs);
      program.markCreated(urn, given);
      return withSecretOutputs(urn, inputs, () => handlersFor(deployment, urn, inputs).create(given));
    },

    async update(id, urn, olds: Properties, news: Properties) {
      return withSecretOutputs(urn, news, () =>
        handlersFor(deployment, urn, news).update(id, toHandlerForm(urn, olds), toHandlerForm(urn, news)),
      );
    },

    async construct(name, type, inputs: Inputs, options) {
      return constructComponent(config, name, type, inputs, options);
    },
  };
}

interface PluginContext {
  readonly deployment: Deployment;
  readonly config: PluginConfig;
  readonly program: PluginProgram;
}

function handlersFor(deployment: Deployment, urn: string, properties: Properties): Handlers {
  deployment.secrets.add(() => declaredSecrets(unwrapProperties(properties), findSecretWrappers(properties)));
  const { type } = resourceTypeFor(classNameFromUrn(urn));
  return withEncryptedSecrets(type, createHandlers(deployment, type, urn));
}

async function checkResource(
  { deployment, config, program }: PluginContext,
  urn: string,
  olds: Properties,
  news: Properties,
): Promise<CheckResult> {
  if (isProviderUrn(urn)) return checkProviderConfig(news);
  const refusal = jumpHostRefusal(news.connection, unwrapRpcSecret);
  if (refusal) return refusal;
  const { type } = resourceTypeFor(classNameFromUrn(urn));
  const name = resourceNameFromUrn(urn);
  // An SmtpStack declares its children in TypeScript, whatever the language of the program is.
  const declared = unwrapProperties(isStackChild(urn) ? extractMonitorsInput(news) : news);
  const monitorFailures = takesMonitors(classNameFromUrn(urn)) ? validateMonitorsInput(declared) : [];
  if (monitorFailures.length > 0)
    return { inputs: news, failures: redactFailures(news, monitorFailures.map(toCheckFailure)) };
  const given = toHandlerForm(urn, news);
  const connection = given.connection ?? configuredConnection(config);
  if (connection === undefined)
    return { inputs: news, failures: [{ property: "connection", reason: missingConnectionError(name).message }] };
  const withDefaults = { ...given, connection, resourceId: given.resourceId ?? name };
  const before = toHandlerForm(urn, olds);
  const isNew = Object.keys(before).length === 0;
  const inputs = { ...withDefaults, ...program.declare(urn, type, withDefaults, isNew, lintSettings(config.text)) };
  // The stored inputs of an imported resource have no connection.
  if (before.resourceId !== undefined) before.connection ??= connection;
  const result = await handlersFor(deployment, urn, news).check(before, inputs);
  return {
    inputs: toPluginForm(urn, news, withUnknownMonitors(result.inputs, declared)),
    failures: redactFailures(news, result.failures),
  };
}

async function diffResource(
  { deployment, program }: PluginContext,
  id: string,
  urn: string,
  olds: Properties,
  news: Properties,
): Promise<DiffResult> {
  const [before, after] = [toHandlerForm(urn, olds), toHandlerForm(urn, news)];
  const result = await handlersFor(deployment, urn, olds).diff(id, before, after);
  if (result.replaces.length === 0) program.markKept(urn, after);
  const [stored, declared] = [unwrapProperties(olds), unwrapProperties(news)];
  const previous = extractMonitorsInput(stored);
  const changed = Object.keys(declared).filter((name) => !isDeepStrictEqual(declared[name], previous[name]));
  return {
    ...result,
    // Without an update, Pulumi passes the dynamic provider's stored outputs to the program, whose SDK cannot read
    // a list in `operations`. The forced update only rewrites the state.
    changes: result.changes || hasListInOperations(stored),
    replaces: [...result.replaces, ...(result.changes ? encodeChangedInputs(changed) : [])],
  };
}

/** Returns the state of an object of which only the id is known. `atBoundary` removes the stack trace from errors. */
const importedState = atBoundary(
  async ({ deployment, config }: PluginContext, urn: string, id: string, given: Properties) => {
    const connection = given.connection ?? configuredConnection(config);
    if (connection === undefined) throw missingConnectionError(resourceNameFromUrn(urn));
    return readImportedState(deployment.session(connection as Connection), classNameFromUrn(urn), id);
  },
);

async function readResource(
  context: PluginContext,
  id: string,
  urn: string,
  state: Properties,
): Promise<ReadResult & { inputs: Properties | undefined }> {
  // Pulumi does not call check for a resource that a program looks up.
  const refusal = jumpHostRefusal(state.connection, unwrapRpcSecret);
  if (refusal) throw errorWithoutStack(refusal.failures[0]!.reason);
  const known = toHandlerForm(urn, state);
  // For an import, Pulumi sends only the id. For a lookup (`get`), it also sends the properties that the program
  // gives.
  const isImported = known.resourceId === undefined || known.connection === undefined;
  const given = isImported ? await importedState(context, urn, id, known) : known;
  const result = await handlersFor(context.deployment, urn, state).read(id, given);
  const inputs = { ...result.inputs };
  // `pulumi import` generates code from these inputs, with secrets in plain text. Omit the connection, which the
  // provider's configuration supplies.
  if (isImported) delete inputs.connection;
  return {
    id: result.id ?? "",
    props: toPluginForm(urn, state, result.props),
    inputs: toPluginForm(urn, state, inputs),
  };
}

async function deleteResource(
  { deployment, program }: PluginContext,
  id: string,
  urn: string,
  state: Properties,
): Promise<void> {
  const given = toHandlerForm(urn, state);
  const successors = program.liveResources(urn, given);
  if (!(await atBoundary(sharesClusterWith)(deployment, asInputs(given), successors)))
    return handlersFor(deployment, urn, state).delete(id, given);
  deployment
    .session(given.connection as Connection)
    .reporter.warn(
      String(given.resourceId),
      `it was not replaced and is unchanged: the new resource has the same id, and was created before the old one was deleted. ` +
        `Set the deleteBeforeReplace option on it, and replace it again.`,
    );
  await deployment.log.flush();
}

/** Returns the properties without wrapped secrets and without nulls. */
function unwrapProperties(properties: Properties): Properties {
  return omitNullsDeep(unwrapDeep(properties)) as Properties;
}

/** Hides the secrets of the inputs in the reasons of failures. */
function redactFailures(inputs: Properties, failures: readonly CheckFailure[]): CheckFailure[] {
  return failures.map((failure) => ({ ...failure, reason: redactSecretInputs(inputs, failure.reason) }));
}

/**
 * Converts properties to the form that the handlers take: no secret wrappers, no nulls, and `monitors` merged into
 * `operations`.
 */
function toHandlerForm(urn: string, properties: Properties): Properties {
  const values = unwrapProperties(properties);
  return takesMonitors(classNameFromUrn(urn)) ? withMonitorsInOperations(values) : values;
}

/**
 * Converts a handler's result to the form of the plugin's schema. It marks as secret the values that were secret in
 * `given`, and those that the resource type always treats as secret.
 */
function toPluginForm<Values extends Properties | undefined>(urn: string, given: Properties, values: Values): Values {
  if (values === undefined) return values;
  const { secrets } = resourceTypeFor(classNameFromUrn(urn));
  const result = extractMonitorsInput(values);
  // The `before` output stores the original values under the names of the inputs, so the same secret marks apply.
  const template = { ...secretTemplate(given, result), before: given };
  return copySecretMarks(template, markSecrets(result, secrets, wrapSecret)) as Values;
}

/** Runs a create or an update, and marks the secrets in its outputs, or in the partial state that its error carries. */
async function withSecretOutputs<Result extends { outs: Properties }>(
  urn: string,
  given: Properties,
  change: () => Promise<Result>,
): Promise<Result> {
  try {
    const result = await change();
    return { ...result, outs: toPluginForm(urn, given, result.outs) };
  } catch (error) {
    const { properties } = error as { properties?: Properties };
    if (properties) {
      // Only the dynamic provider needs `__provider`.
      delete properties.__provider;
      Object.assign(error as Error, { properties: toPluginForm(urn, given, properties) });
    }
    throw error;
  }
}
