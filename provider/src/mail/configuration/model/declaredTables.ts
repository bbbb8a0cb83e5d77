/** Completes each map that the program gives by its path with what the state keeps of it: its format and its digest. */
import { PacemakerError } from "../../../common/errors";
import { resolvePostfixPath, type MapInput } from "./desiredFiles";
import { formatOfTable } from "./desiredTable";
import { describeTableFile, readTableFile, tableFileHasAddressKeys, type TableFormat } from "./tableFile";
import { findTableUses, type TableUse } from "./tableUses";

type Fields = Readonly<Record<string, unknown>>;

const fieldsOf = (value: unknown): Fields => (typeof value === "object" && value !== null ? (value as Fields) : {});

/** Each node's value of a `perNode` parameter counts. */
const wordsOf = (value: unknown): string =>
  typeof value === "string" ? value : Object.values(fieldsOf(value)).map(wordsOf).join(" ");

/** The digest must be known without a node, so only the declared settings tell how a table is read. */
function findDeclaredUses(folder: string, { main, master }: Fields): TableUse[] {
  const lines = (values: unknown, head: (name: string) => string): string =>
    Object.entries(fieldsOf(values))
      .map(([name, value]) => `${head(name)} ${wordsOf(value)}\n`)
      .join("");
  return findTableUses(
    lines(main, (name) => `${name} =`),
    lines(master, (key) => key.replace("/", " ")),
    { config_directory: folder, default_database_type: "hash" },
  );
}

/**
 * Returns the input `maps`. A table that cannot be read gets a `problem`, which the schema reports. One that has a digest
 * already stays as it is: Pulumi passes the stored value of an ignored input.
 *
 * @param isKnown whether a value is known, which it may not be in a preview
 */
export function withTableDigests(folder: string, inputs: Fields, isKnown: (value: unknown) => boolean): unknown {
  if (fieldsOf(inputs.maps) !== inputs.maps || Array.isArray(inputs.maps)) return inputs.maps;
  const complete = (name: string, map: unknown): unknown => {
    const { path, type, sha256 } = fieldsOf(map);
    if (typeof path !== "string" || !isKnown(path) || sha256 !== undefined) return map;
    const onNode = resolvePostfixPath(folder, name);
    const uses = findDeclaredUses(folder, inputs).filter((use) => use.path === onNode);
    try {
      const format = formatOfTable(onNode, wordsOf(type) || undefined, uses, () => tableFileHasAddressKeys(path));
      return { ...fieldsOf(map), ...describeTableFile(path, format) };
    } catch (error) {
      if (error instanceof PacemakerError) return { ...fieldsOf(map), problem: error.message };
      throw error;
    }
  };
  return Object.fromEntries(Object.entries(fieldsOf(inputs.maps)).map(([name, map]) => [name, complete(name, map)]));
}

/** A map as `withTableDigests` leaves it. */
export interface CheckedMap extends Pick<MapInput, "owner" | "group" | "mode"> {
  readonly type?: string | undefined;
  readonly content?: string | undefined;
  readonly path?: string | undefined;
  readonly format?: string | undefined;
  readonly sha256?: string | undefined;
}

export function declaredMaps(maps: Readonly<Record<string, CheckedMap>> = {}): Record<string, MapInput> {
  const convert = ({ content = "", path, format, sha256, ...rest }: CheckedMap): MapInput => {
    if (path === undefined || sha256 === undefined) return { ...rest, content };
    const table = { path, sha256, format: format as TableFormat };
    return { ...rest, content, format: table.format, digest: sha256, pieces: () => readTableFile(table) };
  };
  return Object.fromEntries(Object.entries(maps).map(([name, map]) => [name, convert(map)]));
}
