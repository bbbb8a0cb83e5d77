/** Decides whether a running Postfix is held while its files are replaced. The Python package `rollout` holds it. */
import { pythonCommand } from "../../../common/python";
import type { TimeoutScale } from "../../../common/timeoutFactor";
import type { DesiredFile } from "../../../pacemaker/model/files";
import { programOf } from "../../../node/program";
import { postfixFilePaths } from "./desiredFiles";
import { drainUnit, postfixConfigFolder } from "../../model/instance";
import { builtTableExtensions } from "./maps";
import { exitedMessage } from "./reload";

const isKeyOrCertificate = ({ content }: DesiredFile): boolean => /^-----BEGIN [A-Z0-9 ]+-----\r?$/m.test(content);

/**
 * Returns the command that holds an instance, unless only keys, certificates and at most one table change.
 *
 * @param paths the paths that the rollout or its rollback may replace
 */
export function holdCommand(
  instance: string,
  files: readonly DesiredFile[],
  paths: readonly string[],
  scale: TimeoutScale,
): string[] | undefined {
  const folder = postfixConfigFolder(instance);
  const { main, master } = postfixFilePaths(folder);
  const changed = files.filter(
    (file) =>
      ["", ...builtTableExtensions].some((extension) => paths.includes(file.path + extension)) &&
      !isKeyOrCertificate(file),
  );
  if (changed.length < 2 && !paths.includes(main) && !paths.includes(master)) return undefined;
  return pythonCommand("-c", programOf("rollout.hold", scale), folder, `${drainUnit(instance)}.service`, exitedMessage);
}
