/** Checks and reads the provider's configuration, which Pulumi stores in the state like the inputs of a resource. */
import type { CheckResult } from "@pulumi/pulumi/provider";
import { unknownValue, unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import type { Connection } from "../../common/connection";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { connectionSecrets } from "../../engine/sdk/connection";
import { markSecrets } from "../../engine/sdk/secrets";
import { jumpHostRefusal } from "../../engine/lifecycle/jumpHosts";
import { omitNullsDeep, wrapSecret } from "./secrets";
import type { PluginConfig } from "./service";

export const isProviderUrn = (urn: string): boolean => /[:$]pulumi:providers:pacemaker::/.test(urn);

/**
 * Validates the provider's configuration, and returns it with its secrets marked. A connection that arrives as a JSON
 * string becomes secret as a whole.
 */
export function checkProviderConfig(news: Properties): CheckResult {
  const { connection } = news;
  const refusal = jumpHostRefusal(connection, (value) => parseIfJson(unwrapRpcSecret(value)));
  if (refusal) return refusal;
  const isInvalid =
    typeof connection === "string" && connection !== unknownValue && parseConnection(connection) === undefined;
  return {
    inputs: markSecrets(news, (name) => (name === "connection" ? connectionSecrets : undefined), wrapSecret),
    failures: isInvalid
      ? [
          {
            // Name no property: Pulumi would print its value, which may contain a private key.
            property: "",
            reason:
              `its connection must be an object. For the whole stack: pulumi config rm pacemaker:connection, then ` +
              `pulumi config set --path 'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.`,
          },
        ]
      : [],
  };
}

/**
 * Returns the connection in the provider's configuration. It is the default for resources without a `connection` input.
 */
export function configuredConnection(config: PluginConfig): Connection | undefined {
  const text = config.text("connection");
  return text === undefined ? undefined : parseConnection(text);
}

/** Parses a JSON string. Any other value, including invalid JSON, is returned unchanged. */
function parseIfJson(value: unknown): unknown {
  try {
    return typeof value === "string" ? JSON.parse(value) : value;
  } catch {
    return value;
  }
}

/** Parses and normalizes a connection. Returns undefined if the text is not a JSON object. */
function parseConnection(json: string): Connection | undefined {
  try {
    const value = omitNullsDeep(JSON.parse(json));
    return isProperties(value) ? (sortKeys(toCamelCaseKeys(value)) as Connection) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Converts field names to camel case. The Python SDK sends a provider's connection with names such as `private_key`.
 */
function toCamelCaseKeys(connection: Properties): Properties {
  return Object.fromEntries(
    Object.entries(connection).map(([name, value]) => [
      name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      name === "proxy" && isProperties(value) ? toCamelCaseKeys(value) : value,
    ]),
  );
}

/**
 * Sorts object keys recursively, as Pulumi does for a resource's inputs. With another key order, the same connection
 * would count as a different connection.
 */
function sortKeys(value: unknown): unknown {
  if (!isProperties(value)) return value;
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, sortKeys(value[name])]));
}
