/** The classes of the package as the compiler sees them, with their doc comments. */
import { dirname, join } from "node:path";
import * as ts from "typescript";

/** The class of a resource: what its definition calls `resourceClass` with. */
export interface ResourceDeclaration {
  readonly type: string;
  readonly description: string;
  readonly inputs: ts.Type;
  /** What it shows besides its inputs, or otherwise than these. */
  readonly outputs: ts.Type;
}

export interface ComponentDeclaration {
  readonly type: string;
  readonly description: string;
  readonly inputs: ts.Type;
  readonly outputs: readonly ts.Symbol[];
}

interface Classes {
  readonly checker: ts.TypeChecker;
  readonly resources: readonly ResourceDeclaration[];
  readonly components: readonly ComponentDeclaration[];
  /** By the values as JSON, in order: the names that the package has for sets of texts. */
  readonly enumerations: ReadonlyMap<string, string>;
}

/** The classes that the package exports. */
export function readClasses(configuration: string): Classes {
  const folder = dirname(configuration);
  const { config } = ts.readConfigFile(configuration, (path) => ts.sys.readFile(path)) as { config: unknown };
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
  const program = ts.createProgram([join(folder, "src/index.ts")], options);
  const checker = program.getTypeChecker();
  const index = checker.getSymbolAtLocation(program.getSourceFile(join(folder, "src/index.ts"))!)!;
  const resources: ResourceDeclaration[] = [];
  const components: ComponentDeclaration[] = [];
  for (const exported of checker.getExportsOfModule(index)) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const declaration = symbol.declarations?.find(ts.isClassDeclaration);
    if (!declaration) continue;
    const common = { type: symbol.name, description: described(checker, symbol) };
    const base = declaration.heritageClauses?.[0]?.types[0]?.expression;
    if (base && ts.isCallExpression(base) && base.typeArguments) {
      const [inputs, outputs] = base.typeArguments.map((node) => checker.getTypeFromTypeNode(node));
      resources.push({ ...common, inputs: inputs!, outputs: outputs! });
    } else {
      const constructor = declaration.members.find(ts.isConstructorDeclaration)!;
      components.push({
        ...common,
        inputs: checker.getTypeAtLocation(constructor.parameters[1]!),
        outputs: declaration.members
          .filter(ts.isPropertyDeclaration)
          .map((member) => checker.getSymbolAtLocation(member.name)!),
      });
    }
  }
  return { checker, resources, components, enumerations: enumerationsIn(program, join(folder, "src")) };
}

/** The same for the same texts in any order. */
export const enumerationKey = (values: readonly string[]): string => JSON.stringify([...values].sort());

function enumerationsIn(program: ts.Program, folder: string): Map<string, string> {
  const checker = program.getTypeChecker();
  const found = program
    .getSourceFiles()
    .filter(({ fileName }) => fileName.startsWith(`${folder}/engine/sdk`))
    .flatMap(({ statements }) => statements.filter(ts.isTypeAliasDeclaration))
    .flatMap(({ name }) => {
      const type = checker.getTypeAtLocation(name);
      const values = (type.isUnion() ? type.types : [type]).map((one) =>
        one.isStringLiteral() ? one.value : undefined,
      );
      return values.includes(undefined) ? [] : [[enumerationKey(values as string[]), name.text] as const];
    });
  return new Map(found);
}

/** The doc comment, in one line a paragraph. Examples are in TypeScript, and left out. */
export function described(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  return ts
    .displayPartsToString(symbol.getDocumentationComment(checker))
    .split(/\n{2,}/)
    .map((paragraph) => paragraph.replace(/\s*\n\s*/g, " ").trim())
    .join("\n\n");
}
