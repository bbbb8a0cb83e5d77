#!/bin/sh
# Prints what a node knows of the addresses that machines need, one fact on each line.
# It runs as the login user, because sudo drops SSH_CONNECTION. The content of corosync.conf comes last.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin

interfaces=$(ip -json address show)
routes=$(ip -oneline route show table all)
printf 'interfaces %s\n' "$(printf %s "$interfaces" | tr -d '\n')"
printf '%s\n' "$routes" | grep -oE 'via (inet6? )?[^ ]+( dev [^ ]+)?' | sed -E 's/^via (inet6? )?/gateway /; s/ dev / /' | sort -u
printf 'ssh %s\n' "${SSH_CONNECTION:-}"

# Prints each address that the files give to an interface, and nothing else of their text.
addresses_in() {
  kind=$1
  shift
  for file; do
    [ -f "$file" ] && [ -r "$file" ] || continue
    kind=$kind awk '
      { sub(/[#!].*/, "") }
      tolower($0) ~ /gateway|nameserver|dns|route|via|server/ { next }
      {
        count = split($0, words, /[^0-9A-Za-z.:]+/)
        for (i = 1; i <= count; i++)
          if (words[i] ~ /^[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+$/ || words[i] ~ /^[0-9A-Fa-f]+:[0-9A-Fa-f]*:[0-9A-Fa-f:]*$/)
            print ENVIRON["kind"], words[i], FILENAME
      }' "$file"
  done
}

# shellcheck disable=SC2086 # The caller sets this to a list of patterns.
addresses_in configured ${network_files:?} /etc/systemd/network/*.network /etc/systemd/network/*.network.d/*.conf \
  /etc/NetworkManager/system-connections/*
main=/etc/keepalived/keepalived.conf
if [ -e "$main" ] && { systemctl is-active --quiet keepalived || systemctl is-enabled --quiet keepalived; } 2>/dev/null; then
  [ -r "$main" ] || echo "keepalived ? $main"
  addresses_in keepalived /etc/keepalived/*.conf /etc/keepalived/*/*.conf
fi

conf=/etc/corosync/corosync.conf
if [ -r "$conf" ]; then
  text=$(cat "$conf")
  echo corosync
  printf '%s\n' "$text"
fi
