import { isDeepStrictEqual } from "node:util";
import type { Inputs } from "@pulumi/pulumi";
import type { Provider } from "@pulumi/pulumi/provider";
import { unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import type { Connection } from "../common/connection";
import {
  atBoundary,
  toCheckFailure,
  errorWithoutStack,
} from "../lifecycle/boundary";
import { noConnection } from "../sdk/connection";
import { markSecrets } from "../sdk/secrets";
import type { CheckFailure } from "../lifecycle/schema";
import { jumpHostRefusal } from "../lifecycle/jumpHosts";
import { monitorsFailures } from "../resources/primitives/operationsSchema";
import { withMonitorsInOperations } from "../lifecycle/storedMonitors";
import { constructed } from "./components";
import { stateOfFound, withSecrets } from "./importState";
import { typeIn, nameIn, resourceTypeFor } from "./typeTokens";
import {
  hasListInOperations,
  secretPlaces,
  takesMonitors,
  withMonitorsApart,
  withUnknownMonitors,
} from "./monitors";
import { PluginProgram } from "./collectManifest";
import {
  revealed,
  withoutNull,
  withoutSecrets,
  wrapped,
  wrappedAs,
} from "./secrets";
import { noted, type PluginConfig } from "./service";
import {
  checkedConfiguration,
  configuredConnection,
  isProvider,
} from "./configuration";
import type { Properties } from "../lifecycle/resourceType";
import type { Deployment } from "../session/deployment";
import { type Handlers, createHandlers } from "../lifecycle/handlers";
import { lintSettings } from "../sdk/lintSettings";

/**
 * What Pulumi calls for a program in any language: the same handlers that the dynamic provider runs for one in TypeScript. What
 * there the classes do for the inputs is done here.
 */
export function createProvider(
  deployment: Deployment,
  config: PluginConfig,
): Provider {
  const program = new PluginProgram();
  const handlersFor = (urn: string): Handlers =>
    createHandlers(deployment, resourceTypeFor(typeIn(urn)).type, urn);

  /** Returns the state of an object of which only the id is known. `atBoundary` keeps stack traces from the user. */
  const importedState = atBoundary(
    async (urn: string, id: string, given: Properties) => {
      const connection = given.connection ?? configuredConnection(config);
      if (connection === undefined) throw noConnection(nameIn(urn));
      return stateOfFound(
        deployment.session(connection as Connection),
        typeIn(urn),
        id,
      );
    },
  );

  return {
    async check(urn, olds: Properties, news: Properties) {
      if (isProvider(urn)) return checkedConfiguration(news);
      const refusal = jumpHostRefusal(news.connection, unwrapRpcSecret);
      if (refusal) return refusal;
      const { type } = resourceTypeFor(typeIn(urn));
      const name = nameIn(urn);
      const declared = unwrapped(news);
      const mistakes = takesMonitors(typeIn(urn))
        ? monitorsFailures(declared)
        : [];
      if (mistakes.length > 0)
        return {
          inputs: news,
          failures: withoutSecretsIn(news, mistakes.map(toCheckFailure)),
        };
      const given = plain(urn, news);
      const connection = given.connection ?? configuredConnection(config);
      if (connection === undefined)
        return {
          inputs: news,
          failures: [
            { property: "connection", reason: noConnection(name).message },
          ],
        };
      const own = {
        ...given,
        connection,
        resourceId: given.resourceId ?? name,
      };
      const before = plain(urn, olds);
      const isNew = Object.keys(before).length === 0;
      const inputs = {
        ...own,
        ...program.declare(urn, type, own, isNew, lintSettings(config.text)),
      };
      // The inputs of what was imported do not have it.
      if (before.resourceId !== undefined) before.connection ??= connection;
      const result = await handlersFor(urn).check(before, inputs);
      return {
        inputs: secured(
          urn,
          news,
          withUnknownMonitors(result.inputs, declared),
        ),
        failures: withoutSecretsIn(news, result.failures),
      };
    },

    async diff(id, urn, olds: Properties, news: Properties) {
      const [before, after] = [plain(urn, olds), plain(urn, news)];
      const found = await handlersFor(urn).diff(id, before, after);
      if (found.replaces.length === 0) program.markKept(urn, after);
      const [stored, declared] = [unwrapped(olds), unwrapped(news)];
      const previous = withMonitorsApart(stored);
      const changed = Object.keys(declared).filter(
        (name) => !isDeepStrictEqual(declared[name], previous[name]),
      );
      return {
        ...found,
        // Without an update, Pulumi hands the dynamic provider's outputs to the program, whose SDK cannot read a list in `operations`.
        // That update only rewrites the state.
        changes: found.changes || hasListInOperations(stored),
        replaces: [...found.replaces, ...(found.changes ? noted(changed) : [])],
      };
    },

    async create(urn, inputs: Properties) {
      const given = plain(urn, inputs);
      program.markCreated(urn, given);
      return keepingSecrets(urn, inputs, () => handlersFor(urn).create(given));
    },

    async update(id, urn, olds: Properties, news: Properties) {
      return keepingSecrets(urn, news, () =>
        handlersFor(urn).update(id, plain(urn, olds), plain(urn, news)),
      );
    },

    async read(id, urn, state: Properties) {
      // Pulumi does not call check for a resource that a program looks up.
      const refusal = jumpHostRefusal(state.connection, unwrapRpcSecret);
      if (refusal) throw errorWithoutStack(refusal.failures[0]!.reason);
      const known = plain(urn, state);
      // Of what is imported, Pulumi has the id alone, and of what is looked up, also what the program says.
      const isImported =
        known.resourceId === undefined || known.connection === undefined;
      const given = isImported ? await importedState(urn, id, known) : known;
      const found = await handlersFor(urn).read(id, given);
      const inputs = { ...found.inputs };
      // Pulumi writes a program of these, with all that is secret in plain text. The configured connection need not stand there.
      if (isImported) delete inputs.connection;
      const withMarks = (values: Properties | undefined) =>
        secured(
          urn,
          state,
          isImported ? (withSecrets(values) as Properties | undefined) : values,
        );
      return {
        id: found.id ?? "",
        props: withMarks(found.props),
        inputs: withMarks(inputs),
      };
    },

    async delete(id, urn, state: Properties) {
      const given = plain(urn, state);
      if (!program.isAdopted(urn, given))
        return handlersFor(urn).delete(id, given);
      deployment
        .session(given.connection as Connection)
        .reporter.warn(
          String(given.resourceId),
          `it was to be replaced, and stays as it was: the new resource has its id, and was made before the old one was deleted. ` +
            `Give it the option deleteBeforeReplace, and replace it again.`,
        );
      await deployment.log.flush();
    },

    async construct(name, type, inputs: Inputs, options) {
      return constructed(config, name, type, inputs, options);
    },
  };
}

/** Returns the properties without wrapped secrets and without nulls. */
function unwrapped(properties: Properties): Properties {
  return withoutNull(revealed(properties)) as Properties;
}

/** Hides the secrets of the inputs in the reasons of failures. */
function withoutSecretsIn(
  inputs: Properties,
  failures: readonly CheckFailure[],
): CheckFailure[] {
  return failures.map((one) => ({
    ...one,
    reason: withoutSecrets(inputs, one.reason),
  }));
}

/** As the handlers take them. */
function plain(urn: string, properties: Properties): Properties {
  const values = unwrapped(properties);
  return takesMonitors(typeIn(urn)) ? withMonitorsInOperations(values) : values;
}

/** In the form of the plugin's schema, with the secrets marked: what was given as one, and what is one whatever the program says. */
function secured<Values extends Properties | undefined>(
  urn: string,
  given: Properties,
  values: Values,
): Values {
  if (values === undefined) return values;
  const { secrets } = resourceTypeFor(typeIn(urn));
  const result = withMonitorsApart(values);
  // What was there before stands in the state under the same names.
  const places = { ...secretPlaces(given, result), before: given };
  return wrappedAs(places, markSecrets(result, secrets, wrapped)) as Values;
}

/** The same for what a change leaves in the state, also where its outcome was not reached. */
async function keepingSecrets<Result extends { outs: Properties }>(
  urn: string,
  given: Properties,
  change: () => Promise<Result>,
): Promise<Result> {
  try {
    const result = await change();
    return { ...result, outs: secured(urn, given, result.outs) };
  } catch (error) {
    const { properties } = error as { properties?: Properties };
    if (properties) {
      // It is the dynamic provider that needs it.
      delete properties.__provider;
      Object.assign(error as Error, {
        properties: secured(urn, given, properties),
      });
    }
    throw error;
  }
}
