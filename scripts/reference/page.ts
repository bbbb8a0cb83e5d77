/** docs/reference/api.md, from what the package declares. */
import type { Declared, Field, Kind, NamedType } from "./declared";

/** The classes by what they are for, in the order in which a reader meets them. */
const topics: Readonly<Record<string, readonly string[]>> = {
  "A whole service": ["MailRelay", "SmtpStack"],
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
  ResourceArgs: "Common inputs",
  MemberArgs: "Address and service inputs",
  PlacementArgs: "Placement inputs",
  GateArgs: "Disruption limit",
  ConstraintArgs: "Constraint and clone inputs",
  SettingsArgs: "Settings inputs",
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

  const ordered = listed.map((name) => kinds.find((kind) => kind.name === name)!);
  const sharedInputs = (from: string): Field[] => {
    const fields = kinds.flatMap(({ inputs }) => inputs).filter((field) => field.from === from);
    return [...new Map(fields.map((field) => [field.name, field])).values()];
  };

  /** An input is described under the first of these headings that has the same text for it. */
  const places = [
    ...Object.entries(shared).map(([from, heading]) => ({ heading, fields: sharedInputs(from) })),
    ...long.filter((type) => isInherited(type, kinds)).map(({ name, fields }) => ({ heading: name, fields })),
    ...ordered.map(({ name, inputs }) => ({ heading: name, fields: inputs })),
  ];
  const placeOf = (field: Field): string =>
    places.find(({ fields }) => fields.some((one) => item(one, true) === item(field, true)))!.heading;

  /** The inputs that are described under this heading, and links to the others. */
  const inputList = (heading: string, fields: readonly Field[]): string => {
    const own = fields.filter((field) => placeOf(field) === heading);
    const elsewhere = places.flatMap(({ heading: place }) => {
      const names = fields.filter((field) => placeOf(field) === place).map(({ name }) => `\`${name}\``);
      return place !== heading && names.length > 0 ? [`${names.join(", ")} (${link(place)})`] : [];
    });
    return paragraphs(list(own, true), elsewhere.length > 0 && `Described elsewhere: ${elsewhere.join("; ")}.`);
  };

  const kindSection = (kind: Kind): string =>
    paragraphs(
      `### ${kind.name}`,
      kind.text,
      ...kind.examples.map(fenced),
      "Inputs:",
      inputList(kind.name, kind.inputs),
      kind.outputs.length > 0 && "Outputs:",
      list(kind.outputs, false),
    );

  /** Only the inputs that no earlier heading has, because each class links to the right one. */
  const sharedSection = ([from, heading]: [string, string]): string => {
    const own = sharedInputs(from).filter((field) => placeOf(field) === heading);
    return paragraphs(`### ${heading}`, list(own, true));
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
    "<!-- Written by `npm run generate:reference` from the doc comments in provider/src: change those, not this page. -->",
    "# Reference",
    "Every resource of the package, with its inputs and outputs. An editor shows the same text.",
    contents.join("\n"),
    "An input takes a plain value or a Pulumi `Output`, unless its description says otherwise. It can be left out unless it is marked as required. Except in a `MailRelay` and an `SmtpStack`, every input is an output too.",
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

/** Whether a class has the fields of this type among its own inputs. */
const isInherited = ({ name }: NamedType, kinds: readonly Kind[]): boolean =>
  kinds.some(({ inputs }) => inputs.some(({ from }) => from === name));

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
