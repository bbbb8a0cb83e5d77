/** Makes one node's Postfix sign with OpenDKIM and filter with amavis, without starting either. */

export const setUpFilters = `cp -p /etc/opendkim.conf /etc/opendkim.conf.saved
openssl genrsa -out /etc/dkimkeys/drain.key 2048; chown opendkim /etc/dkimkeys/drain.key
printf '%s\\n' 'Domain example.org' 'Selector drain' 'KeyFile /etc/dkimkeys/drain.key' 'Mode s' 'UserID opendkim' \\
  'Socket inet:8891@127.0.0.1' 'PidFile /run/opendkim/opendkim.pid' >/etc/opendkim.conf
postconf -e non_smtpd_milters=inet:127.0.0.1:8891 milter_default_action=accept 'content_filter=smtp:[127.0.0.1]:10024'
postconf -M '127.0.0.1:10025/inet=127.0.0.1:10025 inet n - n - - smtpd -o content_filter='
rm -f /var/mail/nobody`;

/** A reset of the lab restores Postfix's files, but not these. */
export const removeFilters =
  "mv /etc/opendkim.conf.saved /etc/opendkim.conf; rm -f /etc/dkimkeys/drain.key /var/mail/nobody";

export const submitMessage = `printf 'From: a@example.org\\nSubject: filtered\\n\\nhello\\n' | sendmail -f a@example.org nobody@localhost`;
