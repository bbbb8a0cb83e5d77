import { join } from "node:path";
import ts from "typescript";
import { REPO } from "../../harness/places";

/** What a program imports. */
export const index = join(REPO, "provider/src/index.ts");

/** The package's public sources, as the compiler knows them. */
export function publicProgram(): ts.Program {
  return ts.createProgram([index], {
    strict: true,
    skipLibCheck: true,
    target: ts.ScriptTarget.ES2021,
    module: ts.ModuleKind.Node16,
    moduleResolution: ts.ModuleResolutionKind.Node16,
    types: ["node"],
    rootDirs: [join(REPO, "provider/src"), join(REPO, "provider")],
  });
}
