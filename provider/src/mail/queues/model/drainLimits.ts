/** Finds what a passive node lacks for delivering mail as the active node does. */
import { isIP } from "node:net";
import type { Cib, Primitive } from "../../../pacemaker/model/cib";
import { sameAddress } from "../../../pacemaker/model/network";
import { isNetworkOnly } from "../../../pacemaker/model/networkMembers";
import { expandReferences } from "../../configuration/model/expansion";
import type { PostfixSetup } from "../../comparison/model/sync";
import { mountDirectoryOf } from "../../../pacemaker/model/mounts";

export const drainLimitKinds = ["storage", "route", "address", "relay"] as const;

/** Something that the node lacks. A refusal may then be the node's fault, so a drain returns no mail to its sender. */
export interface DrainLimit {
  readonly kind: (typeof drainLimitKinds)[number];
  /** The id of the resource, the source address, or the relayhost. */
  readonly subject: string;
}

const descriptions: Record<DrainLimit["kind"], (subject: string) => string> = {
  storage: (id) => `${id} may hold the mailboxes, so a drain delivers by SMTP only, without milters and filters`,
  route: (id) => `${id} sets the source address or a route on the active node only`,
  address: (ip) => `Postfix sends from ${ip}, which a passive node does not have`,
  relay: (host) => `the relay ${host} may refuse all mail from this node`,
};

export const describeDrainLimits = (limits: readonly DrainLimit[]): string =>
  limits.map(({ kind, subject }) => descriptions[kind](subject)).join("; ");

/** These and `networkAgents` provide no files. Any other agent may be storage. A block device needs a file system. */
export const filelessAgents = new RegExp(
  `^(${[
    "(stonith|ocf:pacemaker|ocf:pulumi-pacemaker):.*",
    "(systemd|service|lsb):(?!.*\\.(mount|automount|target)$).*",
    "ocf:[^:]+:(drbd|LVM|LVM-activate|lvmlockd|iscsi|Raid1|mdraid|crypt)",
    "ocf:[^:]+:(postfix|MailTo|Dummy|Delay|apache|nginx)",
  ].join("|")})$`,
);

/** check/hops.py has the same. */
const routingAgents = /:(IPsrcaddr|Route|iface-.*|awseip)$/;

/** Returns the limits among the resources that are tied to Postfix. A drain does not use a spool. */
export function drainLimitsAmong(
  tied: readonly Pick<Primitive, "id" | "agent" | "options">[],
  queueDirectory: string | undefined,
  networkMembers: readonly string[],
): DrainLimit[] {
  return tied.flatMap((one): DrainLimit[] => {
    if (routingAgents.test(one.agent)) return [{ kind: "route", subject: one.id }];
    const isSpool = queueDirectory !== undefined && mountDirectoryOf(one) === queueDirectory;
    return isSpool || isNetworkOnly(one, networkMembers) || filelessAgents.test(one.agent)
      ? []
      : [{ kind: "storage", subject: one.id }];
  });
}

/** Returns the floating addresses from which Postfix must send. */
export function findBoundAddresses(
  { main, master }: Pick<PostfixSetup, "main" | "master">,
  floating: readonly string[],
): DrainLimit[] {
  const wordsOf = (value = ""): string[] =>
    expandReferences(value, new Map(Object.entries(main)))?.match(/[^\s,[\]]+/g) ?? [];
  const lines = [...Object.entries(main).map((pair) => pair.join("=")), ...Object.values(master)];
  const sources = [...lines.join("\n").matchAll(/\b[sl]mtp_bind_address6? *= *(\S+)/g)].flatMap(([, value]) =>
    wordsOf(value),
  );
  // If inet_interfaces has exactly one address of a family, Postfix sends from it.
  for (const [family, parameter] of [
    [4, "smtp_bind_address"],
    [6, "smtp_bind_address6"],
  ] as const) {
    const interfaces = wordsOf(main.inet_interfaces).filter((word) => [0, family].includes(isIP(word)));
    if (interfaces.length === 1 && !main[parameter]) sources.push(...interfaces);
  }
  return [...new Set(floating)]
    .filter((ip) => sources.some((source) => isIP(source) !== 0 && sameAddress(source, ip)))
    .map((subject) => ({ kind: "address", subject }));
}

/** Returns the commands that make the cluster run Postfix on the node, and that end this preference. */
export function visitCommands(cib: Cib, service: string, node: string): [move: string, clear: string] {
  const resource = `--resource ${cib.primitives.get(service)?.group ?? service}`;
  return [`crm_resource --move ${resource} --node ${node}`, `crm_resource --clear ${resource} --node ${node}`];
}
