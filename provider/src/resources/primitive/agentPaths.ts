/** The paths at which a node may have the file of a resource agent or a systemd unit. */
import { shortUnitName } from "../../pacemaker/model/unit";

/** Returns the possible paths of an agent such as "ocf:heartbeat:Dummy". */
export function agentPaths(agent: string): string[] {
  const [standard, ...names] = agent.split(":");
  switch (standard) {
    case "ocf":
      return [`/usr/lib/ocf/resource.d/${names.join("/")}`];
    case "systemd":
      return unitPaths(names.join(":"));
    case "lsb":
      return [`/etc/init.d/${names.join(":")}`];
    default:
      return [];
  }
}

/** Returns the possible paths of a service unit, and of its template if the unit is an instance. */
export function unitPaths(unit: string): string[] {
  const name = shortUnitName(unit);
  const template = name.replace(/@.*$/, "@");
  return ["/etc", "/usr/lib", "/lib"].flatMap((prefix) =>
    [name, template].map((file) => `${prefix}/systemd/system/${file}.service`),
  );
}
