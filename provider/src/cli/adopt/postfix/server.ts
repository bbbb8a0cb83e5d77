/** Asks a server about its Postfix over ssh. */
import { debian } from "../../../common/distributions";
import { PacemakerError } from "../../../common/errors";
import { pythonCommand } from "../../../common/python";
import type { Endpoint } from "../../../mail/lint/uses";
import { namesOwnTables } from "../../../mail/configuration/model/addedSettings";
import { parseMainCf } from "../../../mail/configuration/model/mainCf";
import { auditTablesCommand, type ToolTable } from "../../../mail/configuration/model/maps";
import { parseMasterCf } from "../../../mail/configuration/model/masterCf";
import type { Surroundings } from "../../../mail/comparison/model/surroundings";
import { programOf } from "../../../node/program";
import type { Host } from "../../../ssh/exec";

export const configFolder = "/etc/postfix";

/** The content of main.cf and master.cf. */
export interface Configuration {
  /** The parameters that main.cf sets, as `postconf -n` prints them. */
  readonly main: ReadonlyMap<string, string>;
  /** The fields of each service, keyed by "service/type". */
  readonly master: ReadonlyMap<string, string>;
  /** The values of the parameters that main.cf does not set. */
  readonly defaults: ReadonlyMap<string, string>;
}

export interface Listener {
  /** "ADDRESS:PORT", or the path of a Unix socket. */
  readonly address: string;
  readonly unit: string;
  readonly package: string | null;
}

export interface ServerSettings extends Configuration {
  /** Whether the system is Debian, or is derived from it. */
  readonly isDebian: boolean;
  /** The values of myhostname, mydomain and mynetworks, which Postfix can derive from the machine. */
  readonly derived: ReadonlyMap<string, string>;
  /** All parameters, as `postconf -x` expands them. It may be incomplete if `derived` lacks mynetworks. */
  readonly effective: ReadonlyMap<string, string>;
  /** The names in main.cf that are no parameters, and that nothing refers to. */
  readonly unused: readonly string[];
  readonly listeners: readonly Listener[];
}

export interface ReadFile {
  readonly state: "read";
  readonly content: Buffer;
  readonly owner: string;
  readonly group: string;
  readonly mode: number;
  /** Whether the path, or a folder in it, is a symbolic link. */
  readonly isLinked: boolean;
  /** Whether a folder keeps other users from the file, whatever its mode is. */
  readonly isHidden: boolean;
  /** Who besides root can change this file's content, or replace the file, a folder or a link in its path. */
  readonly authors?: Authors;
}

/** Who besides root can change or replace a file. Each entry is "user UID", "group GID" or "everyone". */
export type Authors = readonly string[];

export type ServerFile = { readonly package?: string | null } & (
  | ReadFile
  | { readonly state: "absent" | "irregular" }
  | { readonly state: "oversized"; readonly size: number }
  | { readonly state: "unreadable"; readonly reason: string }
  /** Another user has chosen this file, by a link or in a list, and has no right to it. */
  | { readonly state: "refused"; readonly reason: string }
);

export interface TableAudit {
  /** How the built file relates to the source. A table that is not built is "current". */
  readonly state: "current" | "stale" | "unbuilt" | "unknown";
  /** The lines that Postfix warns of. A reason quotes nothing. */
  readonly findings: readonly { readonly line: number | null; readonly reason: string }[];
}

/** The most bytes of content that are read: of each file, and of all files together. */
export interface ReadLimits {
  readonly each: number;
  readonly total: number;
}

export interface ServerSurroundings extends Surroundings {
  /** The accounts that have a mailbox with content. */
  readonly mailboxOwners: readonly string[];
}

/** A milter, a filter or another server that Postfix asks. */
export interface AskedServer {
  /** As the configuration writes it, such as "inet:localhost:8891". */
  readonly endpoint: string;
  /** The parameter or the file that names it. */
  readonly user: string;
  /** Where it listens, if that is on the same machine. */
  readonly sockets: readonly Endpoint[];
}

/** A job of cron or of a systemd timer that names a file, itself or in a script that it runs. */
export interface Job {
  readonly path: string;
  /** The path of the crontab, the script or the unit. */
  readonly job: string;
  /** Whether it has a command that writes the file, or builds a table from it. */
  readonly isWriter: boolean;
}

export interface UndefinedVariable {
  /** The parameter or the service that refers to it. */
  readonly user: string;
  readonly variable: string;
}

/** What `adopt` asks a server. The answers of `files` and `audit` have the order of the question. */
export interface Server {
  settings(): Promise<ServerSettings>;
  /** @param namedBy the authors of the file that names the paths */
  files(paths: readonly string[], limits: ReadLimits, namedBy?: Authors): Promise<ServerFile[]>;
  audit(tables: readonly ToolTable[]): Promise<TableAudit[]>;
  /** Undefined if they cannot be read. */
  surroundings(): Promise<ServerSurroundings | undefined>;
  /** Runs the code with which the agents find the servers, on the result of `servicesArgument`. */
  servers(services: string, builtInParameters: readonly string[]): Promise<AskedServer[]>;
  jobs(paths: readonly string[]): Promise<Job[]>;
  undefinedVariables(): Promise<UndefinedVariable[]>;
}

type SettingsReply =
  | { readonly problem: "absent" | "unreadable" }
  | (Omit<ServerSettings, "main" | "master" | "defaults" | "derived" | "effective"> &
      Readonly<Record<"main" | "master" | "defaults" | "derived" | "effective", string>>);

export function serverOverSsh(host: Host): Server {
  const runModule = <Reply>(name: string, ...args: string[]): Promise<Reply> =>
    ask(host, pythonCommand("-"), programOf(name, host, args));
  return {
    settings: async () => parseSettings(host, await runModule("postfix.survey", "settings", debian.releaseFile)),
    async files(paths, limits, namedBy = []) {
      const request = JSON.stringify({ paths, namedBy, ...limits });
      const files = await runModule<{ content?: string }[]>("postfix.survey", "files", request);
      return files.map((file) => ({ ...file, content: Buffer.from(file.content ?? "", "base64") }) as ServerFile);
    },
    audit: (tables) => ask(host, auditTablesCommand(configFolder, tables)),
    surroundings() {
      const program = programOf("postfix.surroundings", host, [configFolder]);
      return ask<ServerSurroundings>(host, pythonCommand("-"), program).catch(() => undefined);
    },
    servers: (services, names) => runModule("postfix.asked", services, JSON.stringify(names)),
    jobs: (paths) => runModule("postfix.jobs", JSON.stringify(paths)),
    undefinedVariables: () => runModule("postfix.variables", configFolder),
  };
}

/** An error quotes nothing of the output, which may have passwords that no `SecretSet` knows yet. */
async function ask<Reply>(host: Host, argv: readonly string[], stdin = ""): Promise<Reply> {
  const { code, stdout } = await host.exec(argv, { stdin, rights: "root", reads: true, timeoutSeconds: 120 });
  if (code === 127) throw failure(host, "Python is not installed there. Install python3.");
  if (code !== 0) throw failure(host, `Python ended with the code ${code} there. It must have version 3.6 or newer.`);
  try {
    return JSON.parse(stdout.trimEnd().split("\n").at(-1)!) as Reply;
  } catch {
    throw failure(host, "its answer is not JSON. Check whether the login shell prints extra output.");
  }
}

function parseSettings(host: Host, reply: SettingsReply): ServerSettings {
  if ("problem" in reply)
    throw failure(
      host,
      reply.problem === "absent"
        ? `it has no /usr/sbin/postconf or no ${configFolder}/main.cf. Name the server that runs Postfix.`
        : `main.cf or master.cf is unreadable or invalid. Run "postconf -n" and "postconf -M" there to see the cause.`,
    );
  const derived = parseMainCf(reply.derived);
  // A node of this package has settings that the next stack adds again.
  const main = [...parseMainCf(reply.main)].filter(([name, value]) => !namesOwnTables(configFolder, name, value));
  return {
    ...reply,
    main: new Map(main),
    master: parseMasterCf(reply.master),
    defaults: new Map([...parseMainCf(reply.defaults), ...derived]),
    derived,
    effective: parseMainCf(reply.effective),
  };
}

const failure = ({ label, address }: Host, cause: string): PacemakerError =>
  new PacemakerError("configuration", `the Postfix of ${label} cannot be read: ${cause}`, address);
