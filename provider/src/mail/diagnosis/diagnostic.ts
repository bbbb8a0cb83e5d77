/** The kinds of finding about a cluster that runs Postfix. */
import type { Finding } from "../../common/finding";
import type { DiagnosticCode } from "../../inspect/diagnosis/diagnostic";

export type MailDiagnosticCode =
  | DiagnosticCode
  // A stack with `waitForQuorum: false`.
  | "served-outside"
  // Postfix and its health check.
  | "health-check-result"
  | "health-check-standing"
  | "unguarded-node"
  | "smtp-fault"
  | "smtp-remark"
  | "connections-paused"
  | "mail-waits"
  | "mail-stalls"
  // A next hop refuses some nodes and serves others, or it refuses all.
  | "node-refused"
  | "hop-refuses"
  | "broken-expectation"
  | "certificate-expiry"
  | "postfix-differs"
  | "postfix-uncompared"
  // A spool on DRBD.
  | "split-brain"
  | "one-copy"
  | "replica-fault";

export type MailDiagnostic = Finding<MailDiagnosticCode>;
