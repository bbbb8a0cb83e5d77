import type * as pacemaker from "pulumi-pacemaker";

/** Postfix hands mail to amavis on the first port, and gets it back on the second. */
export const filterPort = 10024;
export const returnPort = 10025;
/** Mail of authenticated users has its own port. Otherwise amavis would warn of an open relay for each message. */
export const submittedPort = 10026;
export const filterProcesses = 2;

const settingsFile = "/etc/amavis/conf.d/60-mail-gateway";
const dropInFolder = "/etc/systemd/system/amavis.service.d";

// Debian's unit counts as started before amavis listens. Postfix would then defer its first messages for minutes.
// systemd's TimeoutStartSec limits this wait.
const waitForPort = `[Service]
ExecStartPost=/bin/sh -c 'until ss -Hltn sport = :${filterPort} | grep -q .; do sleep 0.1; done'
`;

/** amavis keeps Debian's rules, which quarantine mail with executable attachments. */
export function amavisFiles(domain: string, hostname: string): pacemaker.SynchronizedFilesArgs {
  const content = `$mydomain = '${domain}';
$myhostname = '${hostname}';
@local_domains_acl = ('.${domain}');
$virus_admin = 'postmaster@${domain}';
$max_servers = ${filterProcesses};
$inet_socket_bind = '127.0.0.1';
$inet_socket_port = [${submittedPort}, ${filterPort}];
$interface_policy{${submittedPort}} = 'SUBMITTED';
$policy_bank{SUBMITTED} = { originating => 1 };
$forward_method = $notify_method = 'smtp:[127.0.0.1]:${returnPort}';
# Mail is already signed, and a changed subject would invalidate the signature.
$sa_spam_subject_tag = $undecipherable_subject_tag = undef;
1;
`;
  return {
    folders: [dropInFolder],
    files: {
      [settingsFile]: { content },
      [`${dropInFolder}/wait-for-port.conf`]: { content: waitForPort },
    },
    check: ["/usr/bin/perl", "-c", `{${settingsFile}}`],
    activate: ["/bin/sh", "-c", "systemctl daemon-reload && systemctl try-reload-or-restart amavis"],
  };
}
