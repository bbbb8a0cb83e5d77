/** Five servers for adoptPostfix.test.ts, each as a shell script that configures a new Debian machine by hand. */
import { tls } from "../../../harness/postfix/stack";

export interface PostfixServer {
  readonly title: string;
  readonly setup: string;
  /** A script that provides on each node what `adopt` lists as needed. */
  readonly needs?: string;
  /** Whether the rollout runs its trial, which takes most of its time. */
  readonly trial?: boolean;
  /** Shell commands, each with what it prints. `lookup PARAMETER KEY` asks the tables of a parameter. */
  readonly probes: Readonly<Record<string, string>>;
  /** The parameters and services that differ from the original, because `adopt` lists them. */
  readonly differences: readonly string[];
  /** The parameters that the package adds, besides its status filters, because the server does not set them. */
  readonly added?: readonly string[];
  readonly listed: readonly RegExp[];
}

/** Every password of these servers has this word. */
export const canary = "canary-of-a-login";

const file = (path: string, text: string, mode = "644"): string =>
  `mkdir -p "$(dirname ${path})"\ncat >${path} <<'END'\n${text.trim()}\nEND\nchmod ${mode} ${path}`;

const table = (name: string, text: string, mode?: string): string =>
  `${file(`/etc/postfix/${name}`, text, mode)}\npostmap /etc/postfix/${name}`;

const append = (name: string, text: string): string => `cat >>/etc/postfix/${name} <<'END'\n${text.trim()}\nEND`;

const set = (settings: string): string =>
  `postconf -e ${settings
    .trim()
    .replace(/^\s*(.*)$/gm, "'$1'")
    .replaceAll("\n", " ")}`;

const certificateOnSubmission = (name: string): string =>
  `echo QUIT | openssl s_client -starttls smtp -connect 127.0.0.1:587 -servername ${name} 2>/dev/null | sed -n 's/^subject=.*CN *= *//p'`;

const smarthost: PostfixServer = {
  title: "a relay with a SASL smarthost, TLS and submission",
  trial: true,
  setup: [
    file("/etc/letsencrypt/archive/mail/privkey1.pem", tls.key, "600"),
    file("/etc/letsencrypt/archive/mail/fullchain1.pem", tls.cert),
    `mkdir -p /etc/letsencrypt/live/mail
     for name in privkey fullchain; do ln -s ../../archive/mail/"$name"1.pem /etc/letsencrypt/live/mail/$name.pem; done
     chmod 700 /etc/letsencrypt/archive /etc/letsencrypt/live
     openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=post.example.net \\
       -keyout /etc/ssl/private/adopted.key -out /etc/ssl/certs/adopted.crt 2>/dev/null
     echo example.org >/etc/mailname`,
    file("/etc/postfix/sni", "post.example.net /etc/ssl/private/adopted.key /etc/ssl/certs/adopted.crt"),
    "postmap -F /etc/postfix/sni",
    table("sasl/sasl_passwd", `[smtp.example.net]:587 relay@example.org:${canary}-"$HOME"\`id\`\\n`, "600"),
    file("/etc/postfix/sasl/smtpd.conf", "pwcheck_method: saslauthd\nmech_list: PLAIN LOGIN"),
    set(`myhostname = mail.example.org
      relayhost = [smtp.example.net]:587
      mynetworks = 127.0.0.0/8 198.51.100.0/24
      smtp_sasl_auth_enable = yes
      smtp_sasl_password_maps = hash:/etc/postfix/sasl/sasl_passwd
      smtp_sasl_security_options = noanonymous
      smtp_tls_security_level = encrypt
      smtpd_tls_cert_file = /etc/letsencrypt/live/mail/fullchain.pem
      smtpd_tls_key_file = /etc/letsencrypt/live/mail/privkey.pem
      tls_server_sni_maps = hash:/etc/postfix/sni`),
    append(
      "master.cf",
      `submission inet n - y - - smtpd
  -o smtpd_tls_security_level=encrypt
  -o { smtpd_client_restrictions = permit_mynetworks, reject }`,
    ),
  ].join("\n"),
  probes: {
    "lookup smtp_sasl_password_maps '[smtp.example.net]:587'": `relay@example.org:${canary}-"$HOME"\`id\`\\n`,
    "stat -c %a /etc/postfix/sasl/sasl_passwd.db $(postconf -h smtpd_tls_key_file) -L": "600\n600",
    "cat /etc/mailname": "example.org",
    [certificateOnSubmission("mail.example.org")]: "mail.example.org",
    [certificateOnSubmission("post.example.net")]: "post.example.net",
  },
  differences: ["smtpd_tls_cert_file", "smtpd_tls_key_file", "tls_server_sni_maps"],
  listed: [/^- libsasl2-modules: /m, /^- \S+live\/mail\/privkey.pem: It becomes \/etc\/postfix\/\S+, because/m],
};

const gateway: PostfixServer = {
  title: "an inbound gateway with postscreen and checks",
  setup: [
    file("/etc/postfix/domains", "example.org\n/etc/postfix/more_domains"),
    file("/etc/postfix/more_domains", "example.com"),
    table("transport", "example.org relay:[198.51.100.7]\nexample.com relay:[198.51.100.8]:2525"),
    table("recipients", "ann@example.org first\nbob@example.org OK\nAnn@example.org\n  second\nnobody@example.org"),
    file("/etc/postfix/postscreen.cidr", "203.0.113.0/24 reject\n127.0.0.0/8 permit"),
    file(
      "/etc/postfix/header_checks",
      "/^Subject:\\s+(win|prize)\\b.*\\$[0-9]+/ REJECT no ${1} for `you`\nif /^X-Mailer:/\n/bulk/ HOLD\nendif",
    ),
    table("helo", "gateway.example.org REJECT That is my name"),
    `printf '# Gr\\374\\337e\\n' >>/etc/postfix/helo`,
    set(`myhostname = gateway.example.org
      mydestination =
      local_transport = error:no local delivery
      relay_domains = /etc/postfix/domains
      transport_maps = hash:$config_directory/transport
      relay_recipient_maps = proxy:hash:/etc/postfix/recipients
      header_checks = regexp:/etc/postfix/header_checks
      smtpd_helo_restrictions = check_helo_access hash:/etc/postfix/helo
      postscreen_access_list = permit_mynetworks, cidr:/etc/postfix/postscreen.cidr
      postscreen_cache_map = btree:$data_directory/postscreen_cache`),
    "postconf -MX local/unix",
    `postconf -Me 'smtp/inet=smtp inet n - y - 1 postscreen' 'smtpd/pass=smtpd pass - - y - - smtpd' \\
       'dnsblog/unix=dnsblog unix - - y - 0 dnsblog' 'tlsproxy/unix=tlsproxy unix - - y - 0 tlsproxy'`,
  ].join("\n"),
  probes: {
    "lookup transport_maps example.com": "relay:[198.51.100.8]:2525",
    "lookup relay_recipient_maps ann@example.org": "first",
    "lookup header_checks 'Subject: win $100'": "REJECT no win for `you`",
    "lookup header_checks 'X-Mailer: bulk'": "HOLD",
    "postmap -q 203.0.113.9 cidr:/etc/postfix/postscreen.cidr": "reject",
    "postmap -q gateway.example.org hash:/etc/postfix/helo": "REJECT That is my name",
    "cat /etc/postfix/more_domains": "example.com",
  },
  differences: [],
  listed: [
    /^- \/etc\/postfix\/recipients: .* comments: line 3 \(duplicate entry: line 1 has the same key\), line 5 /m,
    /^- \/etc\/postfix\/helo: Its comments are converted/m,
    /^- ssl-cert: /m,
  ],
};

const aliasHost: PostfixServer = {
  title: "a host of virtual aliases and lists, with a main.cf that was written from nothing",
  setup: [
    file(
      "/etc/postfix/main.cf",
      `compatibility_level = 2
virtual_alias_domains = example.org,
    example.com
virtual_alias_maps = btree:/etc/postfix/virtual, regexp:/etc/postfix/virtual.regexp
smtpd_recipent_limit = 10`,
    ),
    file("/etc/postfix/virtual", "info@example.org ann@example.net,\n  bob@example.net\n@example.com staff"),
    file("/etc/postfix/virtual.regexp", "/^sales-(.+)@example\\.org$/ $1@example.net"),
    file(
      "/etc/aliases",
      'postmaster: root\nroot: admin@example.net\nstaff: :include:/etc/lists/staff\nbin: "|/bin/cat"',
    ),
    file("/etc/lists/staff", "ann@example.net\n:include:/etc/postfix/interns"),
    file("/etc/postfix/interns", "eve@example.net"),
    "postmap btree:/etc/postfix/virtual; newaliases",
  ].join("\n"),
  probes: {
    "lookup virtual_alias_maps info@example.org": "ann@example.net,  bob@example.net",
    "lookup virtual_alias_maps sales-joe@example.org": "joe@example.net",
    "postalias -q root /etc/aliases": "admin@example.net",
    "cat $(postalias -q staff /etc/aliases | sed s/:include://) /etc/postfix/interns":
      "ann@example.net\n:include:/etc/postfix/interns\neve@example.net",
    "postconf -h myhostname | cut -d . -f 1": "node-01",
  },
  differences: ["myhostname", "mynetworks"],
  added: ["smtp_tls_security_level"],
  listed: [
    /^- smtp_tls_security_level: The server does not set it\. The package adds "may"/m,
    /^- smtpd_recipent_limit: It is left out/m,
    /^- \/etc\/lists\/staff: It becomes \/etc\/postfix\/lists-staff/m,
  ],
};

const senderRelay: PostfixServer = {
  title: "a relay that chooses its next hop by the sender, and rewrites addresses",
  setup: [
    table("relays", "@example.org [smtp.example.net]:587\nann@example.com [smtp.example.com]:587"),
    table("logins", `ann@example.com ann:${canary}`, "600"),
    table("generic", "root@localhost ops@example.org"),
    table("canonical", "bob bob.smith@example.org"),
    file("/etc/postfix/strip_tag", "/^([^+]+)\\+.*(@.*)$/ $1$2"),
    table("bulk_generic", "news@localhost news@example.org"),
    table("bcc", "ann@example.com archive@example.org"),
    set(`myhostname = out.example.org
      inet_protocols = ipv4
      smtp_sender_dependent_authentication = yes
      sender_dependent_relayhost_maps = pipemap:{ regexp:/etc/postfix/strip_tag, hash:/etc/postfix/relays }
      sender_bcc_maps = unionmap:{hash:/etc/postfix/bcc, inline:{ann@example.com=audit@example.org}}
      fallback_login = all:${canary}
      smtp_sasl_auth_enable = yes
      smtp_sasl_password_maps = hash:/etc/postfix/logins, static:$fallback_login
      smtp_generic_maps = hash:/etc/postfix/generic
      sender_canonical_maps = hash:/etc/postfix/canonical
      bulk_destination_rate_delay = 1s`),
    append(
      "master.cf",
      `bulk unix - - y - - smtp
  -o smtp_generic_maps=hash:/etc/postfix/bulk_generic
  -o { smtp_sasl_password_maps = inline:{ [bulk.example.net]=bulk:${canary} } }`,
    ),
  ].join("\n"),
  probes: {
    "lookup sender_dependent_relayhost_maps ann+news@example.com": "[smtp.example.com]:587",
    "lookup sender_bcc_maps ann@example.com": "archive@example.org,audit@example.org",
    "lookup smtp_sasl_password_maps ann@example.com": `ann:${canary}`,
    "lookup smtp_sasl_password_maps other": `all:${canary}`,
    "lookup smtp_generic_maps root@localhost": "ops@example.org",
    "lookup sender_canonical_maps bob": "bob.smith@example.org",
    "postmap -q news@localhost hash:/etc/postfix/bulk_generic": "news@example.org",
  },
  differences: [],
  listed: [/^- libsasl2-modules: /m, /^- bulk\/unix: It is a secret in the stack/m],
};

const ldapTable = `server_host = ldap://127.0.0.1:3389\nbind_dn = cn=mail\nbind_pw = ${canary}\nsearch_base = o=example`;
const sqlTable = `hosts = 127.0.0.1:3389\nuser = mail\npassword = ${canary}\ndbname = mail\nquery = SELECT a FROM b WHERE c = '%s'`;

/** The lab lacks the drivers of LDAP and SQL, so only a transport that no mail takes here names these tables. */
const filtering: PostfixServer = {
  title: "a server with a milter, a content filter, and LDAP and SQL tables",
  needs: [
    file(
      "/run/systemd/system/opendkim.service.d/port.conf",
      "[Service]\nExecStart=\nExecStart=/usr/sbin/opendkim -p inet:8891@127.0.0.1",
    ),
    file("/usr/local/bin/adopted-filter", '#!/bin/sh\nexec /usr/sbin/sendmail -G -i "$@"', "755"),
    "systemctl daemon-reload; systemctl start opendkim",
  ].join("\n"),
  setup: [
    file("/etc/postfix/ldap-senders.cf", ldapTable, "640"),
    file("/etc/postfix/sql/routes.cf", sqlTable),
    "chgrp postfix /etc/postfix/sql /etc/postfix/ldap-senders.cf; chmod 750 /etc/postfix/sql",
    table("clients", "198.51.100.9 FILTER scan:"),
    set(`myhostname = filter.example.org
      sql = mysql:/etc/postfix/sql/
      smtpd_milters = inet:127.0.0.1:8891
      non_smtpd_milters = $smtpd_milters
      milter_default_action = accept
      smtpd_client_restrictions = check_client_access hash:/etc/postfix/clients`),
    "postconf -P smtp/inet/content_filter=scan:",
    append(
      "master.cf",
      `scan unix - n n - 4 pipe
  flags=Rq user=amavis null_sender=
  argv=/usr/local/bin/adopted-filter -f \${sender} -- \${recipient}
127.0.0.1:10025 inet n - y - - smtpd
  -o content_filter=
# The milter has seen this mail already.
  -o smtpd_milters=
partner unix - - y - - smtp
  -o smtp_generic_maps=ldap:/etc/postfix/ldap-senders.cf
  -o smtp_tls_policy_maps=\${sql}routes.cf`,
    ),
  ].join("\n"),
  probes: {
    "postmap -q 198.51.100.9 hash:/etc/postfix/clients": "FILTER scan:",
    "cat /etc/postfix/ldap-senders.cf; echo end": `${ldapTable}\nend`,
    "cat $(postconf -Phx partner/unix/smtp_tls_policy_maps | sed s/mysql://)": sqlTable,
    "runuser -u nobody -- test -r $(postconf -Phx partner/unix/smtp_tls_policy_maps | sed s/mysql://) || echo no": "no",
  },
  differences: ["partner/unix", "sql"],
  listed: [
    /^- opendkim: It has the service opendkim/m,
    /^- opendkim: It is inet:127.0.0.1:8891 in non_smtpd_milters, smtpd_milters\./m,
    /^- postfix-ldap: [^]*^- postfix-mysql: /m,
    /^- the file \/usr\/local\/bin\/adopted-filter: /m,
    /^- the user or group amavis: /m,
  ],
};

export const postfixServers: readonly PostfixServer[] = [smarthost, gateway, aliasHost, senderRelay, filtering];

/** A server with each kind of file that `adopt` cannot carry over, as a login without root sees it. */
export const awkwardSetup = [
  table("lost", "a@example.org b@example.org"),
  table("stale", "a@example.org b@example.org"),
  table("closed", `a@example.org ${canary}`, "600"),
  file("/etc/postfix/broken", "/a(/ REJECT"),
  `cd /etc/postfix
   rm lost
   echo 'c@example.org d@example.org' >>stale
   seq -f '%.0f@example.org OK' 100000 >large
   printf 'j\\374rgen@example.org OK\\n' >latin`,
  set(`virtual_alias_maps = hash:/etc/postfix/lost hash:/etc/postfix/stale hash:/etc/postfix/closed
    relay_recipient_maps = texthash:/etc/postfix/large texthash:/etc/postfix/latin
    header_checks = regexp:/etc/postfix/broken`),
].join("\n");
