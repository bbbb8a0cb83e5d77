#!/bin/sh
# Issues the TLS certificate with which the nodes log in to corosync-qnetd. The first argument names the action, and
# the second the cluster. Certificates travel through stdin and stdout, in base64.
set -eu
PATH=$PATH:/usr/sbin:/sbin
export SYSTEMCTL_SKIP_SYSV=1
server=/etc/corosync/qnetd/nssdb
client=/etc/corosync/qdevice/net

temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT
base64 -d >"$temporary/input"

case $1 in
# On the device's host: starts corosync-qnetd, and prints the certificate of its CA.
start-server)
  [ -f $server/qnetd-cacert.crt ] || corosync-qnetd-certutil -i >&2
  systemctl enable --now corosync-qnetd >&2
  base64 -w0 <$server/qnetd-cacert.crt
  ;;
# On a node: takes the certificate of the CA, and prints a certificate request.
request)
  rm -rf $client/nssdb
  corosync-qdevice-net-certutil -i -c "$temporary/input" >&2
  corosync-qdevice-net-certutil -r -n "$2" >&2
  base64 -w0 <$client/nssdb/qdevice-net-node.crq
  ;;
# On the device's host: takes the request, and prints the certificate.
sign)
  corosync-qnetd-certutil -s -c "$temporary/input" -n "$2" >&2
  base64 -w0 <"$server/cluster-$2.crt"
  ;;
# On the node that made the request: takes the certificate.
import)
  corosync-qdevice-net-certutil -M -c "$temporary/input" >&2
  ;;
# On a node: prints its certificate database, which includes the private key. Without TLS there is none.
export-database)
  if [ -d $client/nssdb ]; then
    tar -C $client -czf "$temporary/database" nssdb
    base64 -w0 <"$temporary/database"
  fi
  ;;
import-database)
  if [ -s "$temporary/input" ]; then
    rm -rf $client/nssdb
    mkdir -p $client
    tar -C $client -xzf "$temporary/input"
  fi
  ;;
*)
  exit 64
  ;;
esac
