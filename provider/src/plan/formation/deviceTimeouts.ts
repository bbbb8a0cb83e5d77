/** Checks the two timeouts of a quorum device against each other. */
import { PacemakerError } from "../../common/errors";
import type { CorosyncConf } from "../../model/corosync/conf";
import { defaultDeviceTimeouts, type DeviceTimeouts } from "../../model/corosync/options";

export const deviceTimeoutMs = (conf: CorosyncConf, name: keyof DeviceTimeouts): number =>
  Number(conf.deviceSetting(name) ?? defaultDeviceTimeouts[name]);

/**
 * The device needs somewhat longer than `timeout` to miss a node, and votes only then.
 *
 * @throws PacemakerError (conflict) if the surviving nodes might not wait for that vote.
 */
export function checkDeviceTimeouts(clusterName: string, conf: CorosyncConf): void {
  const [timeout, syncTimeout] = [deviceTimeoutMs(conf, "timeout"), deviceTimeoutMs(conf, "sync_timeout")];
  if (syncTimeout >= 2 * timeout) return;
  throw new PacemakerError(
    "conflict",
    `${clusterName}: the quorum device's sync_timeout of ${syncTimeout} ms must be at least twice its timeout of ${timeout} ms. ` +
      `Otherwise the death of one node can take quorum from the others. Set quorumDevice.timeout and quorumDevice.sync_timeout accordingly.`,
  );
}
