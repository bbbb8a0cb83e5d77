/** Gives the files that a rollout cannot write a place in /etc/postfix, and rewrites what names them. */
import { posix } from "node:path";
import { expandKnownReferences } from "../../../mail/configuration/model/references";
import type { CarriedFile } from "./carriedFiles";
import { lookAtFiles } from "./namedFiles";
import { note, type Note } from "./note";
import { findReferences } from "./references";
import { findOwnParts, scopeOf } from "./scopes";
import { configFolder, type Configuration, type Server } from "./server";

export interface Move {
  readonly path: string;
  /** Set if the table gets another type. */
  readonly type: string | undefined;
}

/** By the path on the server. */
export type Moves = ReadonlyMap<string, Move>;

/**
 * Chooses the new paths. A name has the whole old path, so /etc/postfix/sql/users.cf becomes /etc/postfix/sql-users.cf.
 * It gets a number if the server has another file of that name, which the rollout would replace.
 */
export async function planMoves(server: Server, files: readonly CarriedFile[]): Promise<Moves> {
  const moves = new Map<string, Move>();
  const taken = new Set(files.map(({ path }) => path));
  const moved = files.filter(({ whyMoved }) => whyMoved !== undefined);
  const wanted = ({ path }: CarriedFile): string =>
    `${configFolder}/${path.replace(/^\/(etc\/(postfix\/)?)?/, "").replace(/[^\w.]+/g, "-")}`;
  const existing = await lookAtFiles(server, moved.map(wanted));
  const isFree = async (path: string): Promise<boolean> =>
    !taken.has(path) && (existing.get(path) ?? (await lookAtFiles(server, [path])).get(path))?.state === "absent";
  for (const file of files.filter((one) => moved.includes(one) || one.isRetyped)) {
    let path = moved.includes(file) ? wanted(file) : file.path;
    if (moved.includes(file)) for (let count = 2; !(await isFree(path)); count++) path = `${wanted(file)}-${count}`;
    taken.add(path);
    moves.set(file.path, { path, type: file.isRetyped ? file.type : undefined });
  }
  return moves;
}

/** Replaces each old path that stands in the text as a whole. */
export function rewritePaths(text: string, moves: Moves): string {
  return text.replace(
    /(?<![\w./$})-])([a-z]+:)?(\/[^\s,{}"]+)/g,
    (whole, prefix: string | undefined, path: string): string => {
      const move = moves.get(posix.normalize(path));
      return move ? `${prefix && move.type ? `${move.type}:` : (prefix ?? "")}${move.path}` : whole;
    },
  );
}

/** Rewrites main.cf and master.cf. A word that puts an old path together from parameters is written out. */
export function rewriteConfiguration(original: Configuration, moves: Moves): Configuration {
  const mapValues = (from: ReadonlyMap<string, string>, change: (value: string) => string): Map<string, string> =>
    new Map([...from].map(([name, value]) => [name, change(value)]));
  const rewrite = (value: string): string => rewritePaths(value, moves);
  // The default of alias_maps names /etc/aliases, which may be a link.
  const defaults = ["alias_maps", "alias_database"]
    .map((name): [string, string] => [name, original.defaults.get(name) ?? ""])
    .filter(([name, value]) => !original.main.has(name) && rewrite(value) !== value);
  const literal = {
    ...original,
    main: mapValues(new Map([...original.main, ...defaults]), rewrite),
    master: mapValues(original.master, rewrite),
  };
  const writeOut = (text: string, values: ReadonlyMap<string, string>): string =>
    text.replace(/(?:\$\{\w+\}|[^\s,{}])+/g, (word) => {
      const { text: expanded, isComplete } = expandKnownReferences(word, values);
      return isComplete && rewrite(expanded) !== expanded ? rewrite(expanded).replaceAll("$", "$$$$") : word;
    });
  const { values } = scopeOf(literal);
  const main = mapValues(literal.main, (value) => writeOut(value, values));
  const master = mapValues(literal.master, (fields) => writeOut(fields, scopeOf(literal, fields).values));
  return withoutOrphans(original, { ...original, main, master });
}

/** Removes the user's own parameters that nothing refers to any more. A rollout would refuse them as misspelled. */
function withoutOrphans(original: Configuration, rewritten: Configuration): Configuration {
  const [before, after] = [findOwnParts(original), findOwnParts(rewritten)];
  const kept = [...rewritten.main].filter(([name]) => !before.has(name) || after.has(name));
  return kept.length === rewritten.main.size
    ? rewritten
    : withoutOrphans(original, { ...rewritten, main: new Map(kept) });
}

export function describeMoves(
  files: readonly CarriedFile[],
  moves: Moves,
  original: Configuration,
  rewritten: Configuration,
): Note[] {
  const changedIn = (part: "main" | "master"): string[] =>
    [...rewritten[part]].filter(([name, value]) => original[part].get(name) !== value).map(([name]) => name);
  const stillNamed = findReferences(rewritten).filter(({ path }) => (moves.get(path)?.path ?? path) !== path);
  return [
    ...files.flatMap(({ path, whyMoved, isRetyped }) => [
      ...(whyMoved
        ? [
            note(
              "changed",
              path,
              `It becomes ${moves.get(path)?.path}, because ${whyMoved}. What renews or edits the old file no longer reaches Postfix.`,
            ),
          ]
        : []),
      ...(isRetyped
        ? [note("changed", path, "It becomes a texthash table, which reads the certificates itself.")]
        : []),
    ]),
    ...[...changedIn("main"), ...changedIn("master")].map((name) =>
      note("changed", name, "It names a file by its new path or type."),
    ),
    ...[...original.main.keys()]
      .filter((name) => !rewritten.main.has(name))
      .map((name) => note("changed", name, "It is removed, because it was only a part of old paths.")),
    ...stillNamed.map(({ parameter, path }) =>
      note("missing", parameter, `It still names ${path}. Change that to ${moves.get(path)?.path} in the program.`),
    ),
  ];
}
