#!/bin/sh
# Opens and closes ports in firewalld and ufw. The first argument names the action. A rule is "PORT PLACE ZONE", such as
# "5405/udp runtime public". PLACE is "runtime" or "permanent" for firewalld, or "ufw", which has "-" as its zone.
set -euf
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL=C
# Each line is a rule that was added here, and the name of a cluster that uses it. The file is outside the folder
# "cluster", which the action "destroy" of node.sh removes.
record=/var/lib/pulumi-pacemaker/firewall
# The name of the node's Cluster if that has openFirewall, or an empty line if it no longer has.
opener=/var/lib/pulumi-pacemaker/cluster/open-firewall
comment=pulumi-pacemaker
# An exit code of firewall-cmd.
invalid_zone=112

# The host of a quorum device may be changed by several stacks at once.
lock() {
  seconds=$((120 * ${timeout_percent:-100} / 100))
  take_lock firewall "$seconds" /run/pulumi-pacemaker-firewall.lock && return
  echo "Another run has been changing the firewall for $seconds s." >&2
  return 124
}

read_record() {
  if [ -f $record ]; then cat $record; fi
}

# write_record LINES
write_record() {
  if [ -z "$1" ]; then
    rm -f $record
    rmdir "${record%/*}" 2>/dev/null || true
    return
  fi
  mkdir -p "${record%/*}"
  printf '%s\n' "$1" | sed '/^$/d' | sort -u >$record.new
  sync $record.new
  mv $record.new $record
}

# add_to_record PORT PLACE ZONE CLUSTER
add_to_record() {
  lines=$(read_record)
  write_record "$(printf '%s\n' "$lines" "$*")"
}

runs_firewalld() {
  command -v firewall-cmd >/dev/null && systemctl is-active --quiet firewalld
}

# print_each PREFIX WORD...
print_each() {
  prefix=$1
  shift
  for word in "$@"; do echo "$prefix $word"; done
}

# shellcheck disable=SC2086 # The lists are split into words on purpose.
inspect_firewalld() {
  default=$(firewall-cmd --get-default-zone)
  echo "default-zone $default"
  active=$(firewall-cmd --get-active-zones)
  bindings=$(printf '%s\n' "$active" |
    awk '/^[^ ]/ { zone = $1 } /^ +(interfaces|sources):/ { for (i = 2; i <= NF; i++) print substr($1, 1, length($1) - 2), zone, $i }')
  printf '%s\n' "$bindings" | while read -r kind zone values; do
    case $values in ipset:*) values=$(firewall-cmd --ipset="${values#ipset:}" --get-entries) ;; esac
    print_each "$kind $zone" $values
  done
  for zone in $(printf '%s\n' "default $default" "$bindings" | cut -d' ' -f2 | sort -u); do
    ports=$(firewall-cmd --zone="$zone" --list-ports)
    print_each "listed runtime $zone" $ports
    ports=$(firewall-cmd --permanent --zone="$zone" --list-ports)
    print_each "listed permanent $zone" $ports
  done
}

# Only the rules for one port from anywhere matter, because "ufw allow" would overwrite those.
inspect_ufw() {
  status=$(ufw status)
  case $status in "Status: active"*) echo "active ufw" ;; *) return ;; esac
  added=$(ufw show added)
  printf '%s\n' "$added" | sed -nE 's#^ufw [a-z]+( log| log-all)? ([0-9]+/(tcp|udp))( comment .*)?$#listed ufw - \2#p'
}

# print_routes ADDRESS...: an address may be a host name.
print_routes() {
  for given in "$@"; do
    for address in $(getent ahosts "$given" | cut -d' ' -f1 | uniq); do
      echo "route $given $address $(ip -o route get "$address" 2>/dev/null || true)"
    done
  done
}

# remove_rule PORT PLACE ZONE: a rule that is gone already, or whose firewall is, is not an error.
remove_rule() {
  if [ "$2" = ufw ]; then
    # With the comment, ufw keeps a rule that an operator has entered again since.
    if command -v ufw >/dev/null; then ufw delete allow "$1" comment $comment; fi
  elif runs_firewalld; then
    change_firewalld "$2" --zone="$3" --remove-port="$1" || [ $? = $invalid_zone ]
  elif [ "$2" = permanent ] && command -v firewall-offline-cmd >/dev/null; then
    firewall-offline-cmd --zone="$3" --remove-port="$1" || [ $? = $invalid_zone ]
  fi
}

# change_firewalld PLACE OPTION...: the two places are changed separately, because a reload drops all runtime rules.
change_firewalld() {
  place=$1
  shift
  if [ "$place" = permanent ]; then set -- --permanent "$@"; fi
  firewall-cmd "$@"
}

action=$1
shift
case $action in
recorded)
  read_record
  ;;
set-opener)
  mkdir -p "${opener%/*}"
  echo "$1" >$opener
  ;;
# A Cluster of the first release has left only its rules, among which are those for corosync.
opener)
  if [ -f $opener ]; then cat $opener; else read_record | awk '$1 ~ /udp$/ { print $4 }'; fi
  ;;
# inspect ADDRESS...: prints the active firewalls, and the routes to the addresses. machines/model/firewall.ts parses that.
inspect)
  if runs_firewalld; then
    echo "active firewalld"
    inspect_firewalld
  fi
  if command -v ufw >/dev/null; then inspect_ufw; fi
  print_routes "$@"
  read_record | sed 's/^/recorded /'
  ;;
routes)
  print_routes "$@"
  ;;
# bound-udp: prints the UDP ports that a process has bound.
bound-udp)
  sockets=$(ss --no-header --udp --all --numeric)
  printf '%s\n' "$sockets" | awk 'NF { sub(/.*:/, "", $4); print $4 "/udp" }'
  ;;
# qnetd-clusters: prints the names of the clusters that are connected to corosync-qnetd.
qnetd-clusters)
  if systemctl is-active --quiet corosync-qnetd; then
    clients=$(corosync-qnetd-tool -l)
    printf '%s\n' "$clients" | sed -n 's/^Cluster "\(.*\)":$/\1/p'
  fi
  ;;
# record PORT PLACE ZONE CLUSTER: records that another cluster uses a rule that was added here.
record)
  lock
  add_to_record "$@"
  ;;
# open PORT PLACE ZONE CLUSTER: the record comes first, so that a killed run leaves no rule without one.
open)
  lock
  add_to_record "$@"
  if [ "$2" = ufw ]; then
    ufw allow "$1" comment $comment >&2
  else
    change_firewalld "$2" --zone="$3" --add-port="$1" >&2
  fi
  ;;
# close PORT PLACE ZONE CLUSTER: removes the rule, unless other clusters use it. It prints their names.
close)
  lock
  lines=$(read_record)
  printf '%s\n' "$lines" | grep -qxF -- "$*" || exit 0
  rest=$(printf '%s\n' "$lines" | grep -vxF -- "$*" || true)
  others=$(printf '%s\n' "$rest" | awk -v rule="$1 $2 $3 " 'index($0, rule) == 1 { print substr($0, length(rule) + 1) }')
  if [ -z "$others" ]; then remove_rule "$1" "$2" "$3" >&2; fi
  write_record "$rest"
  printf '%s\n' "$others"
  ;;
*)
  exit 64
  ;;
esac
