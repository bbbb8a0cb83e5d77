#!/bin/sh
# Installs and removes what a Cluster keeps on its nodes: the rules that close its ports, and needrestart's exclusions.
# The first argument names the action.
set -eu
PATH=$PATH:/usr/sbin:/sbin
export SYSTEMCTL_SKIP_SYSV=1
folder=/var/lib/pulumi-pacemaker/ports
unit=pulumi-pacemaker-ports.service
exclusions=/etc/needrestart/conf.d/pulumi-pacemaker.conf
unavailable=69

# put PATH TEXT: replaces the file, and sets $is_changed, unless it has the text already.
put() {
  if printf '%s\n' "$2" | cmp -s - "$1"; then return; fi
  (umask 022 && mkdir -p "${1%/*}" && printf '%s\n' "$2" >"$1.pulumi-new")
  sync "$1.pulumi-new"
  mv "$1.pulumi-new" "$1"
  is_changed=true
}

read_text() {
  read -r line
  printf '%s' "$line" | base64 -d
}

action=$1
shift
case $action in
# install FIND_PYTHON: stdin has the exclusions, the rules and keepRules.py, each as a line in base64.
install)
  exclusions_text=$(read_text) && rules=$(read_text) && program=$(read_text)
  put $exclusions "$exclusions_text"
  printf '%s\n' "$rules" | nft --check -f - >&2 || exit $unavailable
  python=$(/bin/sh -c "$1")
  is_changed=false
  # No unit requires this one, so the cluster also starts if it fails. Its stop leaves the rules in place.
  put /etc/systemd/system/$unit "[Unit]
Description=Keep the ports of the cluster closed to all but its nodes
After=nftables.service
Before=corosync.service pacemaker.service pcsd.service prometheus-hacluster-exporter.service
StartLimitIntervalSec=0
[Service]
Type=notify
ExecStart=$python -I $folder/keepRules.py $folder/rules.nft /etc/corosync/corosync.conf /etc/drbd.d
TimeoutStartSec=$((30 * ${timeout_percent:-100} / 100))
Restart=always
RestartSec=2
[Install]
WantedBy=multi-user.target"
  if $is_changed || ! systemctl is-enabled --quiet $unit; then systemctl enable $unit; fi
  put $folder/keepRules.py "$program"
  put $folder/rules.nft "$rules"
  # A run that was killed after it wrote the files has not made this one.
  if $is_changed || ! cmp -s $folder/rules.nft $folder/started.nft || ! systemctl is-active --quiet $unit; then
    if ! systemctl restart $unit; then
      journalctl --no-pager --output cat --lines 12 --unit $unit >&2
      exit 1
    fi
    cp $folder/rules.nft $folder/started.nft
    sync --file-system $folder /etc/systemd/system
  fi
  ;;
remove)
  if [ -f /etc/systemd/system/$unit ]; then systemctl disable --now $unit; fi
  if nft list table inet pulumi_pacemaker_ports >/dev/null 2>&1; then nft delete table inet pulumi_pacemaker_ports; fi
  rm -rf /etc/systemd/system/$unit $folder
  if [ -f $exclusions ]; then
    rm $exclusions
    rmdir /etc/needrestart/conf.d /etc/needrestart 2>/dev/null || true
  fi
  rmdir /var/lib/pulumi-pacemaker 2>/dev/null || true
  ;;
*)
  exit 64
  ;;
esac
