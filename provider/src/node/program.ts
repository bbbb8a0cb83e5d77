/** Packs modules of the Python package into the text of one program. */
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

/**
 * Returns the program that calls `main` of a module, such as "intake.monitoring".
 *
 * @param scale Undefined for a program that is installed on a node, where no connection sets the time limits.
 * @param args Arguments to write into the program, for the sake of sudoers.
 */
export function programOf(entry: string, scale?: TimeoutScale, args?: readonly string[]): string {
  const files: Record<string, string> = {};
  const paths = new Set([`${packageName}/__init__.py`, `${packageName}/${entry.replaceAll(".", "/")}.py`]);
  for (const path of paths) {
    // Skip the imported names that are functions.
    if (!existsSync(join(__dirname, path))) continue;
    files[path] = readNodeScript(__dirname, path);
    for (const reference of referencesOf(path, files[path])) paths.add(reference);
    if (scale && path.endsWith("/limits.py"))
      files[path] += `FACTOR = ${scale.timeoutFactor ?? 1}\nADVICE = ${JSON.stringify(timeoutAdvice)}\n`;
  }
  // JSON that has only strings is a Python literal too.
  return [
    readNodeScript(__dirname, "loader.py"),
    ...(args ? [`sys.argv[1:] = ${JSON.stringify(args)}`] : []),
    `run("${packageName}.${entry}", ${JSON.stringify(files, undefined, 1)})\n`,
  ].join("\n");
}
