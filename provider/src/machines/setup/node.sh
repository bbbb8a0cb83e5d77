#!/bin/sh
# Configures the cluster stack on one machine. The first argument names the action. Keys and passwords arrive on stdin.
set -eu
PATH=$PATH:/usr/sbin:/sbin
# Debian's systemctl would also update the SysV links, which is slow and fails for corosync-qdevice.
export SYSTEMCTL_SKIP_SYSV=1
conf=/etc/corosync/corosync.conf
state=/var/lib/pulumi-pacemaker/cluster
claims=/var/lib/pulumi-pacemaker/qnetd
cibs=/var/lib/pacemaker/cib

temporary=$(mktemp -d)
trap 'rm -rf "$temporary"' EXIT

# An action of a killed run may still be running.
lock() {
  seconds=$((240 * ${timeout_percent:-100} / 100))
  take_lock cluster "$seconds" /run/pulumi-pacemaker-cluster.lock && return
  echo "Another run has been changing the cluster's configuration on this machine for $seconds s." >&2
  return 124
}

key_file() {
  file=$(sed -n 's/^[[:space:]]*keyfile:[[:space:]]*//p' "$1")
  echo "${file:-/etc/corosync/authkey}"
}

# A pending restart includes a reload, so a reload neither replaces nor finishes it.
is_covered_by_restart() {
  [ "$1" = reload ] && grep -qsx restart $state/pending
}

set_pending() {
  mkdir -p $state
  is_covered_by_restart "$1" || echo "$1" >$state/pending
}

# put BASE64 PATH MODE OWNER
put() {
  [ -n "$1" ] || return 0
  (umask 077 && printf '%s' "$1" | base64 -d >"$2.pulumi-new")
  chown "$4" "$2.pulumi-new"
  chmod "$3" "$2.pulumi-new"
  sync "$2.pulumi-new"
  mv "$2.pulumi-new" "$2"
}

start() {
  # Earlier failures may have used up the unit's limit of starts.
  systemctl reset-failed "$@" 2>/dev/null || true
  systemctl start "$@" && return
  for unit in "$@"; do journalctl --no-pager --output cat --lines 8 --unit "$unit" >&2; done
  # corosync requires sbd, and its own log does not say why that has failed.
  if systemctl is-enabled --quiet sbd 2>/dev/null && ! systemctl is-active --quiet sbd; then
    echo "sbd does not run. Its log ends with:" >&2
    journalctl --no-pager --output cat --lines 12 --unit sbd >&2
  fi
  return 1
}

# Ends a cluster that has no resources. A clean stop would first wait up to 20 s for the election of a DC.
kill_empty_cluster() {
  # sbd resets the machine if the daemons end in any other way.
  if systemctl is-active --quiet sbd; then
    systemctl stop pacemaker
    systemctl stop corosync
  fi
  processes=$(pgrep '^(corosync$|pacemaker)' || true)
  systemctl stop --no-block pacemaker corosync
  systemctl kill --signal=KILL pacemaker corosync 2>/dev/null || true
  systemctl stop pacemaker corosync
  systemctl reset-failed pacemaker corosync 2>/dev/null || true
  for process in $processes; do
    [ -d "/proc/$process" ] || rm -rf /dev/shm/qb-"$process"-* /dev/shm/qb-*-"$process"-blackbox-*
  done
}

action=$1
shift
case $action in
# resolve NAME: prints the addresses of a host name.
resolve)
  getent ahosts "$1" | cut -d' ' -f1 | uniq
  ;;
# render CLUSTER NODE addr=ADDRESS...: prints the corosync.conf that pcs writes for a new cluster.
render)
  pcs cluster setup "$@" --corosync_conf "$temporary/corosync.conf" >&2
  cat "$temporary/corosync.conf"
  ;;
# check [new]: fails if corosync rejects the configuration on stdin. A new cluster does not have its key yet.
check)
  cat >"$temporary/corosync.conf"
  if [ "${1:-}" = new ]; then
    head -c 256 /dev/urandom >"$temporary/key"
    printf 'totem {\nkeyfile: %s\n}\n' "$temporary/key" >>"$temporary/corosync.conf"
  fi
  corosync -t -c "$temporary/corosync.conf" >&2
  ;;
# keys: prints the keys of corosync and of Pacemaker Remote. A missing key is an empty line.
keys)
  for file in "$(key_file $conf)" /etc/pacemaker/authkey; do
    if [ -f "$file" ]; then base64 -w0 <"$file"; fi
    echo
  done
  ;;
# configure STEP OWNER: replaces an empty cluster, or none, by ours. corosync.conf comes last, and marks it as complete.
configure)
  read -r corosync_key && read -r pacemaker_key && read -r cib && read -r text
  lock
  set_pending "$1"
  kill_empty_cluster
  rm -f $conf $cibs/* $state/owner $state/unnamed
  printf '%s' "$text" | base64 -d >"$temporary/corosync.conf"
  key=$(key_file "$temporary/corosync.conf")
  put "$corosync_key" "$key" 400 root:root
  [ -d /etc/pacemaker ] || install -d -m 750 -g haclient /etc/pacemaker
  put "$pacemaker_key" /etc/pacemaker/authkey 640 root:haclient
  put "$cib" $cibs/cib.xml 600 hacluster:haclient
  if [ -n "$2" ]; then echo "$(sha256sum <"$key" | cut -d' ' -f1) $2" >$state/owner; fi
  put "$text" $conf 644 root:root
  ;;
empty-cib)
  cibadmin --empty
  ;;
# write STEP: replaces corosync.conf, and keeps the previous file.
write)
  read -r text
  lock
  set_pending "$1"
  if ! printf '%s' "$text" | base64 -d | cmp -s - $conf; then
    cp -p $conf $conf.pulumi-old
    put "$text" $conf "$(stat -c %a $conf)" root:root
  fi
  ;;
# previous: prints the file that the last write has replaced.
previous)
  if [ -f $conf.pulumi-old ]; then cat $conf.pulumi-old; fi
  ;;
reload)
  corosync-cfgtool -R >&2
  # A reload derives knet's ping timers from the token timeout that was in use before it, which also depends on the
  # number of nodes. The second one derives them from the new timeout.
  corosync-cfgtool -R >&2
  ;;
# membership: prints corosync's view of the nodes. The exit code of the tool says only whether there is quorum.
membership)
  corosync-quorumtool -s || true
  ;;
# unnamed ADDRESS...: records the corosync addresses that the program no longer names, for any user to read.
unnamed)
  if [ $# -eq 0 ]; then
    rm -f $state/unnamed
  else
    (umask 022 && mkdir -p $state && printf '%s\n' "$@" >$state/unnamed)
  fi
  ;;
# maintenance-mark: prints the mark of our maintenance mode, if the CIB has it. 105 means that it has none.
maintenance-mark)
  crm_attribute --set-name pulumi-cluster-marks --name pulumi-maintenance --query --quiet || [ $? -eq 105 ]
  ;;
# maintain pulumi|operator: puts this node's partition into maintenance mode, also without quorum.
maintain)
  if [ "$1" = pulumi ]; then
    crm_attribute --set-name pulumi-cluster-marks --id pulumi-maintenance --name pulumi-maintenance --update true
  fi
  crm_attribute --name maintenance-mode --update true
  ;;
# prevail: makes the CIB of this node's partition win when the partitions meet.
prevail)
  # Pacemaker's own "admin_epoch++" stops at 1,000,000, and a cluster with a gate has more.
  cibadmin --query --xpath /cib --no-children >"$temporary/root"
  epoch=$(sed -n 's/.* admin_epoch="\([0-9]*\)".*/\1/p' "$temporary/root")
  cibadmin --modify --xml-text "<cib admin_epoch=\"$((epoch + 1))\"/>"
  ;;
begin)
  set_pending "$1"
  ;;
finish)
  is_covered_by_restart "$1" || rm -f $state/pending
  ;;
start)
  start "$@"
  ;;
# start-on-boot true|false UNIT...
start-on-boot)
  wanted=$1
  shift
  for unit in "$@"; do
    if systemctl is-enabled --quiet "$unit"; then
      "$wanted" || systemctl disable "$unit"
    elif "$wanted"; then
      systemctl enable "$unit"
    fi
  done
  ;;
restart)
  systemctl stop "$@"
  start "$@"
  ;;
stop | disable)
  systemctl "$action" "$@"
  ;;
# release UNIT...: stops and disables those of the units that exist.
release)
  for unit in "$@"; do
    if systemctl cat -- "$unit" >/dev/null 2>&1; then
      systemctl stop -- "$unit"
      if systemctl is-enabled --quiet -- "$unit" && [ ! -L "/etc/systemd/system/$unit" ]; then systemctl disable -- "$unit"; fi
    fi
  done
  ;;
# not-enabled UNIT...: prints those of the units that do not start at boot.
not-enabled)
  for unit in "$@"; do systemctl is-enabled --quiet -- "$unit" 2>/dev/null || echo "$unit"; done
  ;;
# start-pcsd: sets the password of hacluster to the line on stdin, and starts pcsd.
start-pcsd)
  sed 's/^/hacluster:/' | chpasswd
  systemctl is-enabled --quiet pcsd || systemctl enable pcsd
  start pcsd
  ;;
# authenticate NODE addr=ADDRESS...: pcs reads the password from stdin, and sends the tokens to all nodes.
authenticate)
  pcs host auth "$@" -u hacluster >&2
  ;;
# device-users CLUSTER: on the host of a quorum device, prints who has claimed the name, and who is connected under it.
device-users)
  if [ -f "$claims/$1" ]; then sed 's/^/claim /' "$claims/$1"; fi
  if systemctl is-active --quiet corosync-qnetd; then
    corosync-qnetd-tool -l -c "$1" >"$temporary/clients"
    sed -n 's/^[[:space:]]*Client address:[[:space:]]*\(.*\):[0-9]*$/client \1/p' "$temporary/clients"
  fi
  ;;
# claim-device CLUSTER FORMER NEXT: replaces the claim on the name if it is still FORMER. An empty claim is none.
claim-device)
  lock
  if [ "$(cat "$claims/$1" 2>/dev/null)" != "$2" ]; then
    echo "Another cluster has just claimed the name $1." >&2
    exit 1
  fi
  mkdir -p $claims
  if [ -n "$3" ]; then echo "$3" >"$claims/$1"; else rm -f "$claims/$1"; fi
  rmdir $claims /var/lib/pulumi-pacemaker 2>/dev/null || true
  ;;
destroy)
  lock
  if command -v pcs >/dev/null; then pcs cluster destroy >&2; fi
  systemctl disable corosync-qdevice 2>/dev/null || true
  # pcs keeps its tokens, with which the former nodes would control the next cluster of this machine.
  rm -f /var/lib/pcsd/known-hosts /var/lib/pcsd/pcs_users.conf
  rm -rf $state $conf.pulumi-old /etc/systemd/system/sbd.service.d/pulumi-softdog.conf
  rm -f /etc/systemd/system/pulumi-pacemaker-rejoin.service /etc/systemd/system/sbd.service.wants/pulumi-pacemaker-rejoin.service
  rmdir /var/lib/pulumi-pacemaker 2>/dev/null || true
  ;;
*)
  exit 64
  ;;
esac
