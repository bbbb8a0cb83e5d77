#!/bin/sh
# Sets up sbd without a shared disk. The first argument names the action. No action opens the watchdog, which would arm
# it, or starts or stops sbd, which systemd does together with corosync.
set -eu
PATH=$PATH:/usr/sbin:/sbin
export SYSTEMCTL_SKIP_SYSV=1
drop_in=/etc/systemd/system/sbd.service.d/pulumi-softdog.conf
state=/var/lib/pulumi-pacemaker/cluster
rejoin=pulumi-pacemaker-rejoin.service
preset=/run/systemd/system-preset/00-pulumi-pacemaker.preset
settings=${sbd_settings:?}

action=$1
shift
case $action in
# inspect DEVICE: prints facts about the watchdog. pacemaker/model/watchdog.ts parses them.
inspect)
  if systemd-detect-virt --quiet --container; then echo "container yes"; fi
  echo "kernel $(uname -r)"
  if modinfo softdog >/dev/null 2>&1; then echo "has-softdog yes"; fi
  [ -c "$1" ] || exit 0
  name=$(basename "$(readlink -f "$1")")
  # /dev/watchdog is another way to the first device.
  if [ "$name" = watchdog ]; then name=watchdog0; fi
  folder=/sys/class/watchdog/$name
  [ -d "$folder" ] || exit 0
  echo "exists yes"
  # A software watchdog has no hardware behind it.
  [ -e "$folder/device" ] || echo "virtual yes"
  for attribute in identity state nowayout max_timeout; do
    if [ -f "$folder/$attribute" ]; then echo "$attribute $(cat "$folder/$attribute")"; fi
  done
  ;;
# hold: keeps Debian's package from enabling sbd, which would then start with corosync and with the package's settings.
hold)
  mkdir -p "${preset%/*}"
  printf 'disable sbd.service\ndisable sbd_remote.service\n' >$preset
  ;;
# enable DEVICE SECONDS true|false: the last argument says whether to load softdog if the device is missing.
enable)
  if systemd-detect-virt --quiet --container; then
    echo "This is a container, in which sbd would reset the host." >&2
    exit 1
  fi
  {
    grep -sEv '^[[:space:]]*SBD_(WATCHDOG_DEV|WATCHDOG_TIMEOUT|PACEMAKER)=' "$settings" || true
    printf 'SBD_WATCHDOG_DEV=%s\nSBD_WATCHDOG_TIMEOUT=%s\nSBD_PACEMAKER=yes\n' "$1" "$2"
  } >"$settings.pulumi-new"
  sync "$settings.pulumi-new"
  mv "$settings.pulumi-new" "$settings"
  rm -f $drop_in $preset
  if [ "$3" = true ]; then
    # modules-load.d would not do, because Ubuntu's blacklist for watchdog modules applies to it.
    mkdir -p "${drop_in%/*}"
    printf '[Service]\nExecStartPre=/bin/sh -c "test -c %s || modprobe softdog"\n' "$1" >$drop_in
  fi
  systemctl enable sbd
  sync
  ;;
# rejoin SECONDS FIND_PYTHON: installs rejoin.py from stdin. Its unit starts before corosync and sbd, and stops after them.
rejoin)
  mkdir -p $state
  cat >$state/rejoin.py.new
  mv $state/rejoin.py.new $state/rejoin.py
  python=$(/bin/sh -c "$2")
  unit="[Unit]
Description=Wait until the other nodes have fenced this one, if it has crashed
Wants=network-online.target
After=network-online.target
Before=corosync.service sbd.service
PartOf=corosync.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-$python -I $state/rejoin.py $state/started /etc/corosync/corosync.conf /var/lib/pacemaker/cib/cib.xml $1
ExecStop=/bin/rm -f $state/started
[Install]
WantedBy=sbd.service"
  if ! echo "$unit" | cmp -s - /etc/systemd/system/$rejoin || ! systemctl is-enabled --quiet $rejoin; then
    echo "$unit" >/etc/systemd/system/$rejoin
    systemctl enable $rejoin
  fi
  if systemctl is-active --quiet corosync && ! systemctl is-active --quiet $rejoin; then
    rm -f $state/started
    systemctl start $rejoin
  fi
  sync --file-system $state /etc/systemd/system
  ;;
disable)
  if [ -f /etc/systemd/system/$rejoin ]; then systemctl disable --now $rejoin; fi
  rm -f /etc/systemd/system/$rejoin $state/rejoin.py $state/started
  rm -f $drop_in $preset
  systemctl disable sbd
  sync
  ;;
*)
  exit 64
  ;;
esac
