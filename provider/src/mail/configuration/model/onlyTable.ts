/** Recognizes the daily change: one lookup table and nothing else. */
import type { DesiredFile, ObservedFiles } from "../../../pacemaker/model/files";
import { postfixFilePaths } from "./desiredFiles";
import { builtTableExtensions, isBuiltType } from "./maps";
import { findTableUses } from "./tableUses";

/**
 * Returns the map that a node replaces, if it replaces nothing else and has no interrupted rollout.
 *
 * @param maps the paths of the declared maps
 * @param paths the paths to replace
 */
export function findOnlyTable(
  maps: readonly string[],
  paths: readonly string[],
  found: ObservedFiles,
): string | undefined {
  if (paths.length === 0 || Object.values(found).some(({ isUnfinished }) => isUnfinished)) return undefined;
  return maps.find((map) => paths.every((path) => ["", ...builtTableExtensions].some((one) => path === map + one)));
}

const parametersOfSmtpd = /^((relay|local)_recipient_maps|smtpd_\w+_restrictions|smtpd_sender_login_maps)$/;

/**
 * Whether a new table needs no reload. Before each session, smtpd looks whether the file of a built table is gone, which
 * it is once the rollout has removed its backup. trivial-rewrite and proxymap would go on with the old table for a while.
 */
export function isReadByNewSessions(folder: string, table: string, files: readonly DesiredFile[]): boolean {
  const { main, master } = postfixFilePaths(folder);
  const [mainText = "", masterText = ""] = [main, master].map((one) => files.find(({ path }) => path === one)?.content);
  const defaults = { config_directory: folder, default_database_type: "hash" };
  const uses = findTableUses(mainText, masterText, defaults).filter(({ path }) => path === table);
  return (
    uses.length > 0 &&
    uses.every(({ parameter, type }) => parametersOfSmtpd.test(parameter) && isBuiltType(type)) &&
    !/^[^#\n]*\bproxy:/m.test(`${mainText}\n${masterText}`)
  );
}
