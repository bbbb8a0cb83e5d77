/** The quick test of whether Postfix answers at an address, which greeting.py makes on a node. */
import { pythonCommand } from "../common/python";
import { shipped } from "../common/nodeScripts";
import { answerSeconds } from "./dialogue";
import { findFolder, servicesOf } from "./instance";

export interface GreetingRequest {
  readonly address: string;
  readonly instance: string;
  /** The port to try if Postfix has an SMTP service there. Otherwise another of its SMTP ports is tried. */
  readonly port: number;
  /** Whether the node that connects is the one that runs Postfix. Only that node can tell a busy Postfix from a hung one. */
  readonly isLocal: boolean;
}

export type Greeting =
  /** Postfix's configuration has no SMTP service at the address. */
  | { readonly outcome: "not configured" }
  /** The test could not be made, or its result proves nothing. */
  | { readonly outcome: "unknown"; readonly error: string }
  | ({ readonly port: number } & (
      | { readonly outcome: "answered"; readonly reply?: string }
      /** The greeting is a temporary error. */
      | { readonly outcome: "declined"; readonly reply: string }
      /** All smtpd processes have a session. */
      | { readonly outcome: "busy"; readonly limit: number }
      /** A signal has stopped the master process. */
      | { readonly outcome: "suspended" }
      | { readonly outcome: "silent"; readonly seconds: number }
      | { readonly outcome: "closed" }
      | { readonly outcome: "unreachable"; readonly error: string }
    ));

/** How long Postfix may take to accept the connection, in seconds. After that, smtpd may still wait for DNS or a milter. */
const acceptSeconds = 5;

/** The bound on the whole command, in seconds. */
export const greetingSeconds = acceptSeconds + answerSeconds + 10;

/** The command that prints a `Greeting` as JSON. */
export function greetingCommand({ instance, ...request }: GreetingRequest): {
  readonly argv: string[];
  readonly stdin: string;
} {
  const given = JSON.stringify({
    ...request,
    findFolder: findFolder(instance),
    units: servicesOf(instance),
    acceptSeconds,
    greetSeconds: answerSeconds,
  });
  return {
    argv: pythonCommand("-", given),
    stdin: shipped(__dirname, "greeting.py"),
  };
}
