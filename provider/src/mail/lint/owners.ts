/** Determines which member of a group is the server at an endpoint that Postfix uses. */
import { isIP } from "node:net";
import { sameAddress } from "../../pacemaker/model/network";
import { fullUnitName, shortUnitName } from "../../pacemaker/model/unit";
import { unitsByRole } from "../model/serverUnits";
import type { Listener } from "./listeners";
import type { Endpoint, ServerUse } from "./uses";

export interface GroupMember {
  readonly id: string;
  /** The systemd unit that the member runs, or whose daemon it runs. */
  readonly unit?: string | undefined;
  /** The address that the member brings up. */
  readonly ip?: string | undefined;
}

/** Servers that an endpoint identifies, by their name in the path of a socket or by their usual ports. */
const commonServers: readonly (readonly [name: RegExp, ...ports: number[]])[] = [
  [/^opendkim/, 8891],
  [/^opendmarc/, 8893],
  [/^rspamd/, 11332],
  [/^clamav-milter/, 7357],
  [/^amavisd?(-new)?$/, 10024, 10026],
  [/^postgrey/, 10023],
  [/^postfwd/, 10040],
  [/^saslauthd/],
];

/**
 * Returns the member that serves each use, if any does. The service that listens at the endpoint decides. If none is
 * seen, for example because the member is new, the name in the socket's path or the usual port decides. Any other local
 * endpoint goes to the first member that is a common server with that role, and that has no endpoint yet.
 *
 * @param members all members of the group, in start order
 */
export function findServingMembers(
  uses: readonly ServerUse[],
  members: readonly GroupMember[],
  listeners: readonly Listener[],
): ReadonlyMap<ServerUse, GroupMember> {
  const owners = new Map<ServerUse, GroupMember>();
  const unidentified: ServerUse[] = [];
  for (const use of uses) {
    const isLocal = isLocalEndpoint(use.endpoint, members);
    const units = listeners.filter(({ address }) => listensAt(address, use.endpoint, isLocal)).map(({ unit }) => unit);
    // The daemon of an OCF agent runs in Pacemaker's own service, which does not identify the member.
    const isSeen = units.some((unit) => unit !== "pacemaker.service");
    const owner = members.find(
      ({ unit }) =>
        unit !== undefined &&
        (isSeen ? units.includes(fullUnitName(unit)) : isLocal && isUsualEndpoint(use, shortUnitName(unit))),
    );
    if (owner) owners.set(use, owner);
    else if (isLocal && !isSeen && findUsualServers(use).length === 0) unidentified.push(use);
  }
  const keyOf = ({ endpoint }: ServerUse): string => JSON.stringify(endpoint);
  for (const use of unidentified) {
    const owner = members.find(
      (member) =>
        unitsByRole[use.role].test(shortUnitName(member.unit ?? "")) &&
        [...owners].every(([other, serving]) => serving !== member || keyOf(other) === keyOf(use)),
    );
    if (owner) owners.set(use, owner);
  }
  return owners;
}

/** Returns the uses at whose endpoints the unit is seen to listen. Unlike `findServingMembers`, it does not guess. */
export function findUsesServedBy(
  uses: readonly ServerUse[],
  unit: string,
  listeners: readonly Listener[],
): ServerUse[] {
  const own = listeners.filter((listener) => listener.unit === fullUnitName(unit));
  return uses.filter(({ endpoint }) =>
    own.some(({ address }) => listensAt(address, endpoint, isLocalEndpoint(endpoint, []))),
  );
}

const isLoopback = (host: string): boolean => /^(localhost|127\.[\d.]+|::1)$/.test(host);

const isSameHost = (one: string, other: string): boolean =>
  one === "localhost" ? isLoopback(other) : isIP(one) !== 0 && isIP(other) !== 0 && sameAddress(one, other);

function isLocalEndpoint(endpoint: Endpoint, members: readonly GroupMember[]): boolean {
  return (
    "paths" in endpoint || isLoopback(endpoint.host) || members.some(({ ip = "" }) => isSameHost(endpoint.host, ip))
  );
}

function listensAt(address: string, endpoint: Endpoint, isLocal: boolean): boolean {
  const resolved = (path: string): string => path.replace(/^\/var\/run\//, "/run/");
  if ("paths" in endpoint) return endpoint.paths.map(resolved).includes(resolved(address));
  const [, host = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (Number(port) !== endpoint.port) return false;
  return ["*", "0.0.0.0", "::"].includes(host) ? isLocal : isSameHost(endpoint.host, host);
}

/** Returns the name of a socket without its extension, and the name of its folder. */
function socketNames(endpoint: Endpoint): string[] {
  const [path = ""] = "paths" in endpoint ? endpoint.paths : [];
  return path
    .replace(/\.\w+$/, "")
    .split("/")
    .slice(-2)
    .filter((name) => !["", "postfix"].includes(name));
}

/** Returns the unit patterns of the common servers whose port or name the endpoint has. */
function findUsualServers({ endpoint }: ServerUse): RegExp[] {
  return commonServers
    .filter(([pattern, ...ports]) =>
      "port" in endpoint ? ports.includes(endpoint.port) : socketNames(endpoint).some((name) => pattern.test(name)),
    )
    .map(([pattern]) => pattern);
}

function isUsualEndpoint(use: ServerUse, unit: string): boolean {
  return socketNames(use.endpoint).includes(unit) || findUsualServers(use).some((pattern) => pattern.test(unit));
}
