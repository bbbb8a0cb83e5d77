/** Who reaches which port of the nodes after the section "Close the ports" of docs/getting-started/production.md. */
import assert from "node:assert/strict";
import { adminHost, monitoringHost, runOn } from "../../../harness/production/guide";
import type { Lab } from "../../../lab";

const ports = { ssh: 22, smtp: 25, pcsd: 2224, exporter: 9664 };

/** Returns the names of the ports that accept a connection from that host. */
async function reachable(lab: Lab, from: string, address: string): Promise<string[]> {
  const tries = Object.entries(ports).map(
    ([name, port]) => `if timeout 5 bash -c '</dev/tcp/${address}/${port}' 2>/dev/null; then echo ${name}; fi`,
  );
  return (await runOn(lab, from, tries.join("\n"))).split("\n").filter(Boolean);
}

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
