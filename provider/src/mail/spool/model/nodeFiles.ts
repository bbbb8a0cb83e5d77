/** The systemd units that prepare a mounted spool, and that move a node's own mail into it. */
import { posix } from "node:path";
import { readNodeScript } from "../../../common/nodeScripts";
import { withRootLock } from "../../../node/rootLock";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { drainUnit, postfixConfigFolder, postfixServiceNames } from "../../model/instance";

export interface SpoolNodeFiles {
  readonly folders: string[];
  readonly files: Record<string, { content: string; mode: string }>;
}

const unitFolder = "/etc/systemd/system";

/**
 * Returns the files for the spool with the id `id`. The units are no cluster resources: each start of Postfix or of a
 * required service starts them, and they do nothing on a node without the mount. Adding them therefore restarts nothing.
 *
 * @param requiredUnits the services that start between the mount and Postfix
 */
export function spoolNodeFiles(
  id: string,
  instance: string,
  directory: string,
  requiredUnits: readonly string[],
): SpoolNodeFiles {
  const name = `pulumi-pacemaker-${id}`;
  const [prepare, watch] = [`${name}-prepare.service`, `${name}-watch.service`];
  const script = `${unitFolder}/${prepare}.d/spool.sh`;
  const unit = (description: string, dependency: string, type: string, action: string): string[] => [
    "[Unit]",
    `Description=${description}`,
    `ConditionPathIsMountPoint=${directory}`,
    dependency,
    "StartLimitIntervalSec=0",
    "[Service]",
    `Type=${type}`,
    "TimeoutStartSec=60",
    "RuntimeDirectory=%N",
    "RuntimeDirectoryMode=0700",
    `ExecStart=/bin/sh ${script} ${action} ${postfixConfigFolder(instance)} ${directory} ${drainUnit(instance)}.service %t/%N`,
  ];
  const users = [...postfixServiceNames(instance), ...requiredUnits.map(fullUnitName)];
  // With After=, the service would be inactive while it waits, which Pacemaker takes for a failed start. ExecCondition runs
  // before the service's own ExecStartPre. "-" ignores a failure, and "+" runs the command as root outside the sandbox.
  const dropIn = ["[Service]", `ExecCondition=-+/usr/bin/systemctl start ${prepare}`];
  const linesByPath = {
    [script]: [withRootLock(readNodeScript(__dirname, "spool.sh")).trimEnd()],
    [`${unitFolder}/${prepare}`]: unit(`Prepare the mail spool ${id}`, `Wants=${watch}`, "oneshot", "prepare"),
    [`${unitFolder}/${watch}`]: unit(
      `Move this node's mail into the spool ${id}`,
      `After=${prepare}`,
      "simple",
      "watch",
    ),
    ...Object.fromEntries(users.map((user) => [`${unitFolder}/${user}.d/${name}.conf`, dropIn])),
  };
  const header = `# Installed by pulumi-pacemaker for the spool ${id}. Do not edit.`;
  return {
    folders: [...new Set(Object.keys(linesByPath).map((path) => posix.dirname(path)))].filter(
      (folder) => folder !== unitFolder,
    ),
    files: Object.fromEntries(
      Object.entries(linesByPath).map(([path, lines]) => [
        path,
        { content: `${[header, ...lines].join("\n")}\n`, mode: "0644" },
      ]),
    ),
  };
}
