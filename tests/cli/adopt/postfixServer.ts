/** A server in memory for `adopt --postfix`, and the evaluation of the module that is generated from it. */
import { runInThisContext } from "node:vm";
import ts from "typescript";
import { z } from "zod";
import { adoptPostfix } from "../../../provider/src/cli/adopt/postfix";
import { formatListing } from "../../../provider/src/cli/adopt/postfix/listing";
import { printPostfixModule } from "../../../provider/src/cli/adopt/postfix/module";
import type {
  ReadFile,
  Server,
  ServerFile,
  ServerSettings,
  TableAudit,
} from "../../../provider/src/cli/adopt/postfix/server";
import { parseMainCf } from "../../../provider/src/mail/configuration/model/mainCf";
import { parseMasterCf } from "../../../provider/src/mail/configuration/model/masterCf";
import { postfixSchema } from "../../../provider/src/mail/configuration/schema";

type FileSpec = string | Buffer | (Partial<Omit<ReadFile, "content">> & { text: string }) | ServerFile;

export interface ServerSpec extends Partial<Pick<ServerSettings, "isDebian" | "listeners">> {
  readonly main?: string;
  readonly master?: string;
  /** The output of `postconf -d`. */
  readonly defaults?: string;
  /** Replaces other parts of the server's answer. */
  readonly settings?: Partial<ServerSettings>;
  readonly files?: Readonly<Record<string, FileSpec>>;
  readonly audits?: Readonly<Record<string, TableAudit>>;
  /** Stands in for the answers that Python gives on a server. Without it, they are empty. */
  readonly answers?: Partial<Pick<Server, "servers" | "jobs" | "undefinedVariables">>;
}

const derived = "myhostname = old.example.org\nmynetworks = 127.0.0.0/8 192.0.2.0/24";

const defaults = `${derived}
mail_version = 3.7.11
config_directory = /etc/postfix
alias_maps = hash:/etc/aliases, nis:mail.aliases
alias_database = hash:/etc/aliases
data_directory = /var/lib/postfix
default_database_type = hash
inet_interfaces = all
smtpd_sasl_path = smtpd
smtpd_sasl_type = cyrus`;

function toServerFile(spec: FileSpec = { state: "absent" }): ServerFile {
  const usual = { state: "read", owner: "root", group: "root", mode: 0o644, isLinked: false, isHidden: false } as const;
  if (typeof spec === "string" || Buffer.isBuffer(spec)) return { ...usual, content: Buffer.from(spec) };
  return "text" in spec ? { ...usual, ...spec, content: Buffer.from(spec.text) } : spec;
}

function fakeServer(spec: ServerSpec): Server {
  const { main = "", master = "", files, audits, isDebian = true, listeners = [], answers } = spec;
  const all: Record<string, FileSpec> = { "/etc/aliases": "postmaster: root\n", ...files };
  return {
    settings: () =>
      Promise.resolve({
        main: parseMainCf(main.replace(/\n +/g, "\n")),
        master: parseMasterCf(master),
        defaults: parseMainCf(`${spec.defaults ?? defaults}\n${derived}`),
        effective: new Map(),
        derived: parseMainCf(derived),
        unused: [],
        isDebian,
        listeners,
        ...spec.settings,
      }),
    files: (paths) => Promise.resolve(paths.map((path) => toServerFile(all[path]))),
    surroundings: () => Promise.resolve({ accounts: {}, authorities: {}, hosts: {}, mailboxOwners: [] }),
    audit: (tables) => Promise.resolve(tables.map(({ path }) => audits?.[path] ?? { state: "current", findings: [] })),
    servers: () => Promise.resolve([]),
    jobs: () => Promise.resolve([]),
    undefinedVariables: () => Promise.resolve([]),
    ...answers,
  };
}

export const adoptFake = (spec: ServerSpec) => adoptServer(fakeServer(spec));

/** Adopts the server. `input` is what the module exports, as the resource's schema accepts it. */
export async function adoptServer(server: Server) {
  const adopted = await adoptPostfix(server);
  const { program, secrets } = printPostfixModule("192.0.2.12", adopted);
  class Config {
    requireSecret = (key: string): string | undefined => secrets.get(key);
  }
  const exported: { postfix?: unknown } = {};
  const { outputText } = ts.transpileModule(program, {
    compilerOptions: { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2020 },
  });
  const load = runInThisContext(`(exports, require) => {${outputText}\n}`) as (...args: unknown[]) => void;
  load(exported, () => ({ Config }));
  const { main = {}, master = {}, maps = {}, files = {} } = z.strictObject(postfixSchema).parse(exported.postfix);
  return {
    program,
    secrets,
    listing: formatListing("192.0.2.12", adopted, [...secrets.keys()]),
    input: { main, master, maps, files },
    subjects: (topic: string) => [
      ...new Set(adopted.notes.filter((one) => one.topic === topic).map((one) => one.subject)),
    ],
  };
}
