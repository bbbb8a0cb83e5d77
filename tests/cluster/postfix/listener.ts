import type { Lab } from "../../../lab";
import { onNode } from "../../../harness/cluster";

/**
 * Makes systemd listen on a port or a path of a node, and close each connection. Returns the function that ends it.
 *
 * @param properties further settings of the socket unit
 */
export async function startListener(lab: Lab, node: string, address: string, ...properties: string[]) {
  const unit = `listener${address.replace(/\W/g, "")}`;
  const options = [`ListenStream=${address}`, "RemoveOnStop=yes", ...properties].map(
    (one) => `--socket-property=${one}`,
  );
  const server =
    "import socket\nserver = socket.socket(fileno=3)\nserver.setblocking(True)\nwhile True: server.accept()[0].close()";
  await onNode(lab, node, "systemd-run", "--collect", `--unit=${unit}`, ...options, "python3", "-c", server);
  return () => onNode(lab, node, "systemctl", "stop", `${unit}.*`);
}
