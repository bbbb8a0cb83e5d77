/** The secrets that a Cluster generates. A recording has placeholders for them, and a test generates new ones. */
import { createHash, randomBytes } from "node:crypto";

/** The output `credentials` of a Cluster. The keys are in base64. */
export interface Credentials {
  corosyncKey: string;
  pacemakerKey: string;
  haclusterPassword: string;
}

export const newCredentials = (): Credentials => ({
  corosyncKey: randomBytes(256).toString("base64"),
  pacemakerKey: randomBytes(256).toString("base64"),
  haclusterPassword: randomBytes(24).toString("hex"),
});

/** Each secret with its placeholder. The file that names the cluster's owner has the digest of the corosync key. */
export function credentialStandIns({ corosyncKey, pacemakerKey, haclusterPassword }: Credentials): [string, string][] {
  return [
    [corosyncKey, "THE COROSYNC KEY"],
    [pacemakerKey, "THE PACEMAKER KEY"],
    [haclusterPassword, "THE PASSWORD OF HACLUSTER"],
    [createHash("sha256").update(corosyncKey, "base64").digest("hex"), "THE DIGEST OF THE KEY"],
  ];
}

export const withCredentials = (text: string, credentials: Credentials): string =>
  credentialStandIns(credentials).reduce((result, [own, standIn]) => result.replaceAll(standIn, own), text);
