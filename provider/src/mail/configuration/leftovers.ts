/**
 * Reports the parameters, services and files that a program has dropped from a Postfix configuration, and deletes the
 * files if it has `undoRemoved`.
 */
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { postfixFilePaths, resolvePostfixPath } from "./model/desiredFiles";
import { configFolderOfUnit } from "../model/instance";
import { describeKeptFiles, type FindLeftovers } from "../../resources/files/leftovers";
import { copyFolder, keepCopies } from "../../engine/files/copies";
import { deleteFilesOnAllNodes } from "../../engine/files/delete";
import type { FilesNode } from "../../engine/files/inspect";
import { findDroppedFiles } from "./model/formerSettings";
import { withBuiltPaths } from "./model/maps";
import { findTableUses } from "./model/tableUses";
import { findForeignFiles } from "../../resources/files/foreignContent";
import type { DeclaredFiles } from "../../resources/files/rolloutPlan";

/** The declared values by name, or undefined if the names are unknown or hidden. */
type Entries = Properties | undefined;

const entriesOf = (input: unknown = {}): Entries => (isProperties(input) ? input : undefined);

function parametersOf({ main, tls }: Properties): Entries {
  const declared = entriesOf(main);
  return declared && { ...(tls !== undefined && { smtpd_tls_key_file: "", smtpd_tls_cert_file: "" }), ...declared };
}

const servicesOf = ({ master }: Properties): Entries => entriesOf(master);

function filesOf(inputs: Properties): Entries {
  const [folder, maps, files] = [configFolderOfUnit(inputs.unit), entriesOf(inputs.maps), entriesOf(inputs.files)];
  if (!maps || !files) return undefined;
  const { key, cert } = postfixFilePaths(folder);
  const names = [...Object.keys({ ...maps, ...files }), ...(inputs.tls === undefined ? [] : [key, cert])];
  return Object.fromEntries(names.map((name) => [resolvePostfixPath(folder, name), ""]));
}

/** Returns the names that are no longer declared: those that had a value, and those that were null. */
function findDropped(before: Entries, after: readonly Entries[]): Record<"kept" | "removed", string[]> {
  const dropped = Object.keys(before ?? {}).filter((name) => after.every((one) => one && !Object.hasOwn(one, name)));
  return {
    kept: dropped.filter((name) => before?.[name] !== null),
    removed: dropped.filter((name) => before?.[name] === null),
  };
}

const asNulls = (names: readonly string[]): string =>
  `{ ${names.map((name) => `${/^[a-z_]\w*$/i.test(name) ? name : JSON.stringify(name)}: null`).join(", ")} }`;

export const findPostfixLeftovers: FindLeftovers = (previous, declared) => {
  const folder = configFolderOfUnit(previous.unit);
  const sameInstance = declared.filter((one) => holdsUnknown(one.unit) || configFolderOfUnit(one.unit) === folder);
  const parameters = findDropped(parametersOf(previous), sameInstance.map(parametersOf));
  const services = findDropped(servicesOf(previous), sameInstance.map(servicesOf));
  const { main, master } = postfixFilePaths(folder);
  const paths = findDropped(filesOf(previous), declared.map(filesOf)).kept;
  const wholeFiles = paths.filter((path) => path === main || path === master);
  const removed = [...parameters.removed, ...services.removed];
  const sentenceIf = (names: readonly string[], sentence: string): string[] => (names.length > 0 ? [sentence] : []);
  if (previous.undoRemoved && declared.some((one) => one.resourceId === previous.resourceId && one.undoRemoved)) {
    const undone = [...parameters.kept, ...services.kept, ...removed, ...paths];
    return {
      sentences: sentenceIf(undone, `The update undoes what has left the program: ${undone.join(", ")}.`),
      isExpected: true,
    };
  }
  const kept = [
    ...sentenceIf(
      parameters.kept,
      `The program no longer declares these parameters, but ${main} keeps their values: ${parameters.kept.join(", ")}. ` +
        `For Postfix's defaults, set them to null: main: ${asNulls(parameters.kept)}. ` +
        `If the nodes had a value of their own before, declare that instead.`,
    ),
    ...sentenceIf(
      services.kept,
      `The program no longer declares these services, but ${master} keeps them: ${services.kept.join(", ")}. ` +
        `To remove them, set them to null: master: ${asNulls(services.kept)}. ` +
        `If the nodes had such a service before, declare its former fields instead.`,
    ),
    ...sentenceIf(
      wholeFiles,
      `The program no longer declares the content of ${wholeFiles.join(" and ")}, but the nodes keep it. ` +
        `To remove a parameter or a service, set it to null.`,
    ),
    ...describeKeptFiles(
      paths.filter((path) => !wholeFiles.includes(path)),
      "with the tables that were built from them, once no setting names them and no other resource declares them",
    ),
  ];
  const stillRemoved = sentenceIf(
    removed,
    `The program no longer sets these to null, which does not bring them back: ${removed.join(", ")}.`,
  );
  return { sentences: [...kept, ...stillRemoved], isExpected: kept.length === 0 };
};

/** @param nodes as they were before the rollout */
export async function deleteDroppedFiles(
  { session, resource, wanted }: Pick<DeclaredFiles, "session" | "resource" | "wanted">,
  folder: string,
  nodes: readonly FilesNode[],
): Promise<void> {
  const { main, master } = postfixFilePaths(folder);
  const ofOthers = session.program.checkedResources().flatMap(({ type, inputs }) => type.providedFiles?.(inputs) ?? []);
  const dropped = nodes.flatMap((at) => {
    const { files } = wanted(at);
    const textOf = (wantedPath: string): string => files.find(({ path }) => path === wantedPath)!.content;
    const uses = findTableUses(textOf(main), textOf(master), { config_directory: folder });
    return findDroppedFiles(at.inspection.files[main]!.text!, textOf(main))
      .filter(({ path }) => !ofOthers.includes(path))
      .map(({ path, wasPresent }) => ({ path, stays: wasPresent || uses.some((use) => use.path === path) }));
  });
  const kept = new Set(dropped.filter(({ stays }) => stays).map(({ path }) => path));
  const sources = [...new Set(dropped.map(({ path }) => path))].filter((path) => !kept.has(path));
  if (kept.size > 0)
    session.reporter.warn(
      resource,
      `These files stay as the program last declared them, because a setting names them or a node had them before: ` +
        `${[...kept].join(", ")}. ${copyFolder} has what they have replaced.`,
    );
  if (sources.length === 0) return;
  const declared = wanted(nodes[0]!);
  const inUse = [...declared.files.map(({ path }) => path), ...declared.builds.map(({ makes }) => makes)];
  await deleteFilesOnAllNodes(session, resource, {
    paths: sources.flatMap(withBuiltPaths).filter((path) => !inUse.includes(path)),
    folders: [],
    activate: [],
    // A node that is down keeps its records until its own rollout.
    isRepeated: true,
    beforeDelete(found) {
      const foreign = found.map((at) => findForeignFiles(at, sources, { files: [], builds: [] }, undefined));
      return keepCopies(session.reporter, resource, foreign);
    },
  });
}
