/** What the package declares, read from its sources by the TypeScript compiler: classes, inputs, outputs and their doc comments. */
import ts from "typescript";
import { index } from "./program";

/** An input, an output, or a field of either. */
export interface Field {
  readonly name: string;
  /** As a program writes it: without Pulumi's `Input` and `Output` around it. */
  readonly type: string;
  /** Whether a program may leave it out. */
  readonly isOptional: boolean;
  readonly text: string;
  readonly examples: readonly string[];
  /** The interface that declares it; several classes may share one. */
  readonly from: string;
}

export interface Kind {
  readonly name: string;
  readonly text: string;
  readonly examples: readonly string[];
  readonly inputs: readonly Field[];
  /** Without those that only repeat an input. */
  readonly outputs: readonly Field[];
}

/** A type that fields name: an object with fields, or another name for something. */
export interface NamedType {
  readonly name: string;
  readonly text: string;
  readonly examples: readonly string[];
  readonly fields: readonly Field[];
  /** What it stands for; undefined of an object. */
  readonly alias: string | undefined;
}

export interface Declared {
  readonly kinds: readonly Kind[];
  /** The types that the fields name, each once. */
  readonly types: readonly NamedType[];
}

/** Type parameters, and short names of a single file, in words that say something outside of it. */
const spelled: Readonly<Record<string, string>> = {
  Reference: "ResourceReference",
  Attributes: "Record<string, AttributeValue>",
  Agent: "string",
  Connection: "ConnectionArgs",
  "OptionsOf<string>": "Record<string, AttributeValue>",
  "OptionsOf<Agent>": "Record<string, AttributeValue>",
};

export function readDeclared(program: ts.Program): Declared {
  const checker = program.getTypeChecker();
  const file = program.getSourceFile(index)!;
  const types = new Map<string, NamedType | undefined>();

  const describe = (symbol: ts.Symbol) => ({
    name: symbol.name,
    text: plain(ts.displayPartsToString(symbol.getDocumentationComment(checker))),
    examples: symbol
      .getJsDocTags(checker)
      .filter(({ name }) => name === "example")
      .map(({ text }) => ts.displayPartsToString(text).trim()),
  });

  function fieldOf(symbol: ts.Symbol): Field | undefined {
    const declaration = symbol.declarations?.find(
      (one) => ts.isPropertySignature(one) || ts.isPropertyDeclaration(one),
    );
    if (!declaration?.type) return undefined;
    const { parent } = declaration;
    return {
      ...describe(symbol),
      type: spell(declaration.type),
      isOptional: (symbol.flags & ts.SymbolFlags.Optional) !== 0,
      from: "name" in parent && parent.name ? parent.name.getText() : symbol.name,
    };
  }

  const fieldsOf = (type: ts.Type): Field[] => type.getProperties().flatMap((symbol) => fieldOf(symbol) ?? []);

  /** The text of a type; what it names is noted among the types. */
  function spell(node: ts.TypeNode): string {
    const visit = (one: ts.Node): void => {
      if (ts.isTypeReferenceNode(one)) note(one.typeName);
      ts.forEachChild(one, visit);
    };
    const bare = withoutPulumi(node);
    visit(node);
    const text = printer
      .printNode(ts.EmitHint.Unspecified, bare, node.getSourceFile())
      .replace(/\s+/g, " ")
      .replace(/;? }/g, " }");
    return text
      .replace(/<(?:Resource)?Reference>/g, "")
      .replace(/\b(?:OptionsOf<\w+>|Reference|Attributes|Agent|Connection)(?![\w<])/g, (name) => spelled[name] ?? name);
  }

  function note(name: ts.EntityName): void {
    const found = checker.getSymbolAtLocation(name);
    const symbol = found && found.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(found) : found;
    const declaration = symbol?.declarations?.[0];
    if (!symbol || !declaration || types.has(symbol.name)) return;
    if (!declaration.getSourceFile().fileName.includes("/provider/src/")) return;
    if (symbol.name in spelled || symbol.name === "OptionsOf") {
      if (ts.isTypeAliasDeclaration(declaration)) spell(declaration.type);
      return;
    }
    const isObject = ts.isInterfaceDeclaration(declaration);
    if (!isObject && !ts.isTypeAliasDeclaration(declaration)) return;
    // Its place is kept before its fields are looked at, which may name it again.
    types.set(symbol.name, undefined);
    types.set(symbol.name, {
      ...describe(symbol),
      fields: isObject ? fieldsOf(checker.getDeclaredTypeOfSymbol(symbol)) : [],
      alias: isObject ? undefined : spell(declaration.type),
    });
  }

  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(file)!);
  const kinds = exported.flatMap((symbol): Kind[] => {
    const [made] = checker.getTypeOfSymbolAtLocation(symbol, file).getConstructSignatures();
    const args = made?.getParameters()[1];
    if (!made || !args) return [];
    const inputs = fieldsOf(checker.getTypeOfSymbolAtLocation(args, file));
    const repeatsInput = (output: Field): boolean =>
      inputs.some(({ name, text }) => name === output.name && (output.text === "" || output.text === text));
    const outputs = fieldsOf(made.getReturnType()).filter((one) => !repeatsInput(one) && !pulumisOwn.has(one.from));
    const original = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    return [{ ...describe(original), inputs, outputs }];
  });
  return { kinds, types: [...types.values()].flatMap((one) => one ?? []) };
}

/** Classes of Pulumi's whose properties every resource has. */
const pulumisOwn = new Set(["Resource", "CustomResource", "ComponentResource"]);

const printer = ts.createPrinter({ removeComments: true });

/** A type without what Pulumi puts around it: `Input`, `Output`, and the `undefined` of what may be left out. */
function withoutPulumi(node: ts.TypeNode): ts.TypeNode {
  const { transformed } = ts.transform(node, [
    (context) => (root) => {
      const visit = (one: ts.Node): ts.Node => {
        if (
          ts.isTypeReferenceNode(one) &&
          ts.isQualifiedName(one.typeName) &&
          ["Input", "Output"].includes(one.typeName.right.text)
        )
          return visit(one.typeArguments![0]!);
        if (ts.isUnionTypeNode(one)) {
          const rest = one.types.filter(({ kind }) => kind !== ts.SyntaxKind.UndefinedKeyword);
          const visited = rest.map((part) => visit(part) as ts.TypeNode);
          return visited.length === 1 ? visited[0]! : ts.factory.createUnionTypeNode(visited);
        }
        if (ts.isParenthesizedTypeNode(one)) return visit(one.type);
        return ts.visitEachChild(one, visit, context);
      };
      return visit(root) as ts.TypeNode;
    },
  ]);
  return transformed[0]!;
}

/** A comment's lines as paragraphs. */
function plain(text: string): string {
  return text
    .split(/\n\s*\n/)
    .map((paragraph) => paragraph.replace(/\s*\n\s*/g, " ").trim())
    .join("\n\n");
}
