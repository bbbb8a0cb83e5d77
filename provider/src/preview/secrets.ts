/**
 * Pulumi's preview hides each secret by the same word, so that one that changes looks like one that stays. The provider is given the values:
 * it tells `pulumi-pacemaker preview` which inputs differ, by their names alone.
 */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { MessageLog } from "../common/reporter";
import { touchesCluster } from "../lifecycle/changedInputs";
import { unknownValue } from "../lifecycle/schema";
import type { Properties } from "../lifecycle/resourceType";

/** What stands in Pulumi's previews where a secret is. */
export const hidden = "[secret]";

/** Stands for an option's new value: Pacemaker only asks whether it is another one. */
const another = "[another secret]";

/** By input: which of its parts differ; none of one that has no parts. */
const differences = z.record(z.string(), z.array(z.string()));

type Differences = z.output<typeof differences>;

const label = "inputs that differ: ";

const partsOf = (value: unknown): Properties =>
  typeof value === "object" && value !== null && !Array.isArray(value)
    ? (value as Properties)
    : {};

/** Says under the resource which of its inputs differ. */
export function reportChangedInputs(
  log: MessageLog,
  urn: string | undefined,
  names: readonly string[],
  olds: Properties,
  news: Properties,
): void {
  const found = names.map((name) => {
    const [before, after] = [partsOf(olds[name]), partsOf(news[name])];
    const parts = Object.keys({ ...before, ...after }).filter(
      (part) => !isDeepStrictEqual(before[part], after[part]),
    );
    return [name, parts] as const;
  });
  // Pulumi blots out each word of a message that is also a secret's value, such as "password".
  const text = Buffer.from(JSON.stringify(Object.fromEntries(found))).toString(
    "base64",
  );
  log.send({ isWarning: false, text: `${label}${text}`, urn });
}

/** Reads that; undefined of any other message. */
export function changedIn(message: string): Differences | undefined {
  const [, text] = message.split(label);
  if (text === undefined || text.includes(hidden)) return undefined;
  try {
    return differences.parse(
      JSON.parse(Buffer.from(text, "base64").toString("utf8")),
    );
  } catch {
    return undefined;
  }
}

const holdsHidden = (value: unknown): boolean =>
  value === hidden ||
  (typeof value === "object" &&
    value !== null &&
    Object.values(value).some(holdsHidden));

/** The names of the inputs that the cluster is to be, and that hold a secret. */
const hidingIn = (inputs: Properties): string[] =>
  Object.keys(inputs).filter(
    (name) =>
      !name.startsWith("__") &&
      touchesCluster([name]) &&
      holdsHidden(inputs[name]),
  );

/** Whether the cluster is to be something that the preview does not show. */
export const isHiding = (inputs: Properties): boolean =>
  hidingIn(inputs).length > 0;

/**
 * The inputs of an update, in which no secret that changes looks as before. Of an option it is enough to know that it does; any other
 * input counts as not known.
 *
 * @param told what the provider has said. Without it, all secrets count as not known where nothing else differs, and else as the same.
 */
export function withChanged(
  inputs: Properties,
  before: Properties,
  told: Differences | undefined,
): Properties {
  if (!told && !isDeepStrictEqual(inputs, before)) return inputs;
  const changed = hidingIn(inputs).flatMap((name): [string, unknown][] => {
    if (!told) return [[name, unknownValue]];
    const parts = told[name];
    if (!parts) return [];
    const all = partsOf(inputs[name]);
    if (Object.keys(all).length === 0) return [[name, unknownValue]];
    const value = name === "options" ? another : unknownValue;
    const secrets = parts.filter((part) => holdsHidden(all[part]));
    const marked = Object.fromEntries(secrets.map((part) => [part, value]));
    return [[name, { ...all, ...marked }]];
  });
  return { ...inputs, ...Object.fromEntries(changed) };
}
