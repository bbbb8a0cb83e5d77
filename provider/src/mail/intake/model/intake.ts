/** Builds the intake test, which answers on a node whether that node takes mail. monitoring.py has its steps. */
import { scaleLimit, type TimeoutScale } from "../../../common/timeoutFactor";
import { findConfigFolderCommand, postfixServiceNames } from "../../model/instance";
import { programOf } from "../../../node/program";

export interface IntakeRequest {
  readonly address: string;
  readonly instance: string;
  /** The port of the dialogue if Postfix has an SMTP service there. Otherwise another of its SMTP ports is tried. */
  readonly port: number;
  /** The ports that must be open at the address. */
  readonly ports?: readonly number[];
  /**
   * - `running`: the node runs Postfix, and tests itself.
   * - `stopped`: the node is a cold standby, and tests what it can without Postfix.
   * - `remote`: the node holds the dialogue with the one that has the address. It cannot tell busy from hung.
   */
  readonly role: "running" | "stopped" | "remote";
  /** The directories that the cluster mounts only where Postfix runs. */
  readonly mounts: readonly string[];
}

/** A problem of one part that a message needs. */
export interface IntakeDefect {
  readonly part:
    | "queue"
    | "milter"
    | "policy server"
    | "SASL server"
    | "proxy filter"
    | "table"
    | "certificate"
    | "resolver"
    | "reverse lookup"
    | "port"
    | "Postfix";
  /** The directory, endpoint, table, file or parameter as the configuration names it, or the step of the dialogue. */
  readonly name: string;
  readonly problem:
    | "full"
    | "read-only"
    | "unwritable"
    | "hung"
    /** A milter, policy server or proxy filter has no free worker. */
    | "busy"
    /** A proxy filter takes connections, and has not greeted in time. */
    | "ungreeted"
    | "down"
    | "closed"
    | "denied"
    | "missing"
    | "damaged"
    | "unsupported"
    | "mismatched"
    | "degraded"
    | "dialogue"
    | "clients"
    | "configuration"
    | "unloaded"
    | "untested";
  /** False if Postfix has not refused mail for it, or if the part could not be tested. */
  readonly refuses: boolean;
  /** True if some clients wait or are turned away for it, although the service as a whole has not failed. */
  readonly warns?: boolean;
  /** The node words the defect, because the health check logs it too. */
  readonly text: string;
  /** The systemd service that listens on the server's socket. */
  readonly unit: string | null;
}

/** The result of the intake test. It is part of the JSON output of `explain` and `status`. */
export type Intake = { readonly defects?: readonly IntakeDefect[] } &
  /** Postfix's configuration has no SMTP service at the address. */
  (
    | { readonly outcome: "not configured" }
    /** The test could not be run, or its result is inconclusive. */
    | { readonly outcome: "unknown"; readonly error: string }
    | ({ readonly port: number } & (
        | { readonly outcome: "answered"; readonly reply?: string }
        /** Nothing is wrong with a cold standby. */
        | { readonly outcome: "ready" }
        /** The greeting is a temporary error by policy. */
        | { readonly outcome: "declined"; readonly reply: string }
        /** All smtpd processes are busy with a session. */
        | { readonly outcome: "busy"; readonly limit: number }
        /** At least one of the defects keeps Postfix from accepting mail. */
        | {
            readonly outcome: "refusing";
            /** What has decided: Postfix's log, its replies to the test, or the tests of the parts alone. */
            readonly basis?: "clients" | "dialogue" | "configuration";
            /** For how long the log shows only refusals, if no part explains them. */
            readonly seconds?: number;
          }
        /** A signal has stopped the master process. */
        | { readonly outcome: "suspended" }
        | { readonly outcome: "silent"; readonly seconds: number }
        | { readonly outcome: "closed" }
        | { readonly outcome: "unreachable"; readonly error: string }
      ))
  );

/** How long Postfix may take to accept the connection. */
const acceptSeconds = 5;

/** How long each part may take, and each reply up to EHLO. smtpd may wait for DNS before it greets. */
const replySeconds = 10;

/** The timeout of the whole test. The first step that reaches its own limit ends the test well before that. */
export const intakeTimeoutSeconds = 90;

/** Returns the Python program that prints an `Intake` as JSON. */
export function intakeProgram({ instance, ...request }: IntakeRequest, scale: TimeoutScale = {}): string {
  const requestJson = JSON.stringify({
    ...request,
    units: postfixServiceNames(instance),
    accept_seconds: scaleLimit(scale, acceptSeconds),
    reply_seconds: scaleLimit(scale, replySeconds),
  });
  return programOf("intake.monitoring", scale, [requestJson, ...findConfigFolderCommand(instance)]);
}
