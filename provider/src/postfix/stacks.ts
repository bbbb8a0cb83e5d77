/** The Postfix services of a CIB that run with an address. */
import { heldAddress } from "../model/addresses";
import type { Cib, Primitive } from "../model/cib";
import { standbyOf } from "../model/hotStandby";
import { instanceOf, usualInstance } from "./instance";

export interface PostfixStack {
  readonly service: Primitive;
  readonly instance: string;
  /** Those of its group, or in hot standby those that follow its clone. Never empty. */
  readonly addresses: readonly Primitive[];
}

export function postfixStacksIn(cib: Cib): PostfixStack[] {
  return [...cib.primitives.values()].flatMap((service) => {
    const instance = instanceRunBy(service);
    if (instance === undefined) return [];
    const neighbours = new Set([
      ...(cib.groups.get(service.group ?? "")?.members ?? []),
      ...(standbyOf(cib, service.id)?.addresses ?? []),
    ]);
    const addresses = [...neighbours]
      .flatMap((id) => cib.primitives.get(id) ?? [])
      .filter((one) => heldAddress(one) !== undefined);
    return addresses.length > 0 ? [{ service, instance, addresses }] : [];
  });
}

function instanceRunBy({ agent, options }: Primitive): string | undefined {
  if (agent === "ocf:heartbeat:postfix")
    return (options.config_dir ?? "/etc/postfix") === "/etc/postfix"
      ? usualInstance
      : undefined;
  return instanceOf(/^(?:systemd|service):(.+)$/.exec(agent)?.[1] ?? "");
}
