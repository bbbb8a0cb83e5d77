/** docs/reference.md, from what the package declares. */
import type { Declared, Field, Kind, NamedType } from "./declared";

/** The classes by what they are for, in the order in which a reader meets them. */
const topics: Readonly<Record<string, readonly string[]>> = {
  "A whole service": ["SmtpStack"],
  "The cluster itself": ["Cluster"],
  "What runs on the cluster": ["FloatingIp", "SystemdResource", "Primitive", "ResourceGroup", "Clone"],
  "Where and when it runs": ["LocationConstraint", "ColocationConstraint", "OrderConstraint", "TicketConstraint"],
  "Files on every node": ["SynchronizedFiles", "PostfixConfiguration"],
  Storage: ["ReplicatedDisk"],
  Fencing: ["StonithDevice", "StonithLevel"],
  "Settings of the cluster": [
    "ClusterProperties",
    "ResourceDefaults",
    "OperationDefaults",
    "NodeAttributes",
    "Tag",
    "Alert",
    "AclRole",
  ],
};

/** Interfaces whose inputs several classes take: described once, under this heading. */
const shared: Readonly<Record<string, string>> = {
  ResourceArgs: "Inputs of every resource",
  MemberArgs: "Inputs of addresses and services",
  PlacementArgs: "Inputs for placement",
  GateArgs: "Inputs that limit disruption",
  ConstraintArgs: "Inputs of constraints and clones",
  SettingsArgs: "Inputs of settings",
};

/** Types so short that they are written out where they are named. */
const isShort = ({ alias }: NamedType): boolean =>
  alias !== undefined && /^("[^|]+"|[a-z]+)( \| ("[^|]+"|[a-z]+))*$/.test(alias);

const anchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w\s-]/g, "")
    .replace(/\s/g, "-");

const link = (heading: string, text = heading): string => `[${text}](#${anchor(heading)})`;

/**
 * The whole page, as prettier leaves it but for its line ends.
 *
 * @throws Error where a class stands under no topic, or a topic names a class that there is not.
 */
export function referencePage({ kinds, types }: Declared): string {
  const listed = Object.values(topics).flat();
  const missing = kinds.filter(({ name }) => !listed.includes(name));
  const gone = listed.filter((name) => !kinds.some((one) => one.name === name));
  if (missing.length + gone.length > 0)
    throw new Error(
      `scripts/reference/page.ts: put under a topic: ${missing.map(({ name }) => name).join(", ") || "nothing"}; take away: ` +
        `${gone.join(", ") || "nothing"}`,
    );
  const short = new Map(types.filter(isShort).map(({ name, alias }) => [name, alias!]));
  const long = namedBy(
    kinds.flatMap(({ inputs, outputs }) => [...inputs, ...outputs]),
    types.filter((one) => !short.has(one.name) && !isShared(one)),
  );
  const named = new Set(long.map(({ name }) => name));

  /** A type, linked to the first one that it names and that is described below. */
  const typeText = (type: string): string => {
    const whole = type.replace(/\b[A-Z]\w+\b/g, (name) => short.get(name) ?? name);
    const inside = (whole.match(/\b[A-Z]\w+\b/g) ?? []).find((name) => named.has(name));
    return inside ? link(inside, `\`${whole}\``) : `\`${whole}\``;
  };

  const item = (field: Field, isInput: boolean): string =>
    [
      `- **\`${field.name}\`** (${typeText(field.type)}${isInput && !field.isOptional ? ", required" : ""})`,
      field.text && `: ${indented(field.text)}`,
      field.examples.length > 0 && ` For example ${examples(field)}.`,
    ]
      .filter(Boolean)
      .join("");
  const list = (fields: readonly Field[], isInput: boolean): string =>
    fields.map((field) => item(field, isInput)).join("\n");

  const others = (fields: readonly Field[]): string => {
    const lines = Object.entries(shared).flatMap(([from, heading]) => {
      const names = fields.filter((field) => field.from === from).map(({ name }) => `\`${name}\``);
      return names.length > 0 ? [`${names.join(", ")} (${link(heading)})`] : [];
    });
    return lines.length > 0 ? `Further inputs: ${lines.join("; ")}.` : "";
  };

  const kindSection = (kind: Kind): string =>
    paragraphs(
      `### ${kind.name}`,
      kind.text,
      ...kind.examples.map(fenced),
      "Inputs:",
      list(
        kind.inputs.filter(({ from }) => !(from in shared)),
        true,
      ),
      others(kind.inputs),
      kind.outputs.length > 0 && "Outputs:",
      list(kind.outputs, false),
    );

  const sharedSection = ([from, heading]: [string, string]): string => {
    const fields = new Map(
      kinds
        .flatMap(({ inputs }) => inputs)
        .filter((field) => field.from === from)
        .map((field) => [field.name, field]),
    );
    return paragraphs(`### ${heading}`, list([...fields.values()], true));
  };

  const typeSection = (type: NamedType): string =>
    paragraphs(
      `### ${type.name}`,
      type.text,
      ...type.examples.map(fenced),
      type.alias !== undefined && `It is ${typeText(type.alias)}.`,
      // What is only read has no field that must be given.
      list(type.fields, type.name.endsWith("Args")),
    );

  const contents = Object.entries(topics).map(
    ([topic, names]) => `- ${topic}: ${names.map((name) => link(name)).join(", ")}`,
  );
  return `${paragraphs(
    "<!-- Written by `npm run reference` from the doc comments in provider/src: change those, not this page. -->",
    "# Reference",
    "Every resource of the package, with its inputs and outputs. An editor shows the same text.",
    contents.join("\n"),
    "Every input takes a plain value or a Pulumi `Output`. Every input is an output too. An input that is not marked as required can be left out.",
    "The package exports the type of a resource's inputs under its name followed by `Args`, such as `SmtpStackArgs`. `ResourceDefaults` and `OperationDefaults` share `DefaultsArgs`. `Connection` is `ConnectionArgs` with plain values, and `OptionsOf<AGENT>` is the type of an agent's `options`.",
    ...Object.entries(topics).flatMap(([topic, names]) => [
      `## ${topic}`,
      ...names.map((name) => kindSection(kinds.find((kind) => kind.name === name)!)),
    ]),
    "## Shared inputs",
    ...Object.entries(shared).map(sharedSection),
    "## Types",
    ...[...long].sort((one, other) => one.name.localeCompare(other.name, "en")).map(typeSection),
  )}\n`;
}

/** The types that the fields name, and those that these name in turn. */
function namedBy(fields: readonly Field[], types: readonly NamedType[]): readonly NamedType[] {
  const found = new Set<NamedType>();
  const follow = (text: string): void => {
    for (const name of text.match(/\b[A-Z]\w+\b/g) ?? []) {
      const type = types.find((one) => one.name === name);
      if (!type || found.has(type)) continue;
      found.add(type);
      follow([type.alias, ...type.fields.map((one) => one.type)].join(" "));
    }
  };
  fields.forEach(({ type }) => follow(type));
  return [...found];
}

const isShared = ({ name }: NamedType): boolean => name in shared;

const paragraphs = (...parts: readonly (string | false)[]): string => parts.filter(Boolean).join("\n\n");

/** One a line, each a whole one. */
const examples = (field: Field): string =>
  field.examples
    .flatMap((example) => example.split("\n"))
    .map((line) => `\`${line}\``)
    .join(" or ");

const fenced = (code: string): string => `\`\`\`typescript\n${code}\n\`\`\``;

/** As a part of a list's item. */
const indented = (text: string): string => text.replace(/\n(?=.)/g, "\n  ");
