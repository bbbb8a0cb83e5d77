/** The files by which systemd tells Pacemaker that a service has ended. */
import type { DesiredFile } from "../../model/files";
import { fullUnitName } from "../../model/unit";
import { postfixInstanceOfUnit } from "../../postfix/instance";
import { readNodeScript } from "../../common/nodeScripts";

/** The unit cannot be started again while the script runs, so the script is ended after this many seconds. */
const reportSeconds = 10;

const folderOf = (fullUnit: string): string =>
  `/etc/systemd/system/${fullUnit}.d`;

/** The name has the resource's id, so that a resource that gives up a unit does not delete the files of the one that takes it. */
const baseName = (resource: string): string => `pulumi-pacemaker-${resource}`;

export const dropInFolder = (unit: string): string =>
  folderOf(fullUnitName(unit));

export const dropInPath = (resource: string, unit: string): string =>
  `${dropInFolder(unit)}/${baseName(resource)}.conf`;

/** The script comes first, so that it exists when the drop-in names it. */
export function crashReportFiles(
  resource: string,
  unit: string,
): DesiredFile[] {
  const script = `${baseName(resource)}.sh`;
  const header = `# Installed by pulumi-pacemaker for reportCrashes of ${resource}. Do not edit.`;
  const dropIn = [
    header,
    "[Service]",
    // Debian 12 turns this off. Unlike PIDFile, it does not depend on Postfix's queue_directory.
    ...(postfixInstanceOfUnit(unit) === undefined ? [] : ["GuessMainPID=yes"]),
    // "-" ignores a failure, and "+" runs the command as root outside the unit's sandbox. %n is the unit's name.
    `ExecStopPost=-+/usr/bin/timeout -s KILL ${reportSeconds} /bin/sh ${folderOf("%n")}/${script} ${resource} %n`,
  ];
  const access = { owner: "root", group: "root", mode: "0644" };
  return [
    {
      path: `${dropInFolder(unit)}/${script}`,
      content: `${header}\n${readNodeScript(__dirname, "report.sh")}`,
      ...access,
    },
    {
      path: dropInPath(resource, unit),
      content: `${dropIn.join("\n")}\n`,
      ...access,
    },
  ];
}
