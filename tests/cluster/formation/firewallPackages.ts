/** Installs Debian's firewalld or ufw on a lab's node. */
import type { Lab } from "../../../lab";
import { installPackage } from "../../../harness/cluster/packages";

/** Installs the firewall and makes it active. It lets in ssh, and none of the cluster's ports. */
export function installFirewall(lab: Lab, node: string, name: "firewalld" | "ufw"): Promise<void> {
  const activate = name === "ufw" ? "ufw allow 22/tcp; ufw --force enable" : "systemctl start firewalld";
  return installPackage(lab, node, name, activate);
}
