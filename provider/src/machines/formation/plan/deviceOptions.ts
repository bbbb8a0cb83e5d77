/** Checks the options of a quorum device. */
import { PacemakerError } from "../../../common/errors";
import type { CorosyncConf } from "../../../pacemaker/model/corosync/conf";
import {
  activeReplicaPath,
  defaultDeviceTimeouts,
  type DeviceTimeouts,
} from "../../../pacemaker/model/corosync/options";

export const deviceTimeoutMs = (conf: CorosyncConf, name: keyof DeviceTimeouts): number =>
  Number(conf.deviceSetting(name) ?? defaultDeviceTimeouts[name]);

/** @throws PacemakerError (conflict) if the device would not work with these options. */
export function checkDeviceOptions(clusterName: string, conf: CorosyncConf): void {
  checkDeviceTimeouts(clusterName, conf);
  if (conf.options.has(activeReplicaPath) && conf.hasOtherHeuristics)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: corosync.conf has heuristics for the quorum device already, which ${activeReplicaPath} would change. ` +
        `Remove that input, or run "pcs quorum device heuristics remove".`,
    );
}

/**
 * The device needs somewhat longer than `timeout` to miss a node, and votes only then.
 *
 * @throws PacemakerError (conflict) if the surviving nodes might not wait for that vote.
 */
function checkDeviceTimeouts(clusterName: string, conf: CorosyncConf): void {
  const [timeout, syncTimeout] = [deviceTimeoutMs(conf, "timeout"), deviceTimeoutMs(conf, "sync_timeout")];
  if (syncTimeout >= 2 * timeout) return;
  throw new PacemakerError(
    "conflict",
    `${clusterName}: the quorum device's sync_timeout of ${syncTimeout} ms must be at least twice its timeout of ${timeout} ms. ` +
      `Otherwise the death of one node can take quorum from the others. Set quorumDevice.timeout and quorumDevice.sync_timeout accordingly.`,
  );
}
