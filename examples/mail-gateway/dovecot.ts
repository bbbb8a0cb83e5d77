import type * as pulumi from "@pulumi/pulumi";
import type * as pacemaker from "pulumi-pacemaker";

/** The path is relative to Postfix's queue directory, so that a chrooted smtpd finds it. */
export const authSocket = "private/auth";
const usersFile = "/etc/dovecot/submission-users";

/** The settings that differ between Dovecot 2.3 (Debian 12) and 2.4 (Debian 13). */
const releaseSettings: Readonly<Record<number, string>> = {
  12: `passdb {
  driver = passwd-file
  args = ${usersFile}
}`,
  13: `dovecot_config_version = 2.4.0
dovecot_storage_version = 2.4.0
passdb passwd-file {
  passwd_file_path = ${usersFile}
}`,
};

/** Dovecot only checks passwords for Postfix. It serves no mailboxes. */
export function dovecotFiles(debian: number, users: pulumi.Input<string>): pacemaker.SynchronizedFilesArgs {
  const settings = releaseSettings[debian];
  if (settings === undefined) throw new Error(`The setting "debian" is ${debian}, but must be 12 or 13.`);
  const content = `${settings}
protocols =
ssl = no
auth_mechanisms = plain login
service auth {
  unix_listener /var/spool/postfix/${authSocket} {
    user = postfix
    mode = 0600
  }
}
`;
  return {
    files: {
      "/etc/dovecot/dovecot.conf": { content },
      [usersFile]: { content: users, group: "dovecot", mode: "0640" },
    },
    check: ["/usr/bin/doveconf", "-n", "-c", "{/etc/dovecot/dovecot.conf}"],
    activate: ["/usr/bin/systemctl", "try-reload-or-restart", "dovecot"],
  };
}
