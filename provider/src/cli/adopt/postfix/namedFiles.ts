/** Reads every file that a configuration names, and has Postfix's own tools judge the tables among them. */
import { isAuthorityBundle } from "../../../common/distributions";
import { chooseBuildTool } from "../../../mail/configuration/model/desiredTable";
import { builtTablePath, isBuiltType, isTextType, type ToolTable } from "../../../mail/configuration/model/maps";
import { isSnakeoil } from "./debian";
import { decodeFile } from "./fileText";
import { findNestedReferences, findReferences, sniParameter, type Reference } from "./references";
import type { Authors, Configuration, Job, ReadLimits, Server, ServerFile, TableAudit } from "./server";

/** The files go through one ssh command, and then into the program and into every state of the stack. */
export const readLimits: ReadLimits = { each: 1024 * 1024, total: 8 * 1024 * 1024 };

/** The most paths in one command line. */
const batchSize = 100;

/** The most references that are followed out of files that other users control. */
export const maxForeignReferences = 1000;

export interface NamedFile {
  readonly path: string;
  readonly references: readonly Reference[];
  readonly found: ServerFile;
  /** Undefined if the file was not read, or is no text. */
  readonly text: string | undefined;
  /** Set if the file is the source of a table. */
  readonly table?: ToolTable | undefined;
  /** Whether there is a built table, although there is no source. */
  readonly isOnlyBuilt?: boolean;
  readonly audit?: TableAudit | undefined;
  /** The jobs that name the file, if it is a table or a list. */
  readonly jobs?: readonly Job[];
  /** Whether the files that it names were not read, because they would exceed `maxForeignReferences`. */
  readonly namesTooMany?: boolean;
}

/** Whether each machine has a file of its own at this path, which must not be read. */
export const isOwnToEachMachine = (path: string): boolean => isSnakeoil(path) || isAuthorityBundle(path);

/** Returns the files in the order of their paths. */
export async function readNamedFiles(server: Server, configuration: Configuration): Promise<NamedFile[]> {
  const files = await readClosure(server, findReferences(configuration));
  // The built file of an SNI table has the certificates instead of their paths.
  const tables = files.flatMap(({ table, text, references }) =>
    table && text !== undefined && !references.some(({ parameter }) => parameter === sniParameter) ? [table] : [],
  );
  const audits = await askInBatches(tables, (batch) => server.audit(batch));
  const builtPaths = files.map(({ table, found }) =>
    table && found.state === "absent" ? builtTablePath(table.type, table.path) : undefined,
  );
  const built = await lookAtFiles(
    server,
    builtPaths.filter((path) => path !== undefined),
  );
  const jobs = await server.jobs(files.filter(hasEntries).map(({ path }) => path));
  return files.map((file, index) => ({
    ...file,
    jobs: jobs.filter(({ path }) => path === file.path),
    audit: file.table && audits.get(file.table),
    isOnlyBuilt: (built.get(builtPaths[index] ?? "")?.state ?? "absent") !== "absent",
  }));
}

/** Whether the file is a table or a list, and not a certificate or a file with settings. */
const hasEntries = ({ references }: NamedFile): boolean =>
  references.some(({ format }) => format !== undefined && format !== "settings" && format !== "text");

/** Finds out whether the files exist and which packages they belong to, without reading them. */
export function lookAtFiles(server: Server, paths: readonly string[]): Promise<Map<string, ServerFile>> {
  return askInBatches([...new Set(paths)], (batch) => server.files(batch, { each: 0, total: 0 }));
}

/** The references that stand in files with the same authors. */
interface Round {
  readonly namedBy: Authors;
  readonly references: readonly Reference[];
}

/** Reads the files, then the files that these name, and so on. */
async function readClosure(server: Server, start: readonly Reference[]): Promise<NamedFile[]> {
  const files = new Map<string, NamedFile & { references: Reference[]; readFor: string }>();
  const visited = new Set<string>();
  const pending = new Map<string, Round>([["", { namedBy: [], references: start }]]);
  let total = readLimits.total;
  let foreignCount = 0;
  while (pending.size > 0) {
    // What only root has named comes first, so that another user's list cannot change how it is read.
    const key = pending.has("") ? "" : [...pending.keys()][0]!;
    const { namedBy, references } = pending.get(key)!;
    pending.delete(key);
    const read = async (batch: readonly string[]): Promise<ServerFile[]> => {
      const found = await server.files(batch, { ...readLimits, total }, namedBy);
      for (const file of found) if (file.state === "read") total -= file.content.length;
      return found;
    };
    // The server refuses a file if the authors of the Postfix file that refers to it may not read it. A reference from
    // a file with other authors can be allowed, so the server is then asked again.
    const needsRequest = (path: string): boolean => {
      const known = files.get(path);
      return !known || (known.found.state === "refused" && ![key, ""].includes(known.readFor));
    };
    const paths = [...new Set(references.map(({ path }) => path))].filter(needsRequest);
    const found = new Map([
      ...(await lookAtFiles(server, paths.filter(isOwnToEachMachine))),
      ...(await askInBatches(
        paths.filter((path) => !isOwnToEachMachine(path)),
        read,
      )),
    ]);
    for (const [path, file] of found) {
      const text = file.state === "read" ? decodeFile(file.content) : undefined;
      files.set(path, { path, references: [], found: file, text, readFor: key });
    }
    for (const reference of references) {
      const file = files.get(reference.path)!;
      const visit = JSON.stringify([key, reference]);
      // Only the authors for whom a file was read can have the names in it followed.
      if (file.readFor !== key || visited.has(visit)) continue;
      visited.add(visit);
      file.references.push(reference);
      const nested = findNestedReferences(reference, file.text ?? "");
      if (file.found.state !== "read" || nested.length === 0) continue;
      const { authors = [] } = file.found;
      if (authors.length > 0 && foreignCount + nested.length > maxForeignReferences) {
        files.set(file.path, { ...file, namesTooMany: true });
        continue;
      }
      if (authors.length > 0) foreignCount += nested.length;
      const earlier = pending.get(authors.join())?.references ?? [];
      pending.set(authors.join(), { namedBy: authors, references: [...earlier, ...nested] });
    }
  }
  return [...files.keys()].sort().map((path) => ({ ...files.get(path)!, table: tableOf(files.get(path)!) }));
}

function tableOf({ path, references, text = "" }: NamedFile): ToolTable | undefined {
  const types = references.map(({ type }) => type);
  const type = types.find(isBuiltType) ?? types.find(isTextType);
  return type === undefined ? undefined : { tool: chooseBuildTool({ path, content: text }, references), type, path };
}

async function askInBatches<Question, Answer>(
  questions: readonly Question[],
  ask: (batch: readonly Question[]) => Promise<readonly Answer[]>,
): Promise<Map<Question, Answer>> {
  const answers = new Map<Question, Answer>();
  for (let start = 0; start < questions.length; start += batchSize) {
    const batch = questions.slice(start, start + batchSize);
    (await ask(batch)).forEach((answer, index) => answers.set(batch[index]!, answer));
  }
  return answers;
}
