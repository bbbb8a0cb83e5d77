/** The servers that Postfix can ask in a lab. Each is a systemd unit on every node, or on a shared machine. */
import type { Lab } from "../../lab";
import { onEveryNode } from "../cluster";
import { sh } from "../postfix/stack";
import { addSharedMachines, sharedMachines } from "./network";
import { readScript, writeFile } from "./nodes";
import { hosts, tables, type TableName } from "./site";

const ports = { milter: 8890, policy: 10020, table: 10040, dns: 53, pgsql: 5432, mysql: 3306 };
export type ServerKind = keyof typeof ports;

/** `required` is on every node like `node`, but is meant for a stack's `requires`, and has its own port. */
export type ServerPlace = "required" | "node" | keyof typeof sharedMachines;

export interface Server {
  readonly kind: ServerKind;
  readonly place: ServerPlace;
}

/** The folder of the servers' programs and data on a node. */
export const serverFolder = "/var/lib/soak";

/** What follows `unix:` in the `hosts` of a table, for the databases at the place `node`. */
export const databaseSockets = { pgsql: "/var/run/postgresql", mysql: "/run/mysqld/mysqld.sock" };

export const isShared = ({ place }: Server): boolean => place in sharedMachines;

export const unitOf = ({ kind, place }: Server): string => `soak-${kind}-${place}`;

export const addressOf = ({ place }: Server): string =>
  place === "required" || place === "node" ? "127.0.0.1" : sharedMachines[place];

export const portOf = ({ kind, place }: Server): number => ports[kind] + (place === "required" ? 1 : 0);

/** ADDRESS:PORT. For a table server, this is its socketmap. */
export const endpointOf = (server: Server): string => `${addressOf(server)}:${portOf(server)}`;

/** Where a table server has one table as a `tcp:` table. */
export const tcpTableOf = (server: Server, name: TableName): string =>
  `${addressOf(server)}:${portOf(server) + 1 + Object.keys(tables).indexOf(name)}`;

export const requiredServers: readonly Server[] = [
  { kind: "milter", place: "required" },
  { kind: "policy", place: "required" },
];

export const allServers: readonly Server[] = [
  ...requiredServers,
  ...(Object.keys(ports) as ServerKind[]).flatMap((kind) =>
    (["node", "shared-1", "shared-2"] as const).map((place) => ({ kind, place })),
  ),
];

/** Returns the server that listens at ADDRESS:PORT or at the path of a socket. */
export function serverAt(endpoint: string): Server | undefined {
  return allServers.find((server) => {
    const { kind, place } = server;
    if (endpoint === endpointOf(server)) return true;
    if (kind === "table") return (Object.keys(tables) as TableName[]).some((n) => tcpTableOf(server, n) === endpoint);
    return (kind === "pgsql" || kind === "mysql") && place === "node" && databaseSockets[kind] === endpoint;
  });
}

/** The nodes whose systemd has the server's unit. */
export const nodesOf = (lab: Lab, server: Server): string[] =>
  lab.nodes.slice(0, isShared(server) ? 1 : undefined).map(({ name }) => name);

/** Returns a shell command that writes the server's unit, whose start ends when the server listens. */
export const writeUnit = (server: Server, ...settings: readonly string[]): string =>
  writeFile(
    `/etc/systemd/system/${unitOf(server)}.service`,
    "[Unit]",
    "StartLimitIntervalSec=0",
    "[Service]",
    "Type=notify",
    ...(isShared(server) ? [`NetworkNamespacePath=/run/netns/${server.place}`] : []),
    ...settings,
  );

/** Installs the units of the milters, policy servers, table servers and name servers of servers.py, and starts none. */
export async function installSmallServers(lab: Lab): Promise<void> {
  await addSharedMachines(lab);
  const units = allServers
    .filter(({ kind }) => kind !== "pgsql" && kind !== "mysql")
    .map((server) => {
      const data = `${serverFolder}/${server.kind === "dns" ? "hosts" : "tables"}.json`;
      const args = `${server.kind} ${addressOf(server)} ${portOf(server)} ${data}`;
      return writeUnit(server, `ExecStart=/usr/bin/python3 -IS ${serverFolder}/servers.py ${args}`);
    });
  const nodeHosts = Object.fromEntries(lab.nodes.map(({ name, address }) => [`${name}.lab.example`, address]));
  const files = [
    writeFile(`${serverFolder}/servers.py`, readScript("servers.py")),
    writeFile(`${serverFolder}/tables.json`, JSON.stringify(tables)),
    writeFile(`${serverFolder}/hosts.json`, JSON.stringify({ ...hosts, ...nodeHosts })),
  ];
  await onEveryNode(lab, [...files, ...units, "systemctl daemon-reload"].join("\n"));
}

async function control(lab: Lab, verb: "start" | "stop", servers: readonly Server[]): Promise<void> {
  await Promise.all(
    lab.nodes.map(async ({ name }) => {
      const units = servers.filter((server) => nodesOf(lab, server).includes(name)).map(unitOf);
      // A pattern matches only loaded units, so a stop also succeeds for a server that is not installed.
      const words = units.map((unit) => (verb === "stop" ? `'${unit}.servic[e]'` : unit));
      if (units.length > 0) await sh(lab, name, `systemctl ${verb} ${words.join(" ")}`);
    }),
  );
}

/** Returns when the servers listen. */
export const startServers = (lab: Lab, servers: readonly Server[]): Promise<void> => control(lab, "start", servers);

export const stopServers = (lab: Lab, servers: readonly Server[]): Promise<void> => control(lab, "stop", servers);
