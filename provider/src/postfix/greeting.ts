/**
 * Builds the command that tests whether Postfix sends an SMTP greeting at an address. greeting.py runs the test on a
 * node.
 */
import { pythonCommand } from "../common/python";
import { readNodeScript } from "../common/nodeScripts";
import { scaleLimit, type TimeoutScale } from "../common/timeoutFactor";
import { answerSeconds } from "./dialogue";
import { findConfigFolderCommand, postfixServiceNames } from "./instance";

export interface GreetingRequest {
  readonly address: string;
  readonly instance: string;
  /** The port to try if Postfix has an SMTP service there. Otherwise another of its SMTP ports is tried. */
  readonly port: number;
  /**
   * Whether the connecting node is the one that runs Postfix. Only that node can tell a busy Postfix from a hung one.
   */
  readonly isLocal: boolean;
}

/** The result of the greeting test, as greeting.py prints it. */
export type Greeting =
  /** Postfix's configuration has no SMTP service at the address. */
  | { readonly outcome: "not configured" }
  /** The test could not be run, or its result is inconclusive. */
  | { readonly outcome: "unknown"; readonly error: string }
  | ({ readonly port: number } & (
      | { readonly outcome: "answered"; readonly reply?: string }
      /** The greeting is a temporary error. */
      | { readonly outcome: "declined"; readonly reply: string }
      /** All smtpd processes are busy with a session. */
      | { readonly outcome: "busy"; readonly limit: number }
      /** A signal has stopped the master process. */
      | { readonly outcome: "suspended" }
      | { readonly outcome: "silent"; readonly seconds: number }
      | { readonly outcome: "closed" }
      | { readonly outcome: "unreachable"; readonly error: string }
    ));

/** How long Postfix may take to accept the connection. After that, smtpd may still wait for DNS or a milter. */
const acceptSeconds = 5;

/** The timeout of the whole greeting command. */
export const greetingTimeoutSeconds = acceptSeconds + answerSeconds + 10;

/** Returns the command that runs the greeting test on a node and prints a `Greeting` as JSON. */
export function greetingCommand(
  { instance, ...request }: GreetingRequest,
  scale: TimeoutScale = {},
): {
  readonly argv: string[];
  readonly stdin: string;
} {
  const requestJson = JSON.stringify({
    ...request,
    findFolder: findConfigFolderCommand(instance),
    units: postfixServiceNames(instance),
    acceptSeconds: scaleLimit(scale, acceptSeconds),
    greetSeconds: scaleLimit(scale, answerSeconds),
  });
  return { argv: pythonCommand("-", requestJson), stdin: readNodeScript(__dirname, "greeting.py") };
}
