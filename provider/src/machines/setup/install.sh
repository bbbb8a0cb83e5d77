#!/bin/sh
# Installs packages with apt or dnf. The first argument is an action, and the others are the packages:
#   refresh    updates apt's package lists. dnf updates its own when it needs them.
#   simulate   prints "NAME SOURCE-PACKAGE" for each installed package that the installation would replace or configure.
#   preview    is like simulate, but downloads no package lists.
#   install    installs them.
# It exits with 75 if another process holds the package manager's lock.
set -eu
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL=C
action=$1
shift

# The output goes to a file, so that a lost connection does not interrupt the package manager.
log=$(mktemp)
masks=
# shellcheck disable=SC2086 # The paths have no spaces.
trap 'rm -f "$log" $masks; [ -z "$masks" ] || systemctl daemon-reload' EXIT
trap 'exit 143' HUP TERM

fail() {
  if grep -qE 'Could not get lock|(was|is) locked by ' "$log"; then exit 75; fi
  tail -n 20 "$log" >&2
  exit 1
}

apt_install() {
  apt-get install --yes --no-install-recommends --no-remove --no-upgrade \
    -o Dpkg::Options::=--force-confold "$@" >"$log" 2>&1 || fail
}

# Debian would start a cluster of its own, and wait for it. The Cluster starts these units when it has configured them.
mask_new_cluster_units() {
  case " $* " in *" pacemaker "*) ;; *) return ;; esac
  for unit in corosync pacemaker pcsd pcsd-ruby; do
    [ "$(systemctl show --property=LoadState --value $unit)" = not-found ] || continue
    ln -s /dev/null /run/systemd/system/$unit.service
    masks="$masks /run/systemd/system/$unit.service"
  done
}

# shellcheck disable=SC2016 # dpkg-query expands these fields.
run_apt() {
  export DEBIAN_FRONTEND=noninteractive
  # Otherwise needrestart restarts every service that uses a replaced library, also one that was replaced earlier.
  export NEEDRESTART_SUSPEND=1
  case $action in
  refresh)
    # One unreachable source must not fail the installation, because the others may have the packages.
    if ! apt-get update >"$log" 2>&1 && grep -q 'Could not get lock' "$log"; then exit 75; fi
    ;;
  simulate | preview)
    apt_install --simulate -- "$@"
    # An upgrade has the installed version in brackets after the name.
    sed -n 's/^Inst \([^ ]*\) \[.*/\1/p' "$log" | xargs -r dpkg-query --show --showformat '${Package} ${source:Package}\n'
    # An interrupted upgrade would be finished too. Unlike a first installation, it has a version that was configured.
    packages=$(dpkg-query --show --showformat '${db:Status-Status} ${Config-Version} ${Package} ${source:Package}\n')
    printf '%s\n' "$packages" | sed -nE 's/^(half-installed|unpacked|half-configured) [^ ]+ //p'
    ;;
  install)
    # This finishes an installation that was interrupted.
    dpkg --force-confold --configure --pending >"$log" 2>&1 || fail
    mask_new_cluster_units "$@"
    apt_install -- "$@"
    ;;
  esac
}

# Prints the ids of the High Availability repositories that are defined but disabled.
disabled_ha_repositories() {
  # RHEL defines one for each update channel, such as eus. The id of the enabled BaseOS ends with the channel in use.
  channels=$(dnf repolist --enabled | sed -nE '/-(debug|source)-/d; s/^[^ ]*-baseos(-[^ ]*).*/\1/p' | paste -sd '|' -)
  dnf repolist --disabled | cut -d' ' -f1 |
    grep -ixE "ha|highavailability|ol[0-9]+_addons|.*-highavailability(${channels:--rpms})"
}

# Succeeds if dnf can resolve the installation. No "--" precedes the packages, because dnf5 before 5.4.3 rejects it.
dnf_resolves() {
  dnf install --assumeno "$@" >"$log" 2>&1 || grep -q 'Operation aborted' "$log"
}

run_dnf() {
  if [ "$action" = refresh ]; then return; fi
  if [ "$action" = preview ]; then set -- --cacheonly "$@"; fi
  # A disabled repository may be unreachable, so it is used only if the enabled ones do not suffice.
  if ! dnf_resolves "$@"; then
    repositories=$(disabled_ha_repositories | paste -sd , -)
    if [ -z "$repositories" ]; then fail; fi
    set -- "--enablerepo=$repositories" "$@"
    dnf_resolves "$@" || fail
  fi
  if [ "$action" = install ]; then
    dnf install --assumeyes "$@" >"$log" 2>&1 || fail
    return
  fi
  # In dnf's table, a heading starts in the first column and a package in the second.
  packages=$(sed -nE -e '/^[^ ]/h' -e 's/^ +replacing +([^ ]+).*/\1/p' \
    -e 'G; s/^ ([^ ]+).*\n(Upgrading|Downgrading|Reinstalling|Removing[a-z ]*):.*/\1/p' "$log" |
    xargs -r rpm --query --queryformat '%{NAME} %{SOURCERPM}\n')
  printf '%s\n' "$packages" | sed -E 's/-[^ -]+-[^ -]+$//'
}

if command -v apt-get >/dev/null; then run_apt "$@"; else run_dnf "$@"; fi
