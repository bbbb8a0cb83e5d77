/** Finds the parameters, services and files that a program has dropped from a Postfix configuration. */
import { holdsUnknown } from "../../engine/lifecycle/schema";
import { isProperties, type Properties } from "../../engine/manifest/inputs";
import { postfixFilePaths, resolvePostfixPath } from "./model/desiredFiles";
import { defaultPostfixInstance, postfixConfigFolder, postfixInstanceOfUnit } from "../model/instance";
import { describeKeptFiles, type FindLeftovers } from "../../resources/files/leftovers";

/** The declared values by name, or undefined if the names are unknown or hidden. */
type Entries = Properties | undefined;

const entriesOf = (input: unknown = {}): Entries => (isProperties(input) ? input : undefined);

const folderOf = ({ unit }: Properties): string =>
  postfixConfigFolder(postfixInstanceOfUnit(String(unit)) ?? defaultPostfixInstance);

function parametersOf({ main, tls }: Properties): Entries {
  const declared = entriesOf(main);
  return declared && { ...(tls !== undefined && { smtpd_tls_key_file: "", smtpd_tls_cert_file: "" }), ...declared };
}

const servicesOf = ({ master }: Properties): Entries => entriesOf(master);

function filesOf(inputs: Properties): Entries {
  const [folder, maps, files] = [folderOf(inputs), entriesOf(inputs.maps), entriesOf(inputs.files)];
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
  const folder = folderOf(previous);
  const sameInstance = declared.filter((one) => holdsUnknown(one.unit) || folderOf(one) === folder);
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
