/**
 * The files on which the result of a test file depends. They are found in the text of the code, because much of what a
 * test loads is loaded by other processes.
 */
import { createHash } from "node:crypto";
import { posix } from "node:path";
import { isCluster } from "./select";

/** The contents of the files of a checkout, by their paths. */
export type Tree = ReadonlyMap<string, Buffer>;

/** The runner and Pulumi load these for any cluster test. */
export const ENTRY_POINTS = [
  "harness/runner/preload.ts",
  "provider/src/index.ts",
  "provider/src/provider.ts",
  "pulumi-resource-pacemaker",
];

/** A test that reaches this module may pack the checkout, with its docs and all of its commands. */
export const INSTALLER = "harness/install.ts";

const isTestCode = (path: string): boolean => /^(tests|harness|soak)\//.test(path);

/** These count only for a test that reaches them. Every other file counts for all tests. */
const isOptional = (path: string): boolean =>
  isTestCode(path) || /^(api|bench|docs)\/|^provider\/.*\.ts$|\.md$/.test(path);

const isCode = (path: string): boolean => /\.(ts|m?js)$/.test(path) || ENTRY_POINTS.includes(path);

const imports = /(?:from |import |import\(|require\()"(\.[\w./-]*)"/g;

/** A string, or the fixed beginning of a template, that has a slash or a dot after a name, or that is joined to a folder. */
const pathLiterals = /["`]([./]*[\w-]+[./][\w./-]*|\.[./]*\/[\w-]+)["`$]|(?:REPO|__dirname), ["`]([\w./-]+)/g;

/** Maps a path in the build's output to that of its source, without the extension of a module. */
const sourceOf = (path: string): string => path.replace(/^dist\/(.*?)(\.js)?$/, "provider/src/$1");

export class TestInputs {
  private readonly paths: readonly string[];
  private readonly hashes = new Map<string, string>();
  private readonly references = new Map<string, string[]>();

  constructor(private readonly tree: Tree) {
    this.paths = [...tree.keys()].sort();
    for (const [path, content] of tree) this.hashes.set(path, createHash("sha256").update(content).digest("hex"));
  }

  /** A digest of the names and the contents of a test file's inputs. */
  digestOf(test: string): string {
    const hash = createHash("sha256");
    for (const path of this.of(test)) hash.update(`${path}\0${this.hashes.get(path)}\0`);
    return hash.digest("hex");
  }

  private of(test: string): readonly string[] {
    // Many fast tests search the whole checkout, and all of them together take only minutes.
    if (!isCluster(test)) return this.paths;
    const reached = new Set([test, ...ENTRY_POINTS]);
    for (const path of reached) for (const other of this.referencesOf(path)) reached.add(other);
    const mustBeReached = reached.has(INSTALLER) ? isTestCode : isOptional;
    return this.paths.filter((path) => reached.has(path) || !mustBeReached(path));
  }

  private referencesOf(path: string): string[] {
    if (!this.references.has(path)) this.references.set(path, isCode(path) ? this.findReferences(path) : []);
    return this.references.get(path)!;
  }

  /** The modules that a file imports, the files and folders that it names, and the scripts and data beside it. */
  private findReferences(path: string): string[] {
    const folder = posix.dirname(path);
    const text = String(this.tree.get(path) ?? "");
    const imported = [...text.matchAll(imports)].flatMap(([, name]) => this.moduleAt(posix.join(folder, name!)));
    const named = [...text.replace(imports, "").matchAll(pathLiterals)]
      .map(([, alone, joined]) => (alone ?? joined)!)
      .flatMap((name) => [...this.filesAt(posix.join(folder, name)), ...this.filesAt(name)]);
    const isBeside = (other: string): boolean => posix.dirname(other) === folder && !/\.(ts|md)$/.test(other);
    return [...imported, ...named, ...(isTestCode(path) ? this.paths.filter(isBeside) : [])];
  }

  private moduleAt(path: string): string[] {
    const stem = sourceOf(path);
    return [path, `${stem}.ts`, posix.join(stem, "index.ts")].filter((one) => this.tree.has(one));
  }

  /** A folder stands for all that is in it, except for test files, which only the runner loads. */
  private filesAt(path: string): string[] {
    const start = posix.join(sourceOf(path), "/");
    return [...this.moduleAt(path), ...this.paths.filter((one) => one.startsWith(start) && !one.endsWith(".test.ts"))];
  }
}
