#!/bin/sh
# postfix.sh ACTION FOLDER CERTIFICATE KEY REVISIONS
#   read      prints three parts, separated by NUL: whether Debian's self-signed certificate is "present" or "missing",
#             main.cf and master.cf. The files are left out where a PostfixConfiguration has been rolled out, because
#             only that knows what the program declares.
#   certify   makes that certificate, as the package ssl-cert would, which keeps it if it is installed later.
set -eu
action=$1 folder=$2 certificate=$3 key=$4 revisions=$5

case $action in
read)
  [ -f "$folder/main.cf" ] || exit 0
  if [ -s "$certificate" ] && [ -s "$key" ]; then
    printf present
  elif [ ! -s "$certificate" ] && [ ! -s "$key" ] && [ -d "${key%/*}" ] && command -v openssl >/dev/null; then
    printf missing
  fi
  ! grep -qsE " postfix=$folder( |\$)" "$revisions"/postfixConfiguration-* || exit 0
  for name in main.cf master.cf; do
    printf '\0'
    cat "$folder/$name"
  done
  ;;
certify)
  umask 077
  name=$(uname -n)
  openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj "/CN=$name" -addext "subjectAltName=DNS:$name" \
    -addext basicConstraints=CA:FALSE -keyout "$key.new" -out "$certificate.new"
  chmod 644 "$certificate.new"
  mv "$key.new" "$key"
  mv "$certificate.new" "$certificate"
  ;;
esac
