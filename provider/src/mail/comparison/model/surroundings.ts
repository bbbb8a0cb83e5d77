/** What a Postfix configuration depends on outside of Postfix, and the words for it that adopt and the comparison share. */
import { X509Certificate } from "node:crypto";

/**
 * As the module postfix.surroundings finds them. Accounts and hosts are keyed by a digest of the name, which is never
 * shown. A name from a table leaves the node only if the node has such an account, or has it in /etc/hosts.
 */
export interface Surroundings {
  /** The Unix accounts to which the configuration leads mail. Null means that the node lacks the account. */
  readonly accounts: Readonly<Record<string, { readonly name: string; readonly setting: string } | null>>;
  /** By each of the programs smtp, lmtp and smtpd that verifies certificates. */
  readonly authorities: Readonly<Record<string, Trust>>;
  /** The next hops that Postfix looks up in /etc/hosts. */
  readonly hosts: Readonly<Record<string, NextHop>>;
}

export interface Trust {
  /** The parameter because of which the program verifies. */
  readonly setting: string;
  /** The fingerprints of all authorities that it trusts. */
  readonly trusted: readonly string[];
  /** Those that did not come with the distribution, by fingerprint. */
  readonly own: Readonly<Record<string, Authority>>;
  /** Where the node's distribution takes further authorities, and the command that makes it trust them. */
  readonly localFolder: string;
  readonly updateCommand: string;
}

export interface Authority {
  /** In DER and base64. */
  readonly certificate: string;
  /** The file by which it was added to the system's authorities, if there is one. */
  readonly file?: string | null;
  /** Set if it is in a folder of the user's instead. */
  readonly folder?: string;
}

/** Only a next hop that is in /etc/hosts has its name and its setting. The addresses of another are the resolver's. */
export interface NextHop {
  readonly name?: string;
  readonly setting?: string;
  readonly addresses: readonly string[];
}

export const nameNextHop = (name: string): string => `the next hop ${name} in /etc/hosts`;

export function nameAuthority({ certificate }: Authority): string {
  try {
    const { subject, fingerprint256 } = new X509Certificate(Buffer.from(certificate, "base64"));
    const name = /^CN=(.*)/m.exec(subject)?.[1] ?? subject.replaceAll("\n", ", ");
    return `the authority "${name}" (${fingerprint256.slice(0, 17)}...)`;
  } catch {
    return "an authority whose certificate is invalid";
  }
}

/** Says how a node comes to trust the authority. Postfix gets a copy for its chroot jail only when it starts. */
export function adviseOnAuthority(
  { file, folder }: Authority,
  { localFolder, updateCommand }: Pick<Trust, "localFolder" | "updateCommand">,
): string {
  const copy = folder
    ? `its certificate into ${folder} on every node, run "openssl rehash" on that folder`
    : `${file ?? "its certificate, as NAME.crt,"} into ${localFolder} on every node, run "${updateCommand}"`;
  return `Copy ${copy}, and restart Postfix where it runs`;
}
