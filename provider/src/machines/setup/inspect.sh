#!/bin/sh
# Prints facts about a machine, one "name value" on each line. pacemaker/model/machine.ts parses them. It changes nothing, and
# needs none of the cluster packages. The arguments are packages to look for.
set -eu
PATH=$PATH:/usr/sbin:/sbin
conf=/etc/corosync/corosync.conf
state=/var/lib/pulumi-pacemaker/cluster

echo "clock $(date +%s.%N)"
echo "host-name $(uname -n)"
interfaces=$(ip -o address show)
printf '%s\n' "$interfaces" | sed -n 's|.* inet6\{0,1\} \([^/ ]*\).*|address \1|p'
if command -v cloud-init >/dev/null; then echo "cloud-init yes"; fi

is_default_conf=false
candidates=
if command -v apt-get >/dev/null; then
  echo "package-manager apt"
  # shellcheck disable=SC2016 # dpkg-query expands these fields.
  installed=$(dpkg-query --show --showformat '${db:Status-Status} ${Package} ${Version}\n' -- "$@" 2>/dev/null |
    sed -n 's/^installed //p')
  # shellcheck disable=SC2016
  provided=$(dpkg-query --show --showformat '${db:Status-Status} ${Provides}\n' | sed -n 's/^installed //p' | tr -s ', ' '\n')
  for name in "$@"; do
    if printf '%s\n' "$provided" | grep -qxF "$name"; then echo "provided $name"; fi
  done
  # Each line has a name and a version. A virtual package has the candidate "(none)".
  candidates=$(LC_ALL=C apt-cache policy pacemaker corosync pcs "$@" 2>/dev/null |
    sed -n '/^[^ ]/h; /^ *Candidate: [^(]/{H;g;s/:.*Candidate://p;}' | sort -u)
  # shellcheck disable=SC2016
  if [ -f $conf ] && dpkg-query --show --showformat '${Conffiles}\n' corosync 2>/dev/null |
    grep -qF "$conf $(md5sum <$conf | cut -d' ' -f1)"; then
    is_default_conf=true
  fi
elif command -v dnf >/dev/null; then
  echo "package-manager dnf"
  installed=$(rpm --query --queryformat 'installed %{NAME} %{VERSION}\n' -- "$@" | sed -n 's/^installed //p')
  for name in "$@"; do
    if rpm --query --quiet --whatprovides -- "$name"; then echo "provided $name"; fi
  done
else
  installed=
fi
printf '%s\n' "$installed" | sed -n 's/^\([^ ]*\) .*/installed \1/p'
printf '%s\n' "$candidates" | sed -n 's/^\([^ ]*\) .*/offered \1/p'
for program in pacemaker corosync pcs; do
  version=$(printf '%s\n' "$installed" | sed -n "s/^$program //p")
  if [ -z "$version" ]; then version=$(printf '%s\n' "$candidates" | sed -n "s/^$program //p"); fi
  echo "version-$program $version"
done

key=
if [ -f $conf ] && ! $is_default_conf; then
  echo "conf $(base64 -w0 <$conf)"
  key=$(sed -n 's/^[[:space:]]*keyfile:[[:space:]]*//p' $conf)
fi
key=${key:-/etc/corosync/authkey}
if [ -f "$key" ]; then
  digest=$(sha256sum <"$key" | cut -d' ' -f1)
  echo "key-digest $digest"
  # The owner counts only for the key that it was recorded with, and not for a cluster that was set up later by hand.
  if [ -f $state/owner ]; then sed -n "s/^$digest /owner /p" $state/owner; fi
fi
if [ -f $state/pending ]; then echo "pending $(cat $state/pending)"; fi
if [ -f $state/unnamed ]; then sed 's/^/unnamed /' $state/unnamed; fi

rules=/var/lib/pulumi-pacemaker/ports/started.nft
if [ -f $rules ]; then
  echo "port-rules $(base64 -w0 <$rules)"
  if systemctl is-enabled --quiet pulumi-pacemaker-ports && systemctl is-active --quiet pulumi-pacemaker-ports &&
    nft list table inet pulumi_pacemaker_ports >/dev/null 2>&1; then
    echo "keeps-port-rules yes"
  fi
fi
if [ -s /etc/needrestart/conf.d/pulumi-pacemaker.conf ]; then echo "restart-exclusions yes"; fi

for unit in corosync pacemaker corosync-qdevice sbd pacemaker_remote pulumi-pacemaker-rejoin; do
  if systemctl is-active --quiet $unit; then echo "active $unit"; fi
  for link in /etc/systemd/system/*.wants/"$unit.service" /etc/systemd/system/*.requires/"$unit.service"; do
    if [ -L "$link" ]; then echo "enabled $unit"; fi
  done
done
sed -n 's/^[[:space:]]*SBD_/sbd SBD_/p' "${sbd_settings:?}" 2>/dev/null || true
if [ -f /etc/systemd/system/sbd.service.d/pulumi-softdog.conf ]; then echo "softdog yes"; fi
if [ -d /sys/module/softdog ]; then echo "softdog-loaded yes"; fi
if systemctl is-active --quiet corosync-qdevice && corosync-quorumtool -s | grep -q ' A,V,.*(local)'; then
  echo "device-vote yes"
fi

cib=
seconds=$((10 * ${timeout_percent:-100} / 100))
if ! systemctl is-active --quiet pacemaker || ! cib=$(timeout "$seconds" cibadmin --query --scope configuration 2>/dev/null); then
  if [ -f /var/lib/pacemaker/cib/cib.xml ]; then cib=$(cat /var/lib/pacemaker/cib/cib.xml); fi
fi
if printf '%s\n' "$cib" | grep -qE 'name="maintenance-mode" value="(true|on|yes|y|1)"'; then echo "maintenance yes"; fi
printf '%s\n' "$cib" | grep -oE '<nvpair [^>]*name="(stonith|fencing)-watchdog-timeout"[^>]*' |
  sed -n 's/.* value="\([^"]*\)".*/watchdog-property \1/p'
printf '%s\n' "$cib" | grep -oE '<(primitive|bundle) [^>]*' | sed 's/.* id="\([^"]*\)".*/resource \1/'
