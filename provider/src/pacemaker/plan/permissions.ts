/** Chooses the owner, the group and the mode of a file for which the program names no mode. */
import { posix } from "node:path";
import { secrecyOf } from "../../common/secrecy";
import type { DesiredFile, ObservedFile, Permissions } from "../model/files";

/** A file as the program declares it. An owner, a group or a mode that it leaves open is the empty string. */
export type DeclaredFile = Pick<DesiredFile, "path" | "content"> & Permissions;

export interface PermissionDefaults extends Permissions {
  /** The group whose programs may have to read a secret that is no key. */
  readonly readers?: string;
}

export const fileDefaults: PermissionDefaults = { owner: "root", group: "root", mode: "0644" };
export const mapDefaults: PermissionDefaults = { owner: "root", group: "postfix", mode: "0640" };
/** proxymap and the SASL library open their files after they have given up root's rights. */
export const postfixFileDefaults: PermissionDefaults = { ...fileDefaults, readers: "postfix" };

export interface FileSurroundings {
  /** The file on this node and on the others, in that order, each with the tables that are built from it. */
  readonly observed: readonly (readonly (ObservedFile | undefined)[])[];
  /** Whether the program passes the content as a Pulumi secret. */
  readonly isSecret: boolean;
}

const bitsOf = (mode: string): number => parseInt(mode, 8);
const modeOf = (bits: number): string => bits.toString(8).padStart(4, "0");
const isPublic = ({ mode }: Permissions): boolean => (bitsOf(mode) & 0o004) !== 0;
const exists = (file: ObservedFile | undefined): file is ObservedFile & Permissions => file?.sha256 !== undefined;

/** A key without a header, such as an Ed25519 key for DKIM, is known by its name. */
export function hasPrivateKey({ path, content }: Pick<DesiredFile, "path" | "content">): boolean {
  return (
    /-----BEGIN [A-Z0-9 ]*PRIVATE KEY|^Private-key-format:/m.test(content) ||
    (/\.(key|private)$/.test(path) && !/-----BEGIN [A-Z0-9 ]*(PUBLIC KEY|CERTIFICATE)|\sDNSKEY\s/.test(content))
  );
}

/**
 * Returns the file with the permissions that it gets on a node. Without a declared mode, nobody gains access to a file
 * that exists. A node that lacks the file follows one that has it, because the same service reads it there.
 */
export function withPermissions(
  file: DeclaredFile,
  defaults: PermissionDefaults,
  { observed, isSecret: isMarked }: FileSurroundings,
): DesiredFile {
  const over = (base: Permissions): DesiredFile => ({
    ...file,
    owner: file.owner || base.owner,
    group: file.group || base.group,
    mode: file.mode || base.mode,
  });
  const isKey = hasPrivateKey(file);
  if (file.mode) return { ...over(defaults), ...(isKey && isPublic(file) && { secrecy: "exposed" }) };

  const existing = narrowest(observed.map((files) => files.filter(exists)).find(({ length }) => length > 0) ?? []);
  const widest = bitsOf(defaults.mode) | ((bitsOf(defaults.mode) & 0o444) >> 2);
  const kept = existing ? { ...existing, mode: modeOf(bitsOf(existing.mode) & widest) } : defaults;
  if (!isPublic(existing ?? defaults)) return over(kept);
  // So far, Postfix has read this table as any user may.
  if (!isPublic(defaults)) return over({ ...kept, group: defaults.group, mode: modeOf(bitsOf(kept.mode) | 0o040) });
  // A wrong guess would lock a reader out, so a folder's name and words such as "bypass" do not count.
  const name = posix.basename(file.path).replace(/bypass|passthrough/gi, "");
  const isSecret = isKey || isMarked || secrecyOf({ kind: "file", name, value: file.content }) === "likely";
  if (!isSecret) return over(kept);
  // Many programs may read such a file, as they do main.cf, and a guess must not lock them out.
  if (existing && !isKey) return { ...over(kept), secrecy: "exposed" };
  const enclosure = observed[0]?.[0]?.enclosure;
  return { ...over(closed(file, kept, enclosure, isKey ? undefined : defaults.readers)), secrecy: "closed" };
}

function narrowest(files: readonly Permissions[]): Permissions | undefined {
  const readers = ({ mode }: Permissions): number => (bitsOf(mode) & 0o004 ? 2 : bitsOf(mode) & 0o040 ? 1 : 0);
  return [...files].sort((left, right) => readers(left) - readers(right))[0];
}

/**
 * Returns permissions that exclude other users, and admit the likely reader: the account that the program names or that
 * has the file, or else those who may enter its folder.
 */
function closed(
  file: DeclaredFile,
  kept: Permissions,
  enclosure: Permissions | undefined,
  readers: string | undefined,
): Permissions {
  const admitting = (owner: string, group: string): Permissions => ({
    owner,
    group,
    mode: modeOf((bitsOf(kept.mode) & 0o700) | (["root", "0"].includes(group) ? 0 : 0o040)),
  });
  const [owner, group] = [file.owner || kept.owner, file.group || kept.group];
  if (file.owner || file.group || owner !== "root" || group !== "root") return admitting(owner, group);
  if (!enclosure) return admitting(owner, readers ?? group);
  return admitting(enclosure.owner, bitsOf(enclosure.mode) & 0o010 ? enclosure.group : group);
}
