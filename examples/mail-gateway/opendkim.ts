import { createPublicKey } from "node:crypto";
import type * as pulumi from "@pulumi/pulumi";
import type * as pacemaker from "pulumi-pacemaker";

export const milterPort = 8891;
const selector = "mail";
const keyFile = `/etc/dkimkeys/${selector}.private`;

// A reload keeps the old settings if the new ones are wrong, so only this test finds a mistake before the next start.
// The test opens the key, which is not in its place yet, so it gets the path of the new copy.
const testConfiguration = `sed "s|${keyFile}|$2|" "$1" | opendkim -n -x /dev/stdin`;

/** OpenDKIM signs the domain's mail if it comes from an authenticated user or from the node itself. */
export function opendkimFiles(domain: string, key: pulumi.Input<string>): pacemaker.SynchronizedFilesArgs {
  const content = `Mode s
Domain ${domain}
Selector ${selector}
KeyFile ${keyFile}
Canonicalization relaxed/relaxed
OversignHeaders From
Socket inet:${milterPort}@127.0.0.1
UserID opendkim
PidFile /run/opendkim/opendkim.pid
Syslog yes
`;
  return {
    files: {
      "/etc/opendkim.conf": { content },
      [keyFile]: { content: key, owner: "opendkim", group: "opendkim", mode: "0600" },
    },
    check: ["/bin/sh", "-c", testConfiguration, "opendkim -n", "{/etc/opendkim.conf}", `{${keyFile}}`],
    activate: ["/usr/bin/systemctl", "try-reload-or-restart", "opendkim"],
  };
}

/** Returns the DNS TXT record with which receivers verify the signatures. */
export function dnsRecord(domain: string, key: string): { name: string; text: string } {
  const publicKey = createPublicKey(key).export({ type: "spki", format: "der" }).toString("base64");
  return { name: `${selector}._domainkey.${domain}`, text: `v=DKIM1; k=rsa; p=${publicKey}` };
}
