/** Describes the SMTP dialogue that verifies a mail service, and compares its result with the declared expectations. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { readNodeScript } from "../../../common/nodeScripts";
import { scaleLimit, timeoutAdvice, type TimeoutScale } from "../../../common/timeoutFactor";

/** The behaviour that a mail service must show to an SMTP client. */
export interface SmtpExpectations {
  readonly port: number;
  /** Text that the greeting must contain, such as the host name. */
  readonly banner?: string;
  /** Extensions that EHLO must offer, such as "SIZE". */
  readonly ehlo?: readonly string[];
  /** Whether STARTTLS must be offered and must succeed. */
  readonly starttls?: boolean;
  /** The name that the certificate must be issued for, and the number of days that it must remain valid. */
  readonly certificate?: { readonly name: string; readonly days: number };
}

/** The record of one SMTP dialogue. dialogue.py prints the same structure as JSON. */
export interface Dialogue {
  /** Why the dialogue ended early, such as a failed connection, a missing reply or a failed TLS handshake. */
  readonly error?: string | undefined;
  /** Whether `error` is that of a time limit. */
  readonly isTimedOut?: boolean;
  readonly isConnected: boolean;
  /**
   * The transcript, before and after the start of TLS. Lines from the server begin with "< ", lines from the client
   * with "> ".
   */
  readonly wire: readonly string[];
  readonly greeting: readonly string[];
  /** The lines of the reply to the last EHLO. */
  readonly ehlo: readonly string[];
  readonly isEncrypted: boolean;
  /** The server's certificate, as base64-encoded DER. */
  readonly certificate?: string | undefined;
}

/** Whether the port uses implicit TLS, which begins with the first byte instead of after STARTTLS (RFC 8314). */
export function usesImplicitTls(port: number): boolean {
  return port === 465;
}

/** Whether the expectations require the dialogue to use TLS. */
export function wantsTls({ starttls, certificate }: SmtpExpectations): boolean {
  return starttls === true || certificate !== undefined;
}

/**
 * Returns the server name to send in the TLS handshake (SNI), by which a service with several names selects its
 * certificate. Returns undefined for an IP address, which RFC 6066 does not allow as a server name.
 */
export function tlsServerName({ certificate }: SmtpExpectations): string | undefined {
  const name = certificate?.name ?? "";
  return name === "" || isIP(name) ? undefined : name;
}

/** Returns one sentence for each expectation that the dialogue does not meet. */
export function findDialogueProblems(dialogue: Dialogue, expected: SmtpExpectations, now: Date): string[] {
  const { greeting, ehlo } = dialogue;
  const error = dialogue.isTimedOut ? `${dialogue.error}. ${timeoutAdvice}` : dialogue.error;
  if (!dialogue.isConnected) return [`no connection: ${error}`];
  const status = greeting.at(-1)?.slice(0, 3);
  if (status === undefined) return [`no greeting: ${error}`];
  if (status !== "220") return [`the greeting is ${greeting.join(" ")}`];
  const extensions = ehlo.slice(1).map((line) => line.slice(4).split(/[ =]/)[0]!.toUpperCase());
  // A server no longer offers STARTTLS once TLS is active (RFC 3207), so count it as offered.
  if (dialogue.isEncrypted && !usesImplicitTls(expected.port)) extensions.push("STARTTLS");
  const missing = (expected.ehlo ?? []).filter((name) => !extensions.includes(name.toUpperCase()));
  const isEhloAccepted = ehlo.at(-1)?.startsWith("250") === true;
  return [
    ...(expected.banner !== undefined && !greeting.join("\n").includes(expected.banner)
      ? [`the greeting is "${greeting.at(-1)!.slice(4)}", but must contain "${expected.banner}"`]
      : []),
    ...(isEhloAccepted
      ? missing.map((name) => `EHLO does not offer ${name}`)
      : [`EHLO is refused: ${ehlo.join(" ") || error}`]),
    ...(isEhloAccepted && wantsTls(expected) && !dialogue.isEncrypted
      ? [usesImplicitTls(expected.port) ? `no TLS: ${error}` : `STARTTLS failed: ${error ?? "it is not offered"}`]
      : []),
    ...(dialogue.isEncrypted && expected.certificate
      ? findCertificateProblems(dialogue.certificate, expected.certificate, now)
      : []),
    ...(error !== undefined && isEhloAccepted && (dialogue.isEncrypted || !wantsTls(expected)) ? [error] : []),
  ];
}

/**
 * Returns a sentence for each problem of a certificate: it is missing, unreadable, issued for another name, or expires
 * too soon.
 */
function findCertificateProblems(
  base64: string | undefined,
  { name, days }: { name: string; days: number },
  now: Date,
): string[] {
  if (base64 === undefined) return ["the server presented no certificate"];
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(Buffer.from(base64, "base64"));
  } catch (error) {
    return [`its certificate cannot be read: ${(error as Error).message}`];
  }
  const { subject, subjectAltName, validTo } = certificate;
  const daysLeft = (Date.parse(validTo) - now.getTime()) / 86_400_000;
  const issuedFor = subjectAltName ?? subject.replaceAll("\n", ", ");
  const matchedName = isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name);
  return [
    ...(matchedName === undefined ? [`the certificate is issued for ${issuedFor}, not for ${name}`] : []),
    ...(daysLeft < 0
      ? [`the certificate has expired: ${validTo}`]
      : daysLeft < days
        ? [`the certificate expires in ${Math.floor(daysLeft)} days: ${validTo}; at least ${days} are expected`]
        : []),
  ];
}

/** How long each SMTP reply may take. This allows for postscreen, which delays the greeting by 6 seconds. */
export const answerSeconds = 15;

/** The maximum number of lines in one SMTP reply. A peer that sends more is not a mail service. */
export const mostLines = 100;

/**
 * Returns the source of the script that holds the SMTP dialogue from a node. It is written in Python, which every node
 * has because pcs needs it. The script takes the result of `dialogueRequest` as its first argument and prints a
 * `Dialogue`.
 */
export const smtpDialogueScript = (): string => readNodeScript(__dirname, "dialogue.py");

/** Returns the JSON argument that tells dialogue.py where to connect and whether to use TLS. */
export function dialogueRequest(address: string, expected: SmtpExpectations, scale: TimeoutScale = {}): string {
  const { port } = expected;
  return JSON.stringify({
    address,
    port,
    answerSeconds: scaleLimit(scale, answerSeconds),
    mostLines,
    isWrapped: usesImplicitTls(port),
    wantsTls: wantsTls(expected),
    name: tlsServerName(expected),
  });
}
