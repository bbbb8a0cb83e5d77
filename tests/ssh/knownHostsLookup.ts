import { createHmac, randomBytes } from "node:crypto";
import { knownHostMatches, parseKnownHosts } from "../../provider/src/ssh/knownHosts";

export const hashed = (name: string): string => {
  const salt = randomBytes(20);
  const hash = createHmac("sha1", salt).update(name).digest("base64");
  return `|1|${salt.toString("base64")}|${hash}`;
};

/** Returns the numbers and markers of the known_hosts lines that the provider finds for a name. */
export function foundByUs(text: string, name: string): string[] {
  const marks = { none: "", revoked: "REVOKED", "cert-authority": "CA" };
  return parseKnownHosts(text)
    .filter((entry) => knownHostMatches(entry.hosts, name))
    .map((entry) => `${entry.line} ${marks[entry.marker]}`.trim());
}
