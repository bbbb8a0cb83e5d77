import { isDeepStrictEqual } from "node:util";
import type { Inputs } from "@pulumi/pulumi";
import type { Provider } from "@pulumi/pulumi/provider";
import { unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import type { Connection } from "../common/connection";
import { noteUrn } from "../pulumi/engine";
import {
  atBoundary,
  marked,
  quiet,
  type Properties,
} from "../lifecycle/boundary";
import { noConnection } from "../sdk/connection";
import { markSecrets } from "../sdk/secrets";
import type { CheckFailure } from "../lifecycle/schema";
import { jumpHostRefusal } from "../lifecycle/jumpHosts";
import { monitorsFailures } from "../resources/primitives/operationsSchema";
import { withMonitorsInOperations } from "../lifecycle/storedMonitors";
import { constructed } from "./components";
import { stateOfFound, withSecrets } from "./importState";
import { servedFor, typeIn } from "./typeTokens";
import {
  hasListInOperations,
  secretPlaces,
  takesMonitors,
  withMonitorsApart,
  withUnknownMonitors,
} from "./monitors";
import {
  isTakenOver,
  nameIn,
  noteChecked,
  noteMade,
  noteStaying,
  toldOf,
} from "./collectManifest";
import {
  revealed,
  withoutNull,
  withoutSecrets,
  wrapped,
  wrappedAs,
} from "./secrets";
import { noted } from "./service";
import {
  checkedConfiguration,
  configuredConnection,
  isProvider,
} from "./configuration";

/**
 * What Pulumi calls for a program in any language: the same handlers that the dynamic provider runs for one in TypeScript. What
 * there the classes do for the inputs is done here.
 */
export const provider: Provider = {
  async check(urn, olds: Properties, news: Properties) {
    if (isProvider(urn)) return checkedConfiguration(news);
    const refusal = jumpHostRefusal(news.connection, unwrapRpcSecret);
    if (refusal) return refusal;
    const { handlers } = servedFor(urn);
    const name = nameIn(urn);
    const declared = unwrapped(news);
    const mistakes = takesMonitors(typeIn(urn))
      ? monitorsFailures(declared)
      : [];
    if (mistakes.length > 0)
      return {
        inputs: news,
        failures: withoutSecretsIn(news, mistakes.map(marked)),
      };
    const given = plain(urn, news);
    const connection = given.connection ?? configuredConnection();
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
    const inputs = { ...own, ...toldOf(urn, own) };
    noteUrn(inputs, urn);
    const before = plain(urn, olds);
    noteChecked(urn, Object.keys(before).length === 0);
    // The inputs of what was imported do not have it.
    if (before.resourceId !== undefined) before.connection ??= connection;
    const result = await handlers.check(before, inputs);
    return {
      inputs: secured(urn, news, withUnknownMonitors(result.inputs, declared)),
      failures: withoutSecretsIn(news, result.failures),
    };
  },

  async diff(id, urn, olds: Properties, news: Properties) {
    const [before, after] = [plain(urn, olds), plain(urn, news)];
    const found = await servedFor(urn).handlers.diff(id, before, after);
    if (found.replaces.length === 0) noteStaying(urn, after);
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
    noteMade(urn, given);
    return keepingSecrets(urn, inputs, () =>
      servedFor(urn).handlers.create(given),
    );
  },

  async update(id, urn, olds: Properties, news: Properties) {
    return keepingSecrets(urn, news, () =>
      servedFor(urn).handlers.update(id, plain(urn, olds), plain(urn, news)),
    );
  },

  async read(id, urn, state: Properties) {
    // Pulumi does not call check for a resource that a program looks up.
    const refusal = jumpHostRefusal(state.connection, unwrapRpcSecret);
    if (refusal) throw quiet(refusal.failures[0]!.reason);
    const known = plain(urn, state);
    // Of what is imported, Pulumi has the id alone, and of what is looked up, also what the program says.
    const isImported =
      known.resourceId === undefined || known.connection === undefined;
    const given = isImported ? await imported(urn, id, known) : known;
    noteUrn(given, urn);
    const found = await servedFor(urn).handlers.read(id, given);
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
    if (!isTakenOver(urn, given))
      await servedFor(urn).handlers.delete(id, given);
  },

  async construct(name, type, inputs: Inputs, options) {
    return constructed(name, type, inputs, options);
  },
};

/** Looks for an object of which only the id is known. Of another error than those of the handlers, a person would see the stack. */
const imported = atBoundary(
  async (urn: string, id: string, given: Properties) =>
    stateOfFound(typeIn(urn), id, connectionFor(urn, given)),
);

/** @throws Error where neither the program nor the provider's configuration has one */
function connectionFor(urn: string, given: Properties): Connection {
  const connection = given.connection ?? configuredConnection();
  if (connection === undefined) throw noConnection(nameIn(urn));
  return connection as Connection;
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
  const given = takesMonitors(typeIn(urn))
    ? withMonitorsInOperations(values)
    : values;
  noteUrn(given, urn);
  return given;
}

/** In the form of the plugin's schema, with the secrets marked: what was given as one, and what is one whatever the program says. */
function secured<Values extends Properties | undefined>(
  urn: string,
  given: Properties,
  values: Values,
): Values {
  if (values === undefined) return values;
  const { secrets } = servedFor(urn);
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
