/** An update of a `PostfixConfiguration` that runs unattended, and may change nothing but the key and the certificate. */
import { certificateOnlyVariable } from "../../common/certificateOnly";
import { refusedChange, type PacemakerError } from "../../common/errors";
import type { FilesNode } from "../../engine/files/inspect";
import { digestOf, type DesiredFile } from "../../pacemaker/model/files";
import { planFiles } from "../../pacemaker/plan/files";
import { postfixFilePaths } from "./model/desiredFiles";
import { withRecordsOf } from "./model/formerSettings";
import { editMainCf, parseMainCf } from "./model/mainCf";
import { withoutTemporarySettings } from "../../pacemaker/marks/temporarySettings";
import type { DeclaredFiles } from "../../resources/files/rolloutPlan";

const contentInputs = ["main", "master", "maps", "files"];

/**
 * Refuses a change of anything else. The class `PostfixConfiguration` makes Pulumi ignore the other inputs, but that has
 * no effect on a new resource, and the SDKs of other languages do not do it.
 *
 * @param changed the names of the inputs that differ from the stored ones
 */
export function findOtherChanges(
  resource: string,
  changed: readonly string[],
  isNew: boolean,
): PacemakerError | undefined {
  const others = changed.filter((name) =>
    isNew ? contentInputs.includes(name) : !["tls", "addedSettings"].includes(name),
  );
  if (others.length === 0) return undefined;
  return refusedChange(
    `${resource}: with ${certificateOnlyVariable}, only "tls" may change, but this run would also change ${others.join(", ")}. ` +
      `Run "pulumi up" without that variable.`,
  );
}

/**
 * Returns a rollout that writes the key and the certificate, and leaves every other file as it is on each node. A first
 * certificate also changes the parameters that follow from `tls`.
 *
 * @param before the same declaration with the previous certificate, or with none
 */
export function onlyCertificate(folder: string, declared: DeclaredFiles, before: DeclaredFiles): DeclaredFiles {
  const { main, key, cert } = postfixFilePaths(folder);
  const isTls = (path: string): boolean => path === key || path === cert;
  const textOf = ({ wanted }: DeclaredFiles, at: FilesNode): string =>
    withoutTemporarySettings(wanted(at).files.find(({ path }) => path === main)!.content);

  const mainOf = (at: FilesNode): string => {
    const wanted = textOf(declared, at);
    const [old, next] = [parseMainCf(textOf(before, at)), parseMainCf(wanted)];
    const names = [...old.keys(), ...next.keys()].filter((name) => old.get(name) !== next.get(name));
    const text = at.inspection.files[main]!.text!;
    return names.length === 0
      ? text
      : withRecordsOf(
          editMainCf(text, Object.fromEntries(names.map((name) => [name, next.get(name) ?? null]))),
          wanted,
        );
  };

  // A file that needs no change stays in the list, so that its secrets are masked in the output of the checks.
  const filesOf = (at: FilesNode): DesiredFile[] =>
    declared.wanted(at).files.flatMap((file) => {
      if (isTls(file.path)) return [file];
      const { sha256, owner = "", group = "", mode = "" } = at.inspection.files[file.path] ?? {};
      if (file.path === main) return [{ ...file, content: mainOf(at), owner, group, mode }];
      return sha256 === digestOf(file) ? [{ ...file, owner, group, mode }] : [];
    });

  return {
    ...declared,
    requires(nodes) {
      declared.requires?.(nodes);
      const interrupted = nodes.find(({ inspection }) =>
        Object.entries(inspection.files).some(([path, { isUnfinished }]) => isUnfinished && !isTls(path)),
      );
      if (interrupted)
        throw refusedChange(
          `${declared.resource}: a rollout of other files than the certificate was interrupted on ${interrupted.node}. ` +
            `Run "pulumi up" without ${certificateOnlyVariable}, which completes it.`,
        );
    },
    wanted: (at) => ({ files: filesOf(at), builds: [] }),
    // A declared parameter that somebody has changed on a node stays so.
    accept: () => undefined,
    afterRollout: () => Promise.resolve(),
    lacksOtherFiles: (at) => !planFiles(declared.wanted(at), at.inspection.files).paths.every(isTls),
  };
}
