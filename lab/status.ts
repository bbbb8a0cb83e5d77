/** Reports the status of the labs on this host. */

import { labNames } from "./folder";
import { findMissingInUse } from "./health";
import { describeLab, type Lab } from "./lab";

export interface LabStatus {
  name: string;
  /** Undefined for a partial lab, which `down` can remove. */
  lab?: Lab;
  healthy: boolean;
  /** Why the lab is not healthy. */
  missing?: string;
}

export async function labStatus(name?: string): Promise<LabStatus[]> {
  const names = name === undefined ? labNames() : [name];
  return Promise.all(names.map(statusOf));
}

async function statusOf(name: string): Promise<LabStatus> {
  const lab = describeLab(name);
  if (!lab) return { name, healthy: false, missing: "it is not up" };
  const missing = await findMissingInUse(lab);
  return { name, lab, healthy: missing === undefined, missing };
}

export function statusText(statuses: readonly LabStatus[]): string {
  if (statuses.length === 0) return "No lab is up.";
  return statuses.map(formatStatus).join("\n\n");
}

function formatStatus({ name, lab, healthy, missing }: LabStatus): string {
  const health = healthy ? "healthy" : `NOT healthy: ${missing}`;
  if (!lab) return `${name}: ${health}`;
  return [
    `${name}: ${health}`,
    `  suite      ${lab.suite}, ${lab.stage ? `started at the stage "${lab.stage}"` : `pacemaker ${lab.versions.pacemaker}, pcs ${lab.versions.pcs}`}`,
    `  nodes      ${lab.nodes.map((node) => `${node.name} ${node.address}${node.isVirtual ? " (virtual)" : ""}`).join(", ")}`,
    `  namespace  ${lab.namespace} (${lab.clientAddress})`,
    `  key        ${lab.privateKeyPath}`,
    `  described  ${lab.path}`,
  ].join("\n");
}
