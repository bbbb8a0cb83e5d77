/**
 * The systemd unit that restores a node's old files at its next boot. It exists only while the files are renamed, so it
 * runs only after a power cut at that moment. It goes back because the other nodes do so when a rollout loses a node.
 */
import { readNodeScript } from "../../common/nodeScripts";
import { quoteArgv } from "../../common/quote";

const unitFolder = "/etc/systemd/system";

export interface UndoUnit {
  /** The texts by path. */
  readonly files: Readonly<Record<string, string>>;
  /** The symbolic link that enables the unit, and its target. */
  readonly link: string;
  readonly target: string;
}

/** Nothing requires the unit, so a node boots if it fails. Every ordinary service starts after sysinit.target. */
export function undoUnit(resource: string, paths: readonly string[]): UndoUnit {
  const name = `pulumi-pacemaker-undo-${resource}`;
  const [target, script] = [`${unitFolder}/${name}.service`, `${unitFolder}/${name}.sh`];
  const link = `${unitFolder}/sysinit.target.wants/${name}.service`;
  const unit = [
    "[Unit]",
    `Description=Undo the interrupted rollout of ${resource}`,
    "DefaultDependencies=no",
    "After=local-fs.target",
    "Before=sysinit.target",
    "[Service]",
    "Type=oneshot",
    "TimeoutStartSec=60",
    `ExecStart=-/bin/sh ${script}`,
  ];
  const commands = [
    `id=${quoteArgv([resource])}`,
    `own=${quoteArgv([[link, target, script].join(" ")])}`,
    quoteArgv(["set", "--", ...paths]),
    readNodeScript(__dirname, "undo.sh"),
  ];
  return { files: { [script]: commands.join("\n"), [target]: `${unit.join("\n")}\n` }, link, target };
}
