/** Creates resources with pcs, for a program to adopt. */
import { execOnNode, type Lab } from "../../lab";
import type { Handmade } from "./stacks";

export async function makeResources(lab: Lab, all: readonly Handmade[]): Promise<void> {
  const node = lab.nodes[0]!.name;
  for (const { id, last, unit } of all) {
    const agent =
      unit === undefined ? ["ocf:heartbeat:IPaddr2", `ip=192.0.2.${last}`, "cidr_netmask=24"] : [`systemd:${unit}`];
    const result = await execOnNode(lab, node, [
      "pcs",
      "resource",
      "create",
      id,
      ...agent,
      "op",
      "monitor",
      "interval=30s",
    ]);
    if (result.code !== 0) throw new Error(`${id} cannot be created: ${result.stderr}`);
  }
}
