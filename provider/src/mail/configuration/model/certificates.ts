/** Finds the certificates of Postfix that cannot be used, have expired or will expire soon. */
import { X509Certificate, createPrivateKey } from "node:crypto";
import type { ServerCertificate } from "../../intake/model/delivery";

const warningDays = 7;
const dayMs = 86_400_000;

/**
 * Returns what is wrong with a key and its certificate, and in which of the two inputs. Returns undefined if they are
 * valid.
 */
export function findTlsProblem(key: string, cert: string): { path: string; message: string } | undefined {
  // The certificate file is world-readable on the nodes, and the state stores it unencrypted.
  if (/BEGIN [A-Z ]*PRIVATE KEY/.test(cert))
    return { path: "cert", message: "contains a private key: remove the key from it" };
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(cert);
  } catch {
    return { path: "cert", message: "does not contain a readable PEM certificate" };
  }
  try {
    if (certificate.checkPrivateKey(createPrivateKey(key))) return undefined;
  } catch {
    return { path: "key", message: "does not contain a PEM private key that can be read without a passphrase" };
  }
  return { path: "key", message: "is not the key of the first certificate in cert" };
}

/** Returns "has expired on DATE" or "expires on DATE". Returns undefined if the PEM text is valid for long enough. */
export function describeExpiry(pem: string, now: number): string | undefined {
  let end: number;
  try {
    end = Date.parse(new X509Certificate(pem).validTo);
  } catch {
    // A certificate that cannot be parsed has no expiry date. The intake test reports it if Postfix cannot load it.
    return undefined;
  }
  if (!(end < now + warningDays * dayMs)) return undefined;
  return `${end < now ? "has expired" : "expires"} on ${new Date(end).toISOString().slice(0, 16).replace("T", " at ")} UTC`;
}

export interface ExpiringCertificate {
  readonly path: string;
  readonly nodes: readonly string[];
  readonly text: string;
}

/** Returns one entry for each file and date, with the nodes that have it. */
export function findExpiringCertificates(
  byNode: ReadonlyMap<string, readonly ServerCertificate[]>,
  now: number,
): ExpiringCertificate[] {
  const found = new Map<string, { path: string; expiry: string; nodes: Set<string> }>();
  for (const node of [...byNode.keys()].sort())
    for (const { path, pem } of byNode.get(node)!) {
      const expiry = describeExpiry(pem, now);
      if (expiry === undefined) continue;
      const key = JSON.stringify([path, expiry]);
      found.set(key, { path, expiry, nodes: (found.get(key)?.nodes ?? new Set<string>()).add(node) });
    }
  return [...found.values()].map(({ path, expiry, nodes }) => ({
    path,
    nodes: [...nodes],
    text: `the certificate ${path} on ${[...nodes].join(", ")} ${expiry}`,
  }));
}
