#!/bin/sh
# Installs the packages that are given as arguments. It exits with 75 if another process holds the package manager's lock.
set -eu
PATH=$PATH:/usr/sbin:/sbin

# The output goes to a file, so that a lost connection does not interrupt the package manager.
log=$(mktemp)
trap 'rm -f "$log"' EXIT

fail() {
  if grep -qE 'Could not get lock|(was|is) locked by ' "$log"; then exit 75; fi
  tail -n 20 "$log" >&2
  exit 1
}

if ! command -v apt-get >/dev/null; then
  dnf install --assumeyes -- "$@" >"$log" 2>&1 || fail
  exit 0
fi

export DEBIAN_FRONTEND=noninteractive
# This finishes an installation that was interrupted.
dpkg --force-confold --configure --pending >"$log" 2>&1 || fail
# One unreachable source must not fail the installation, because the others may have the packages.
if ! apt-get update >"$log" 2>&1 && grep -q 'Could not get lock' "$log"; then exit 75; fi
apt-get install --yes --no-install-recommends --no-remove --no-upgrade \
  -o Dpkg::Options::=--force-confold -- "$@" >"$log" 2>&1 || fail
