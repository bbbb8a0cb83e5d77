#!/bin/sh
# Gives the Postfix of a Debian 13 that has not booted yet the habits of RHEL's package. It runs inside the machine's root,
# with the machine's full name as $1. The package manager and the cluster's packages stay Debian's.
set -eu
name=$1
daemons=/usr/libexec/postfix
units=/usr/lib/systemd/system

rm /etc/debian_version /etc/mailname
echo 'An imitation of RHEL 9, made from Debian' >/etc/redhat-release

mkdir -p /usr/libexec
mv /usr/lib/postfix/sbin "$daemons"
sed -i '/configure-instance\.sh/s/.*/:/' "$daemons/post-install"
rm -rf /usr/lib/postfix/configure-instance.sh /var/spool/postfix/dev /var/spool/postfix/etc /var/spool/postfix/usr

rm -rf /etc/postfix/sasl /etc/ssl/certs/ssl-cert-snakeoil.pem /etc/ssl/private/ssl-cert-snakeoil.key
mkdir -p /etc/sasl2 /etc/pki/tls/certs /etc/pki/tls/private
printf '%s\n' 'pwcheck_method: saslauthd' 'mech_list: plain login' >/etc/sasl2/smtpd.conf
cp /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt
openssl req -quiet -x509 -newkey rsa:2048 -noenc -days 365 -subj "/CN=$name" \
  -keyout /etc/pki/tls/private/postfix.key -out /etc/pki/tls/certs/postfix.pem

cat >/etc/postfix/main.cf <<'MAIN'
compatibility_level = 2
daemon_directory = /usr/libexec/postfix
inet_interfaces = localhost
inet_protocols = all
mydestination = $myhostname, localhost.$mydomain, localhost
alias_maps = hash:/etc/aliases
alias_database = hash:/etc/aliases
smtpd_tls_security_level = may
smtpd_tls_cert_file = /etc/pki/tls/certs/postfix.pem
smtpd_tls_key_file = /etc/pki/tls/private/postfix.key
smtp_tls_security_level = may
smtp_tls_CApath = /etc/pki/tls/certs
smtp_tls_CAfile = /etc/pki/tls/certs/ca-bundle.crt
MAIN
# Postfix's tools wait until a main.cf that was just written is a second old.
touch -d '1 minute ago' /etc/postfix/main.cf
postconf -F '*/*/chroot = n'

# Only the start of the unit builds the aliases.
rm /etc/aliases.db
printf '%s\n' '#!/bin/sh' 'exec newaliases' >"$daemons/aliasesdb"
chmod 755 "$daemons/aliasesdb"

# There is no template unit, and the installation does not enable the one unit.
rm "$units"/postfix* /etc/init.d/postfix
rm -f /etc/systemd/system/*.wants/postfix* /etc/rc?.d/*postfix
cat >"$units/postfix.service" <<UNIT
[Unit]
Description=Postfix, as RHEL starts it
After=network.target

[Service]
Type=forking
PIDFile=/var/spool/postfix/pid/master.pid
ExecStartPre=-$daemons/aliasesdb
ExecStart=/usr/sbin/postfix start
ExecStop=/usr/sbin/postfix stop
ExecReload=/usr/sbin/postfix reload
PrivateDevices=true
PrivateTmp=true
ProtectSystem=true
CapabilityBoundingSet=~CAP_NET_ADMIN CAP_SYS_ADMIN CAP_SYS_BOOT CAP_SYS_MODULE

[Install]
WantedBy=multi-user.target
UNIT

# RHEL's package has the folders of the queue, which Debian's makes at the first start.
postfix post-install create-missing
