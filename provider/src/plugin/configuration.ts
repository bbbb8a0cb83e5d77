/** The provider's own configuration, which stands in the state as a resource does. */
import type { CheckResult } from "@pulumi/pulumi/provider";
import { unknownValue, unwrapRpcSecret } from "@pulumi/pulumi/runtime/rpc";
import type { Connection } from "../common/connection";
import { connectionSecrets } from "../sdk/connection";
import { markSecrets } from "../sdk/secrets";
import { jumpHostRefusal } from "../lifecycle/jumpHosts";
import { isObject, withoutNull, wrapped } from "./secrets";
import type { PluginConfig } from "./service";
import type { Properties } from "../lifecycle/resourceType";

export const isProvider = (urn: string): boolean =>
  /[:$]pulumi:providers:pacemaker::/.test(urn);

/** The same with its secrets marked. Of a connection that comes as JSON, that is all of it. */
export function checkedConfiguration(news: Properties): CheckResult {
  const { connection } = news;
  const refusal = jumpHostRefusal(connection, (value) =>
    fromJson(unwrapRpcSecret(value)),
  );
  if (refusal) return refusal;
  const isWrong =
    typeof connection === "string" &&
    connection !== unknownValue &&
    connectionIn(connection) === undefined;
  return {
    inputs: markSecrets(
      news,
      (name) => (name === "connection" ? connectionSecrets : undefined),
      wrapped,
    ),
    failures: isWrong
      ? [
          {
            // Of a property that it is given, Pulumi prints the value, which may hold a key.
            property: "",
            reason:
              `its connection must be an object. For the whole stack: pulumi config rm pacemaker:connection, then ` +
              `pulumi config set --path 'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.`,
          },
        ]
      : [],
  };
}

/** How the program or the stack says that the cluster is reached, for all resources that say nothing themselves. */
export function configuredConnection(
  config: PluginConfig,
): Connection | undefined {
  const text = config.text("connection");
  return text === undefined ? undefined : connectionIn(text);
}

/** The value that a JSON text stands for, and any other value as it is. */
function fromJson(value: unknown): unknown {
  try {
    return typeof value === "string" ? JSON.parse(value) : value;
  } catch {
    return value;
  }
}

function connectionIn(json: string): Connection | undefined {
  try {
    const value = withoutNull(JSON.parse(json));
    return isObject(value)
      ? (inOrder(inCamelCase(value)) as Connection)
      : undefined;
  } catch {
    return undefined;
  }
}

/** Python's package writes the fields of a provider's connection as the program does: `private_key`. */
function inCamelCase(connection: Properties): Properties {
  return Object.fromEntries(
    Object.entries(connection).map(([name, value]) => [
      name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase()),
      name === "proxy" && isObject(value) ? inCamelCase(value) : value,
    ]),
  );
}

/** As Pulumi hands over what a resource has: in another order, the same connection would count as another one. */
function inOrder(value: unknown): unknown {
  if (!isObject(value)) return value;
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, inOrder(value[name])]));
}
