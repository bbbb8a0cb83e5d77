import { onNode } from "../../../harness/cluster";
import type { Lab } from "../../../lab";

/** Returns the names of the TCP ports that accept a connection from that machine of the lab. */
export async function reachablePorts(
  lab: Lab,
  from: string,
  address: string,
  ports: Readonly<Record<string, number>>,
): Promise<string[]> {
  const tries = Object.entries(ports).map(
    ([name, port]) => `if timeout 5 bash -c '</dev/tcp/${address}/${port}' 2>/dev/null; then echo ${name}; fi`,
  );
  return (await onNode(lab, from, "bash", "-c", tries.join("\n"))).split("\n").filter(Boolean);
}
