/**
 * Records in main.cf and master.cf what a node had before the program declared a parameter, a service or a file. The
 * records are comments in the file that they describe, so they are rolled back with it, and need no Pulumi state.
 */
import type { ObservedFiles } from "../../../pacemaker/model/files";
import { ensureFinalNewline } from "./logicalLines";
import { editMainCf, findDifferingParameters, parseMainCf, type MainChanges } from "./mainCf";
import { editMasterCf, parseMasterCf, type MasterChanges } from "./masterCf";

/** The former value of each declared parameter, service or file, by its name. Null means that the node had none. */
type Records = ReadonlyMap<string, string | null>;

const tag = "#pulumi-pacemaker-former";
const recordLine = new RegExp(`^${tag} (\\S+)(?: = ?([^\\n]*))?\\n`, "gm");
const isFile = (name: string): boolean => name.startsWith("/");

const parseRecords = (text: string): Records =>
  new Map([...text.matchAll(recordLine)].map(([, name = "", value]) => [decodeURI(name), value ?? null]));

const formatRecords = (records: Records): string =>
  [...records]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, value]) => `${tag} ${encodeURI(name)}${value === null ? "" : ` = ${value}`.replace(/ $/, "")}\n`)
    .join("");

function withRecords(text: string, records: Records): string {
  const wanted = formatRecords(records);
  return formatRecords(parseRecords(text)) === wanted
    ? text
    : ensureFinalNewline(text.replace(recordLine, "")) + wanted;
}

/** Gives the text the records of another version of the file. */
export const withRecordsOf = (text: string, other: string): string => withRecords(text, parseRecords(other));

/** Returns the changes that undo what is no longer declared, and the records of what is. */
function planRecords(
  text: string,
  declared: readonly string[],
  present: (name: string) => string | null,
): { undone: MainChanges; records: Records } {
  const recorded = parseRecords(text);
  const undone = [...recorded].filter(([name]) => !declared.includes(name) && !isFile(name));
  const records = declared.map((name) => [name, recorded.has(name) ? recorded.get(name)! : present(name)] as const);
  return { undone: Object.fromEntries(undone), records: new Map(records) };
}

/**
 * Like `editMainCf`, but also restores each parameter that is no longer declared.
 *
 * @param files what the node has at the path of each declared file
 */
export function editMainCfUndoably(
  text: string,
  changes: MainChanges,
  ineffective: readonly string[],
  files: ObservedFiles,
): string {
  const values = parseMainCf(text);
  // The first program describes what the node has, so a value that it repeats is its own and no former one.
  const withFormerValue = parseRecords(text).size > 0 ? Object.keys(changes) : findDifferingParameters(values, changes);
  const { undone, records } = planRecords(text, Object.keys({ ...changes, ...files }), (name) => {
    if (!isFile(name)) return withFormerValue.includes(name) ? (values.get(name) ?? null) : null;
    return files[name]?.sha256 !== undefined && files[name].written === undefined ? "present" : null;
  });
  return withRecords(editMainCf(text, { ...undone, ...changes }, ineffective), records);
}

/** Like `editMasterCf`, but also restores each service that is no longer declared. */
export function editMasterCfUndoably(text: string, changes: MasterChanges): string {
  const services = parseMasterCf(text);
  const { undone, records } = planRecords(text, Object.keys(changes), (key) => services.get(key) ?? null);
  return withRecords(editMasterCf(text, { ...undone, ...changes }), records);
}

/** Returns the files that only the earlier main.cf has a record of, each with whether the node had it before. */
export function findDroppedFiles(earlier: string, later: string): { path: string; wasPresent: boolean }[] {
  const kept = parseRecords(later);
  return [...parseRecords(earlier)]
    .filter(([name]) => isFile(name) && !kept.has(name))
    .map(([path, value]) => ({ path, wasPresent: value !== null }));
}
