/** The text of the program. */
import { commented, construction, quoted, type Code } from "./code";
import type { Declaration, Inputs, Undeclared } from "./declaration";
import { camelCase, nameGiver } from "./names";
import { isSecret } from "../model/secrets";
import { statementsOf, type Statement } from "./statements";

/** What is declared of one sort, such as the constraints. */
export interface Section {
  readonly title: string;
  readonly declarations: readonly Declaration[];
}

/** A value that the program takes from the stack's configuration. */
export interface Secret {
  /** Its name there. */
  readonly key: string;
  /** What has it in the cluster, and as which input. */
  readonly id: string;
  readonly name: string;
  /** Whether it is an option of a resource: a node tells those. */
  readonly isOption: boolean;
}

/** Inputs that are given an object of the program itself. */
const byObject = "resource withResource first then resources with after".split(
  " ",
);

/** Inputs that are given an object's id. */
const byId = "members devices reference id".split(" ");

/** Inputs that hold names and values of others, in which nothing names an object. */
const foreign =
  "options meta properties values attributes utilization operations hosts timeouts".split(
    " ",
  );

/**
 * @param undeclared what the program leaves as it is
 * @param head what to know and to do before the first `pulumi up`, given the secrets that the program needs
 */
export function programText(
  sections: readonly Section[],
  undeclared: readonly Undeclared[],
  head: (secrets: readonly Secret[]) => string,
): string {
  const statements = statementsOf(
    sections.flatMap(({ declarations }) => declarations),
  );
  const secrets: Secret[] = [];
  const write = writerOf(statements, secrets);
  const parts = sections.flatMap(({ title, declarations }) => {
    const inSection = new Set(declarations);
    const own = statements.filter(({ parts }) => inSection.has(parts[0]!));
    const blocks = blocksOf(own).map((block) => block.map(write).join("\n"));
    return blocks.length === 0 ? [] : [`// ${title}\n${blocks.join("\n\n")}`];
  });
  const hasSecrets = secrets.length > 0;
  const imports = [
    ...(hasSecrets ? [`import * as pulumi from "@pulumi/pulumi";`] : []),
    `import * as pacemaker from "pulumi-pacemaker";`,
  ];
  const left = undeclared.map(({ id, why }) => commented(`- ${id} ${why}`));
  return [
    commented(head(secrets)),
    imports.join("\n"),
    ...(hasSecrets ? [`const config = new pulumi.Config();`] : []),
    ...parts,
    ...(left.length > 0
      ? [["// Not declared, and left as it is:", ...left].join("\n")]
      : []),
    "",
  ]
    .join("\n\n")
    .replace(/\n+$/, "\n");
}

/** What belongs to one group or clone stands by itself. */
function blocksOf(statements: readonly Statement[]): Statement[][] {
  const blocks: Statement[][] = [];
  const wholeOf = ({ className, name, inputs }: Statement) =>
    inputs.group ?? (className === "Clone" ? inputs.resource : name);
  const sizes = new Map<unknown, number>();
  for (const whole of statements.map(wholeOf))
    sizes.set(whole, (sizes.get(whole) ?? 0) + 1);
  /** The groups, clones and single resources of the last block. */
  const inLast = new Set<unknown>();
  for (const one of statements) {
    const last = blocks.at(-1);
    const whole = wholeOf(one);
    const isLoose = inLast.size === last?.length && sizes.get(whole) === 1;
    if (last && (inLast.has(whole) || isLoose)) last.push(one);
    else {
      blocks.push([one]);
      inLast.clear();
    }
    inLast.add(whole);
  }
  return blocks;
}

/** Writes one statement after the other. */
function writerOf(
  statements: readonly Statement[],
  secrets: Secret[],
): (statement: Statement) => string {
  const newVariable = nameGiver();
  const newKey = nameGiver();
  const named = namedLater(statements);
  /** By id in the cluster: how the program reaches the object, once it is declared. */
  const known = new Map<string, string>();

  /** @param within the input that holds names and values of others, and the value */
  const codeOf = (
    value: unknown,
    of: Statement,
    name = "",
    within?: string,
  ): Code => {
    if (Array.isArray(value))
      return value.map((one, index) =>
        codeOf(
          one,
          // Several may have a secret of the same name.
          name === "recipients" && value.length > 1
            ? { ...of, name: `${of.name} recipient ${index + 1}` }
            : of,
          name,
          within,
        ),
      );
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(
        Object.entries(value as Inputs).map(([key, one]) => [
          key,
          codeOf(
            one,
            of,
            key,
            within ?? (foreign.includes(name) ? name : undefined),
          ),
        ]),
      );
    const object = within === undefined ? known.get(String(value)) : undefined;
    if (object !== undefined && byObject.includes(name)) return object;
    if (object !== undefined && byId.includes(name))
      return `${object}.resourceId`;
    if (name === "agent" && of.isAnyAgent && within === undefined)
      return `${quoted(String(value))} as string`;
    if (!isSecret(name, value, within))
      return typeof value === "string" ? quoted(value) : String(value);
    const key = newKey(camelCase(of.name, name));
    const isOption = within === "options" && of.className !== "Alert";
    secrets.push({ key, id: of.name, name, isOption });
    return `config.requireSecret(${quoted(key)})`;
  };

  return (statement) => {
    const {
      className,
      name,
      inputs,
      objects,
      left,
      dependsOn = [],
    } = statement;
    const args = [
      quoted(name),
      codeOf(inputs, statement),
      ...(dependsOn.length > 0
        ? [{ dependsOn: dependsOn.map((id) => known.get(id)!) }]
        : []),
    ];
    const isNamed = Object.keys(objects).some((id) => named.has(id));
    const variable = isNamed
      ? newVariable(camelCase(name), camelCase(name, className))
      : undefined;
    if (variable !== undefined)
      for (const [id, way] of Object.entries(objects))
        known.set(id, `${variable}${way}`);
    return [
      ...(left.length > 0
        ? [commented(`Left as it is: ${left.join("; ")}.`)]
        : []),
      construction(variable, `pacemaker.${className}`, args),
    ].join("\n");
  };
}

/** The ids of what a later statement names. */
function namedLater(statements: readonly Statement[]): Set<string> {
  const declared = new Set<string>();
  const named = new Set<string>();
  const look = (value: unknown, name: string): void => {
    if (Array.isArray(value)) for (const one of value) look(one, name);
    else if (typeof value === "object" && value !== null)
      for (const [key, one] of Object.entries(value as Inputs)) {
        if (!foreign.includes(key)) look(one, key);
      }
    else if (
      [...byObject, ...byId].includes(name) &&
      declared.has(String(value))
    )
      named.add(String(value));
  };
  for (const { inputs, dependsOn = [], objects } of statements) {
    look(inputs, "");
    for (const id of dependsOn) named.add(id);
    for (const id of Object.keys(objects)) declared.add(id);
  }
  return named;
}
