/** Prints the TypeScript source of an adopted program. */
import { lineComment, printNewStatement, stringLiteral, type Code } from "./code";
import type { Declaration, Inputs, Undeclared } from "./declaration";
import { camelCase, createNameAllocator } from "./names";
import { isSecretInput } from "../../pacemaker/model/secrets";
import { freeFormInputs, idReferenceInputs, listReferences, resourceReferenceInputs } from "./references";
import { buildStatements, type Statement } from "./statements";

/** A titled part of the program, such as "Constraints". */
export interface ProgramSection {
  readonly title: string;
  readonly declarations: readonly Declaration[];
}

/** A secret value that the program reads from the stack's configuration. */
export interface ConfigSecret {
  /** The configuration key. */
  readonly key: string;
  /** The Pulumi name of the resource that has the secret. If `isOption` is true, this is also its CIB id. */
  readonly id: string;
  /** The name of the option, attribute or input that holds the secret. */
  readonly name: string;
  /** Whether the secret is an option of a cluster resource, which crm_resource can read on a node. */
  readonly isOption: boolean;
}

/**
 * Returns the source text of the program.
 *
 * @param undeclared The objects that the program leaves out. They are listed in a comment at its end.
 * @param header Returns the text of the opening comment, given the secrets that the program reads.
 * @param cluster The Cluster to declare first. All other resources then use its connection.
 */
export function printProgram(
  sections: readonly ProgramSection[],
  undeclared: readonly Undeclared[],
  header: (secrets: readonly ConfigSecret[]) => string,
  cluster?: Declaration,
): string {
  const statements = buildStatements(sections.flatMap(({ declarations }) => declarations));
  const secrets: ConfigSecret[] = [];
  const printStatement = createStatementPrinter(statements, secrets, cluster !== undefined);
  const sectionTexts = sections.flatMap(({ title, declarations }) => {
    const inSection = new Set(declarations);
    const sectionStatements = statements.filter(({ parts }) => inSection.has(parts[0]!));
    const blocks = splitIntoBlocks(sectionStatements).map((block) => block.map(printStatement).join("\n"));
    return blocks.length === 0 ? [] : [`// ${title}\n${blocks.join("\n\n")}`];
  });
  const hasSecrets = secrets.length > 0;
  const imports = [
    ...(hasSecrets ? [`import * as pulumi from "@pulumi/pulumi";`] : []),
    `import * as pacemaker from "pulumi-pacemaker";`,
  ];
  const undeclaredComments = undeclared.map(({ id, why }) => lineComment(`- ${id} ${why}`));
  return [
    lineComment(header(secrets)),
    imports.join("\n"),
    ...(hasSecrets ? [`const config = new pulumi.Config();`] : []),
    ...(cluster ? [printCluster(cluster)] : []),
    ...sectionTexts,
    ...(undeclaredComments.length > 0
      ? [["// Not declared, and left unchanged:", ...undeclaredComments].join("\n")]
      : []),
    "",
  ]
    .join("\n\n")
    .replace(/\n+$/, "\n");
}

const clusterVariable = "cluster";

function printCluster({ id, inputs, left }: Declaration): string {
  const toCode = (value: unknown): Code => {
    if (Array.isArray(value)) return value.map(toCode);
    if (typeof value === "string") return stringLiteral(value);
    if (typeof value !== "object") return String(value);
    return Object.fromEntries(Object.entries(value as Inputs).map(([key, field]) => [key, toCode(field)]));
  };
  const args = [stringLiteral(id), toCode(inputs)];
  return [
    "// The cluster",
    ...left.map(lineComment),
    printNewStatement(clusterVariable, "pacemaker.Cluster", args),
  ].join("\n");
}

/**
 * Splits statements into blocks, which are printed with blank lines between them. A group or clone forms a block with
 * its members. Consecutive standalone statements share a block.
 */
function splitIntoBlocks(statements: readonly Statement[]): Statement[][] {
  const blocks: Statement[][] = [];
  const ownerOf = ({ className, name, inputs }: Statement) =>
    inputs.group ?? (className === "Clone" ? inputs.resource : name);
  const statementCounts = new Map<unknown, number>();
  for (const owner of statements.map(ownerOf)) statementCounts.set(owner, (statementCounts.get(owner) ?? 0) + 1);
  /** The names of the groups, clones and standalone resources in the last block. */
  const ownersInLastBlock = new Set<unknown>();
  for (const statement of statements) {
    const lastBlock = blocks.at(-1);
    const owner = ownerOf(statement);
    const continuesStandaloneBlock = ownersInLastBlock.size === lastBlock?.length && statementCounts.get(owner) === 1;
    if (lastBlock && (ownersInLastBlock.has(owner) || continuesStandaloneBlock)) lastBlock.push(statement);
    else {
      blocks.push([statement]);
      ownersInLastBlock.clear();
    }
    ownersInLastBlock.add(owner);
  }
  return blocks;
}

/**
 * Returns a function that prints one statement. Call it in program order: it remembers the variables that earlier
 * statements declared. Each secret that it replaces with a configuration lookup is appended to `secrets`.
 */
function createStatementPrinter(
  statements: readonly Statement[],
  secrets: ConfigSecret[],
  hasCluster: boolean,
): (statement: Statement) => string {
  const allocateVariable = createNameAllocator();
  const connection = hasCluster && { connection: `${allocateVariable(clusterVariable)}.connection` };
  const allocateConfigKey = createNameAllocator();
  const referencedIds = findReferencedIds(statements);
  /** Maps the CIB id of each object printed so far to the expression that refers to it, such as `mail.group`. */
  const expressionsById = new Map<string, string>();

  /**
   * Converts an input value to code. Ids of earlier objects become references, and secrets become
   * `config.requireSecret` calls.
   *
   * @param name The key under which the value is stored.
   * @param freeFormInput The name of the free-form input that contains the value, if any.
   */
  const toCode = (value: unknown, statement: Statement, name = "", freeFormInput?: string): Code => {
    if (Array.isArray(value))
      return value.map((element, index) =>
        toCode(
          element,
          // Number the recipients, because several of them may have a secret with the same name.
          name === "recipients" && value.length > 1
            ? { ...statement, name: `${statement.name} recipient ${index + 1}` }
            : statement,
          name,
          freeFormInput,
        ),
      );
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(
        Object.entries(value as Inputs).map(([key, field]) => [
          key,
          toCode(field, statement, key, freeFormInput ?? (freeFormInputs.includes(name) ? name : undefined)),
        ]),
      );
    const reference = freeFormInput === undefined ? expressionsById.get(String(value)) : undefined;
    if (reference !== undefined && resourceReferenceInputs.includes(name)) return reference;
    if (reference !== undefined && idReferenceInputs.includes(name)) return `${reference}.resourceId`;
    if (name === "agent" && statement.isAnyAgent && freeFormInput === undefined)
      return `${stringLiteral(String(value))} as string`;
    if (!isSecretInput(name, value, freeFormInput))
      return typeof value === "string" ? stringLiteral(value) : String(value);
    const key = allocateConfigKey(camelCase(statement.name, name));
    const isOption = freeFormInput === "options" && statement.className !== "Alert";
    secrets.push({ key, id: statement.name, name, isOption });
    return `config.requireSecret(${stringLiteral(key)})`;
  };

  return (statement) => {
    const { className, name, inputs, objects, left, dependsOn = [] } = statement;
    const args = [
      stringLiteral(name),
      { ...connection, ...(toCode(inputs, statement) as object) },
      ...(dependsOn.length > 0 ? [{ dependsOn: dependsOn.map((id) => expressionsById.get(id)!) }] : []),
    ];
    const isReferenced = Object.keys(objects).some((id) => referencedIds.has(id));
    const variable = isReferenced ? allocateVariable(camelCase(name), camelCase(name, className)) : undefined;
    if (variable !== undefined)
      for (const [id, accessPath] of Object.entries(objects)) expressionsById.set(id, `${variable}${accessPath}`);
    return [
      ...(left.length > 0 ? [lineComment(`Left unchanged: ${left.join("; ")}.`)] : []),
      printNewStatement(variable, `pacemaker.${className}`, args),
    ].join("\n");
  };
}

/** Returns the ids of the objects that a later statement refers to. Only their statements need a variable. */
function findReferencedIds(statements: readonly Statement[]): Set<string> {
  const declaredIds = new Set<string>();
  const referencedIds = new Set<string>();
  for (const { inputs, dependsOn = [], objects } of statements) {
    for (const id of listReferences(inputs)) if (declaredIds.has(id)) referencedIds.add(id);
    for (const id of dependsOn) referencedIds.add(id);
    for (const id of Object.keys(objects)) declaredIds.add(id);
  }
  return referencedIds;
}
