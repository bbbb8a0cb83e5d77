import "../index"; // all classes, which know their inputs
import * as providers from "../provider";
import type { Handlers, Properties } from "../lifecycle/boundary";
import { classFacts } from "../sdk/resource";
import type { Secrets } from "../sdk/secrets";
import type { ProviderName } from "../sdk/providerText";

/** What serves a kind of resource. */
interface Served {
  readonly handlers: Handlers;
  readonly secrets: Secrets;
  /** What no two resources of a program may share; undefined where there is nothing of the kind. */
  readonly exclusive: (inputs: Properties) => unknown;
}

/** The end of the type token in a urn. */
export const typeIn = (urn: string): string =>
  urn.split("::")[2]?.split(":").at(-1) ?? "";

/** What serves the type, and the type that it serves. */
export const kindOf = (type: string): ProviderName =>
  (type.charAt(0).toLowerCase() + type.slice(1)) as ProviderName;
export const typeOf = (kind: ProviderName): string =>
  kind.charAt(0).toUpperCase() + kind.slice(1);

/** @throws Error where the plugin has no such kind */
export function servedFor(urn: string): Served {
  const type = typeIn(urn);
  const name = kindOf(type);
  const facts = classFacts(type);
  if (!facts || !(name in providers))
    throw new Error(
      `${type} is no resource of this version of pacemaker: update the plugin`,
    );
  return {
    handlers: providers[name],
    secrets: facts.secrets,
    exclusive: (inputs) => facts.exclusive?.(inputs as never),
  };
}
