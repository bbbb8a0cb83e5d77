/** The options of `queues`: which form of the command they ask for, and which messages they select. */
import { printableName } from "../../common/toolOutput";
import { queueActions, type Selection } from "../../mail/queues/model/queuedMessages";
import type { OptionValues } from "../command";
import { UsageError } from "../usage";

export const queuesOptions = {
  json: { type: "boolean" },
  instance: { type: "string" },
  drain: { type: "string" },
  seconds: { type: "string" },
  "release-hold": { type: "boolean" },
  "all-services": { type: "boolean" },
  list: { type: "boolean" },
  show: { type: "string" },
  hold: { type: "boolean" },
  release: { type: "boolean" },
  retry: { type: "boolean" },
  delete: { type: "boolean" },
  yes: { type: "boolean" },
  from: { type: "string", multiple: true },
  to: { type: "string", multiple: true },
  "queue-id": { type: "string", multiple: true },
  node: { type: "string", multiple: true },
  // These three may be given once. As lists, they let a second value be refused instead of replacing the first.
  reason: { type: "string", multiple: true },
  "older-than": { type: "string", multiple: true },
  "newer-than": { type: "string", multiple: true },
  all: { type: "boolean" },
} as const;

type Values = OptionValues<typeof queuesOptions>;

const forms = ["drain", "list", "show", ...queueActions] as const;

export type Form = (typeof forms)[number] | "counts";

const conditions = ["from", "to", "queue-id", "reason", "older-than", "newer-than"] as const;

const selectingForms = ["list", ...queueActions] as const;

/** The options that belong to some forms only. */
const formsOfOptions: readonly (readonly [readonly (keyof Values)[], readonly Form[]])[] = [
  [["release-hold", "all-services"], ["drain"]],
  [["yes"], ["delete"]],
  [[...conditions, "all"], selectingForms],
  [["node"], [...selectingForms, "show"]],
];

const listFlags = (names: readonly string[]): string =>
  names
    .map((name) => `--${name}`)
    .join(", ")
    .replace(/, (?=[^,]*$)/, " or ");

/** @throws UsageError if the options do not fit together. */
export function parseForm(values: Values): Form {
  const isGiven = (name: keyof Values): boolean => values[name] !== undefined;
  const [given, second] = forms.filter(isGiven);
  if (second) throw new UsageError(`--${given} and --${second} cannot be used together`);
  const form = given ?? "counts";
  for (const [names, allowed] of formsOfOptions) {
    const name = names.find(isGiven);
    if (name && !allowed.includes(form)) throw new UsageError(`--${name} can be used only with ${listFlags(allowed)}`);
  }
  const condition = conditions.find(isGiven);
  if (values.all && condition) throw new UsageError(`--all and --${condition} cannot be used together`);
  const selectors = [...conditions, "node", "all"] as const;
  if (queueActions.some(isGiven) && !selectors.some(isGiven))
    throw new UsageError(`--${form} needs a selection: ${listFlags(selectors)}`);
  return form;
}

/** @throws UsageError if a value is invalid. An empty one is, because it may come from an unset shell variable. */
export function parseSelection(values: Values): Selection {
  const checked = (name: string, texts: readonly string[] | undefined, pattern: RegExp, expected: string) => {
    const invalid = texts?.find((text) => !pattern.test(text));
    if (invalid !== undefined) throw new UsageError(`--${name} "${printableName(invalid)}": must be ${expected}`);
    return texts;
  };
  const single = (name: "reason" | "older-than" | "newer-than", pattern: RegExp, expected: string) => {
    const [text, second] = checked(name, values[name], pattern, expected) ?? [];
    if (second !== undefined) throw new UsageError(`--${name} can be given only once`);
    return text;
  };
  const age = (name: "older-than" | "newer-than"): number | undefined => {
    const text = single(name, /^\d{1,9}[smhd]$/, "a whole number with the unit s, m, h or d, such as 30m");
    return text === undefined ? undefined : parseInt(text) * secondsPerUnit[text.at(-1)!]!;
  };
  // The list prints an address in angle brackets, as the log does.
  const addresses = (name: "from" | "to", expected: string) =>
    checked(name, values[name], /^(?!<?@>?$)\s*\S/, expected)?.map((text) => text.replace(/^<(.+)>$/, "$1"));
  const ids = (name: string, texts: readonly string[] | undefined) =>
    checked(name, texts, /^[0-9A-Za-z]{6,}$/, "a queue id, such as 3F2A811E136");
  if (values.show !== undefined) return { queueIds: ids("show", [values.show]), withContent: true };
  const selection = {
    from: addresses("from", 'an address, @DOMAIN, or "<>" for the empty sender'),
    to: addresses("to", "an address or @DOMAIN"),
    queueIds: ids("queue-id", values["queue-id"]),
    reason: single("reason", /\S/, "a part of a reason"),
    olderThan: age("older-than"),
    newerThan: age("newer-than"),
  };
  if ((selection.olderThan ?? 0) >= (selection.newerThan ?? Infinity))
    throw new UsageError("no message can have this age: --newer-than must be more than --older-than, and more than 0");
  return selection;
}

const secondsPerUnit: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
