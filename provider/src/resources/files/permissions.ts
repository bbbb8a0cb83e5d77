/** How the handlers store, compare and report the permissions of declared files. pacemaker/plan/permissions.ts chooses them. */
import { groupEntries } from "../../common/groups";
import type { FilesNode } from "../../engine/files/inspect";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { padFileMode, type DesiredFile } from "../../pacemaker/model/files";
import {
  hasPrivateKey,
  withPermissions,
  type DeclaredFile,
  type PermissionDefaults,
} from "../../pacemaker/plan/permissions";
import type { ClusterSession } from "../../engine/session/clusterSession";

const fields = ["owner", "group", "mode"] as const;

/** Applies a function to each file of an input. An unknown or invalid value stays as it is. */
function mapFiles(files: unknown, convert: (file: Properties, name: string) => Properties): unknown {
  if (!isProperties(files)) return files;
  const entries = Object.entries(files);
  return Object.fromEntries(entries.map(([name, file]) => [name, isProperties(file) ? convert(file, name) : file]));
}

/** Completes each file that has a mode. The mode gets four digits, so that "644" and "0644" cause no diff. */
export function withDeclaredModes(files: unknown, defaults: PermissionDefaults): unknown {
  return mapFiles(files, (file) => {
    const { owner = defaults.owner, group = defaults.group, mode } = file;
    return typeof mode === "string" && mode !== "" ? { ...file, owner, group, mode: padFileMode(mode) } : file;
  });
}

/**
 * Release 0.7.0 and earlier stored the defaults as if the program had declared them. Returns the stored files without
 * them, so that they cause no update. A key that everybody may read keeps them, because it needs one.
 */
export function withoutFormerDefaults(stored: unknown, declared: unknown, defaults: PermissionDefaults): unknown {
  return mapFiles(stored, (file, path) => {
    const now = isProperties(declared) ? declared[path] : undefined;
    if (!isProperties(now) || now.mode !== "") return file;
    if (file.mode === "0644" && hasPrivateKey({ path, content: String(file.content) })) return file;
    const unset = fields.filter((name) => now[name] === "" && file[name] === defaults[name]);
    return { ...file, ...Object.fromEntries(unset.map((name) => [name, ""])) };
  });
}

/**
 * Returns a declared file with its permissions on the first of the nodes.
 *
 * @param place the key of the resource in `secretPaths`, the input and the name of the file in it
 * @param extensions those of the tables that may be built from the file
 */
export function permittedFile(
  { deployment }: ClusterSession,
  [key, input, name]: readonly [string, string, string],
  file: DeclaredFile,
  defaults: PermissionDefaults,
  nodes: readonly FilesNode[],
  extensions: readonly string[] = [],
): DesiredFile {
  return withPermissions(file, defaults, {
    observed: nodes.map(({ inspection }) => ["", ...extensions].map((ending) => inspection.files[file.path + ending])),
    isSecret: (deployment.secretPaths.get(key) ?? []).some((path) => path[0] === input && path[1] === name),
  });
}

/** Returns the warnings about the secrets among the files that the nodes are about to get. */
export function describeSecretFiles(written: readonly (readonly [FilesNode, DesiredFile])[]): string[] {
  const describe = ({ inspection }: FilesNode, { path, owner, group, mode, secrecy }: DesiredFile): string =>
    secrecy === "exposed"
      ? `${path} seems to hold a secret, and every user may read it. Declare a "mode" such as "0640", with the "group" of its reader.`
      : `${path} holds a key or another secret and has no "mode", so it gets ${owner}:${group} and the mode ${mode}. ` +
        (inspection.files[path]?.sha256 === undefined ? "" : "Until now, every user could read it. ") +
        `If a service reads it as another user, declare "owner" or "group".`;
  const texts = written
    .filter(([, { secrecy }]) => secrecy)
    .map(([at, file]) => [describe(at, file), at.node] as const);
  return [...groupEntries(texts)].map(([text, nodes]) => `on ${nodes.join(", ")}, ${text}`);
}
