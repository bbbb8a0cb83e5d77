/** Builds the program that finds the milters, filters, SASL servers and policy servers of a Postfix configuration. */
import { parseServiceOverrides } from "../configuration/model/masterCf";
import type { ServerRole } from "../model/serverUnits";
import type { PostfixSetup } from "../comparison/model/sync";
import { expandKnownReferences } from "../configuration/model/references";
import { programOf } from "../../node/program";

/** A TCP address, or the possible paths of a socket: an absolute path depends on whether the client runs in a chroot. */
export type Endpoint = { readonly host: string; readonly port: number } | { readonly paths: readonly string[] };

export interface ServerUse {
  readonly role: ServerRole;
  /** The parameter that names the server, with its service if master.cf sets it. */
  readonly setting: string;
  readonly endpoint: Endpoint;
}

export type PostfixTexts = Pick<PostfixSetup, "main" | "master">;

const defaults = {
  queue_directory: "/var/spool/postfix",
  compatibility_level: "0",
  smtpd_sasl_type: "cyrus",
  smtpd_sasl_path: "smtpd",
};

/** These stand in for a master.cf that is not known. */
const usualServices = { "smtp/inet": "n - - - - smtpd", "cleanup/unix": "n - - - 0 cleanup" };

/** Returns a Python program that prints `ServerUse[]`. It is given the settings, which a node may not have yet. */
export function serverUsesProgram(texts: PostfixTexts): string {
  return programOf("postfix.uses", undefined, [servicesArgument(texts)]);
}

/** Returns the services as JSON, each with its expanded settings, in the form of `Service` in configuration.py. */
export function servicesArgument({ main, master }: PostfixTexts): string {
  const entries = "cleanup/unix" in master ? master : { ...usualServices, ...master };
  const services = Object.entries(entries).map(([key, line]) => {
    const [name, type] = key.split(/\/(?=[\w-]+$)/);
    // A line from postconf begins with the name and the type, and a declared one does not.
    const columns = line.split(" ").slice(line.startsWith(`${name} ${type} `) ? 2 : 0);
    const overrides = parseServiceOverrides(line);
    const values = new Map([...Object.entries({ ...defaults, ...main }), ...overrides]);
    // A server in a condition such as ${name?value} counts as used.
    const expand = (text: string): string => expandKnownReferences(text, values).text.replace(/\$\{\w+[?:]/g, "{");
    const settings = Object.fromEntries([...values].map(([parameter, text]) => [parameter, expand(text)]));
    return { name, type, columns, program: columns[5] ?? "", arguments: "", settings, options: [...overrides.keys()] };
  });
  return JSON.stringify(services);
}
