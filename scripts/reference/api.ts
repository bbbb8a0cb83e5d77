/** docs/api.md: the types that a program meets. A review sees in its difference what a change does to them. */
import { dirname, join, relative } from "node:path";
import ts from "typescript";
import { index, sources } from "./program";

/** Made from the agents themselves, and long: its own difference shows what changes. */
const left = "sdk/agentOptions.ts";

export function apiPage(program: ts.Program): string {
  const files = [index];
  const modules: string[] = [];
  for (const file of files) {
    const path = relative(sources, file);
    if (path === left) continue;
    const { statements, imported } = declarationsOf(program, file);
    for (const name of imported) {
      const next = join(dirname(file), `${name}.ts`);
      if (!files.includes(next)) files.push(next);
    }
    modules.push(`// ${path}\n${statements}`);
  }
  return [
    "<!-- Written by `npm run reference` from the types in provider/src: change those, not this page. -->",
    "# Public types",
    `What \`import * as pacemaker from "pulumi-pacemaker"\` declares, file by file. A change here is a change for users: ` +
      `[releasing.md](releasing.md) says which version number it needs. The options of agents are left out; they are in ` +
      `\`provider/src/${left}\`.`,
    `\`\`\`typescript\n${modules.join("\n")}\`\`\``,
    "",
  ].join("\n\n");
}

/** What the compiler writes for a file, without its imports, and the files of ours that these name. */
function declarationsOf(program: ts.Program, path: string): { statements: string; imported: string[] } {
  let text = "";
  program.emit(program.getSourceFile(path), (_, written) => (text = written));
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest);
  const isImport = (one: ts.Statement): boolean => ts.isImportDeclaration(one);
  return {
    statements: file.statements
      .filter((one) => !isImport(one))
      .map((one) => `${text.slice(one.pos, one.end).trim()}\n`)
      .join(""),
    imported: ts
      .preProcessFile(text)
      .importedFiles.map(({ fileName }) => fileName)
      .filter((name) => name.startsWith(".")),
  };
}
