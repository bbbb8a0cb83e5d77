/** Who reaches which port of the nodes after the first update of docs/relay/setup.md. */
import assert from "node:assert/strict";
import { adminHost, monitoringHost } from "../../../harness/production/guide";
import type { Lab } from "../../../lab";
import { reachablePorts } from "../formation/reachablePorts";

const ports = { ssh: 22, smtp: 25, pcsd: 2224, exporter: 9664 };

const reachable = (lab: Lab, from: string, address: string) => reachablePorts(lab, from, address, ports);

/** The rules do not name the admin host, so it stands for a mail client. */
export async function assertClosedPorts(lab: Lab): Promise<void> {
  const [first, second] = lab.nodes;
  for (const [node, peer] of [
    [first!, second!],
    [second!, first!],
  ] as const) {
    assert.deepEqual(await reachable(lab, peer.name, node.address), ["ssh", "smtp", "pcsd", "exporter"]);
    assert.deepEqual(await reachable(lab, monitoringHost, node.address), ["ssh", "smtp", "exporter"]);
    assert.deepEqual(await reachable(lab, adminHost, node.address), ["ssh", "smtp"]);
  }
  assert.deepEqual(await reachable(lab, adminHost, lab.floatingAddress), ["ssh", "smtp"]);
}
