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

conf=/etc/corosync/corosync.conf
if [ -r "$conf" ]; then
  text=$(cat "$conf")
  echo corosync
  printf '%s\n' "$text"
fi
