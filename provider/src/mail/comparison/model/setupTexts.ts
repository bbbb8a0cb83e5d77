/** Describes a node's parameter, service or file for a message, without anything that may be a password. */
import { X509Certificate } from "node:crypto";
import { setValueOf } from "../../configuration/model/sameValue";
import { findHiddenParameters, isHiddenService } from "../../configuration/model/secretSettings";
import type { PostfixSetup } from "./sync";

const hiddenValue = "a value that is not shown";

/** Returns the parameters whose values are not shown for any of the nodes. */
export const hiddenParametersOf = (setups: readonly PostfixSetup[]): ReadonlySet<string> =>
  findHiddenParameters(
    setups.map(({ main, master }) => ({
      main: new Map(Object.entries(main)),
      master: new Map(Object.entries(master)),
    })),
  );

export function describeParameter(name: string, setup: PostfixSetup, secret: ReadonlySet<string>): string {
  const value = setValueOf(setup, name);
  if (value === undefined) return "nothing";
  if (secret.has(name)) return hiddenValue;
  return name in setup.indirect ? `"${value}" from ${setup.main[name]}` : `"${value}"`;
}

export function describeService(key: string, { master }: PostfixSetup, secret: ReadonlySet<string>): string {
  const line = master[key];
  if (line === undefined) return "nothing";
  return isHiddenService(line, secret) ? hiddenValue : `"${line}"`;
}

/** @param isFirst whether no other content of the file has been described before */
export function describeFile(path: string, { files }: PostfixSetup, isFirst: boolean): string {
  const file = files[path];
  if (!file) return "nothing";
  return describeCertificate(file.certificates?.[0]) ?? (isFirst ? "one content" : "another content");
}

function describeCertificate(pem: string | undefined): string | undefined {
  if (pem === undefined) return undefined;
  try {
    const { fingerprint256, validTo } = new X509Certificate(pem);
    return `the certificate ${fingerprint256.slice(0, 17)}... until ${validTo}`;
  } catch {
    return undefined;
  }
}
