/**
 * Builds the systemd drop-in and the script that notify Pacemaker as soon as a service exits. The service can add
 * a script that runs before each start.
 */
import type { DesiredFile } from "../../../pacemaker/model/files";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { onFailShellFunction } from "../../../pacemaker/pcs/onFail";
import { readNodeScript } from "../../../common/nodeScripts";
import type { ClusterSession } from "../../../engine/session/clusterSession";

/** The script is killed after this time, because systemd cannot start the unit again while the script runs. */
const reportTimeoutSeconds = 10;

const folderOfFullUnit = (fullUnit: string): string => `/etc/systemd/system/${fullUnit}.d`;

/**
 * Returns the file name without its extension. It contains the resource's id, so that if a unit moves to another
 * resource, the old resource does not delete the new one's files.
 */
const baseName = (resource: string): string => `pulumi-pacemaker-${resource}`;

export const dropInFolder = (unit: string): string => folderOfFullUnit(fullUnitName(unit));

export const dropInPath = (resource: string, unit: string): string =>
  `${dropInFolder(unit)}/${baseName(resource)}.conf`;

/** The start goes on without the rest of the renewal after this time, because a start that times out has failed. */
const renewalTimeoutSeconds = 5;

/**
 * Returns the scripts and the drop-in for a unit. The scripts come first, so that they exist before the drop-in
 * refers to them.
 */
export function crashReportFiles({ service }: ClusterSession, resource: string, unit: string): DesiredFile[] {
  const script = `${baseName(resource)}.sh`;
  const renewal = `${baseName(resource)}.queue.sh`;
  const setup = service.unit.setupOf(unit);
  const header = `# Installed by pulumi-pacemaker for reportCrashes of ${resource}. Do not edit.`;
  const dropIn = [
    header,
    "[Service]",
    // Debian 12's Postfix unit turns GuessMainPID off. Unlike PIDFile, this setting does not depend on Postfix's
    // queue_directory.
    ...(setup === undefined ? [] : ["GuessMainPID=yes"]),
    // "-" ignores a failure, and "+" runs the command as root outside the unit's sandbox. %n is the unit's name.
    `ExecStopPost=-+/usr/bin/timeout -s KILL ${reportTimeoutSeconds} /bin/sh ${folderOfFullUnit("%n")}/${script} ${resource} %n`,
    ...(setup === undefined
      ? []
      : [`ExecStartPre=-+/usr/bin/timeout ${renewalTimeoutSeconds} /bin/sh ${folderOfFullUnit("%n")}/${renewal}`]),
  ];
  const access = { owner: "root", group: "root", mode: "0644" };
  return [
    {
      path: `${dropInFolder(unit)}/${script}`,
      content: `${header}\n${onFailShellFunction()}\n${readNodeScript(__dirname, "report.sh")}`,
      ...access,
    },
    ...(setup === undefined
      ? []
      : [{ path: `${dropInFolder(unit)}/${renewal}`, content: `${header}\n${setup.beforeStart}`, ...access }]),
    { path: dropInPath(resource, unit), content: `${dropIn.join("\n")}\n`, ...access },
  ];
}
