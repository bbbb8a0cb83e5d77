/** The files in which each machine has a content of its own, so that only their absence is a difference. */
import { X509Certificate } from "node:crypto";
import { distributions, isAuthorityBundle, type Distribution } from "../../../common/distributions";
import { isRefusalTable } from "./refusals";
import { ownNamePattern } from "./sameValue";
import type { PostfixSetup } from "../../comparison/model/sync";

/**
 * These are the system's authorities, generated Diffie-Hellman parameters, a placeholder certificate with its key, and
 * the tables that the package derives from other settings.
 */
export function isOwnFile(path: string, setup: PostfixSetup): boolean {
  const { effective, files } = setup;
  if (isAuthorityBundle(path) || isRefusalTable(path)) return true;
  if ([effective.smtpd_tls_dh512_param_file, effective.smtpd_tls_dh1024_param_file].includes(path)) return true;
  const family = distributions.find(({ placeholder }) => [placeholder.certificate, placeholder.key].includes(path));
  if (!family) return false;
  // The package's key may have been used for a real certificate in another file.
  const { certificate } = family.placeholder;
  const inUse = certificate in files ? certificate : (effective.smtpd_tls_cert_file ?? "");
  const file = files[inUse];
  return !file?.source || (inUse === certificate && isPlaceholder(file.certificates?.[0] ?? "", family, setup));
}

/** Whether a certificate at the path of the family's placeholder is one that the package may have made. */
function isPlaceholder(pem: string, { placeholder }: Distribution, setup: PostfixSetup): boolean {
  try {
    const { subject, issuer } = new X509Certificate(pem);
    const parts = subject.split("\n");
    const isOwnName = (part: string): boolean => /^CN=(localhost\b.*)?$/.test(part.replace(ownNamePattern(setup), ""));
    return (
      subject === issuer &&
      (placeholder.subject === null || parts.some((part) => part === placeholder.subject || isOwnName(part)))
    );
  } catch {
    return false;
  }
}
