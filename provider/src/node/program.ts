/** Declares the programs that run on the nodes, and packs modules of the Python package into the text of one. */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { readNodeScript } from "../common/nodeScripts";
import { timeoutAdvice, type TimeoutScale } from "../common/timeoutFactor";

const packageName = "pulumi_pacemaker";

/** Returns a file of the package's folder `shell`, which the provider runs too. */
export const shellLibrary = (name: string): string => readNodeScript(join(__dirname, packageName, "shell"), name);

/** Returns a candidate path for each name that a Python module imports, and for each other file that it names. */
export function referencesOf(path: string, source: string): string[] {
  const namesIn = (list: string): string[] => (list.match(/[\w.]+/g) ?? []).map((name) => name.replaceAll(".", "/"));
  const plain = [...source.matchAll(/^ *import (.*)/gm)].flatMap(([, names]) => namesIn(names!));
  const selective = [...source.matchAll(/^ *from (\.*)(\S*) import (\([^)]*|.*)/gm)].flatMap(
    ([, dots, from, names]) => {
      const origin = posix.join(dots ? path : "", "../".repeat(dots!.length), ...namesIn(from!));
      return [origin, ...namesIn(names!).map((name) => posix.join(origin, name))];
    },
  );
  // A name with a capital letter is no module, but would be found on a file system that ignores case.
  const modules = [...plain, ...selective].filter((name) => name.startsWith(packageName) && !/[A-Z]/.test(name));
  return [
    `${posix.dirname(path)}/__init__.py`,
    ...modules.flatMap((name) => [`${name}.py`, posix.join(name, "__init__.py")]),
    ...[...source.matchAll(/"(\w+\.sh)"/g)].map(([, name]) => `${packageName}/shell/${name}`),
    ...[...source.matchAll(/"(\w+\.json)"/g)].map(([, name]) => `${packageName}/${name}`),
  ];
}

/** A function of the Python package that takes a request and returns a reply, both as JSON. */
export interface NodeProgram<Request, Reply> {
  /** What the program is called in an error. */
  readonly name: string;
  /** A module with a function `main`, such as "intake.monitoring", or "MODULE:FUNCTION". */
  readonly entry: string;
  /** Returns the function's arguments by name. Default: the fields of the request. */
  readonly argumentsOf?: (request: Request, scale: TimeoutScale) => object;
  /** Whether it must run as root. */
  readonly needsRoot?: boolean;
  /** Whether it changes the node, so that the outcome is unknown if the connection is lost. */
  readonly changes?: boolean;
  readonly timeoutSeconds: number | ((request: Request) => number);
  /** The names of the fields in its reply that may be shown to the user. */
  readonly shownFields?: readonly string[];
  /** Never set. It carries the type of the reply. */
  readonly reply?: Reply;
}

/**
 * Returns the text that Python runs to answer a request. The request is part of it, so that it is in no command line:
 * it may have secrets, and a sudoers rule can name only a fixed one.
 */
export function sourceOf<Request extends object>(
  { entry, argumentsOf = (fields) => fields }: NodeProgram<Request, unknown>,
  request: Request,
  scale: TimeoutScale = {},
): string {
  return programOf(entry, scale, JSON.stringify(argumentsOf(request, scale)));
}

/**
 * Returns the text that calls `main` of a module, which reads the command line unless there is a request.
 *
 * @param scale Undefined for a program that is installed on a node, where no connection sets the time limits.
 */
export function programOf(entry: string, scale?: TimeoutScale, request?: string): string {
  const files: Record<string, string> = {};
  const module = entry.replace(/:.*/, "").replaceAll(".", "/");
  const paths = new Set([`${packageName}/__init__.py`, `${packageName}/${module}.py`]);
  for (const path of paths) {
    // Skip the imported names that are functions.
    if (!existsSync(join(__dirname, path))) continue;
    files[path] = readNodeScript(__dirname, path);
    for (const reference of referencesOf(path, files[path])) paths.add(reference);
    if (scale && path.endsWith("/limits.py"))
      files[path] += `FACTOR = ${scale.timeoutFactor ?? 1}\nADVICE = ${JSON.stringify(timeoutAdvice)}\n`;
  }
  // JSON that has only strings is a Python literal too.
  const literals = [`${packageName}.${entry}`, files, ...(request === undefined ? [] : [request])];
  const call = `run(${literals.map((one) => JSON.stringify(one, undefined, 1)).join(", ")})`;
  return `${readNodeScript(__dirname, "loader.py")}\n${call}\n`;
}
