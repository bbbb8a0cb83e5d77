#!/bin/sh
# replica.sh ACTION NAME MINOR DISK [ARGUMENT...]: looks at or changes one node's replica of the DRBD resource NAME.
set -eu
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL=C
action=$1 name=$2 minor=$3 disk=$4
shift 4
config=/etc/drbd.d/pulumi-pacemaker-$name.res
handler=/etc/drbd.d/pulumi-pacemaker-$name.sh
# In this file, DRBD's tools note the size at whose end the metadata is.
last_size=/var/lib/drbd/drbd-minor-$minor.lkbd

fail() {
  echo "$1" >&2
  exit 1
}

state() {
  grep -s -A1 "^ *$minor: cs:" /proc/drbd | grep -v Unconfigured | tr -d '\n'
}

is_up() {
  grep -qs "^ *$minor: cs:.* ds:" /proc/drbd
}

# The nodes share corosync's key, so they derive the same secret, and no state has to keep it.
secret() {
  {
    echo "drbd $name"
    if [ -f /etc/corosync/authkey ]; then cat /etc/corosync/authkey; fi
  } | sha256sum | cut -c1-48
}

# superblock BYTES: prints the start of DRBD's superblock, which is the last whole block of 4 KiB of a disk of that size.
superblock() {
  block=$(dd if="$disk" bs=4096 skip=$(($1 / 4096 - 1)) count=1 iflag=direct status=none | od -An -v -tx1 | tr -d ' \n')
  [ ${#block} -eq 8192 ] && printf '%.128s' "$block"
}

has_magic_number() {
  case $1 in *8374026[bc]) ;; *) return 1 ;; esac
}

# contents [FORMER_BYTES]: prints what the disk contains. It fails if the disk cannot be read, which is not blank.
contents() {
  bytes=$(blockdev --getsize64 "$disk") || return
  signatures=$(wipefs --no-act --noheadings --output TYPE "$disk") || return
  start=$(dd if="$disk" bs=1M count=1 iflag=direct status=none | cksum)
  [ "${start#* }" = 1048576 ] || return
  end=$(superblock "$bytes") || return
  echo "bytes $bytes"
  if [ "$start" != "$(head -c 1048576 /dev/zero | cksum)" ]; then
    echo "data yes"
    for former in $(sed -n '1s/[^0-9].*//p' "$last_size" 2>/dev/null) "$@"; do
      if has_magic_number "$end" || [ "$former" -ge "$bytes" ]; then continue; fi
      end=$(superblock "$former") || return
      if has_magic_number "$end"; then echo "former-bytes $former"; fi
    done
  fi
  if has_magic_number "$end"; then echo "superblock $end"; fi
  for signature in $signatures; do echo "signature $signature"; done
  for holder in "/sys/class/block/$(basename "$(readlink -f "$disk")")"/holders/*; do
    if [ -e "$holder" ]; then echo "holder ${holder##*/}"; fi
  done
}

metadata() {
  drbdmeta "$minor" v08 "$disk" internal "$@" </dev/null
}

# Writes a file from a line of base64 on stdin.
install_file() {
  read -r text
  (
    umask 077
    printf '%s' "$text" | base64 -d | sed "s/@SECRET@/$(secret)/" >"$1.new"
  )
  sync "$1.new"
}

case $action in
# inspect [FORMER_BYTES]: prints facts, which pacemaker/model/drbd/facts.ts parses.
inspect)
  echo "host-name $(uname -n)"
  corosync-cfgtool -s 2>/dev/null | sed -n 's/^[[:space:]]*\(addr\|id\)[[:space:]]*= */address /p'
  echo "module $(cat /sys/module/drbd/version 2>/dev/null || modinfo -F version drbd 2>/dev/null || true)"
  echo "state $(state)"
  if [ -f "$config" ]; then echo "config $(sed "s/$(secret)/@SECRET@/" "$config" | base64 -w0)"; fi
  if [ -f "$handler" ]; then echo "handler $(base64 -w0 "$handler")"; fi
  if command -v drbdadm >/dev/null && [ -x /usr/lib/ocf/resource.d/linbit/drbd ]; then
    echo "tools yes"
    for other in $(drbdadm sh-resources 2>/dev/null); do
      if [ "$other" = "$name" ] && [ -f "$config" ]; then continue; fi
      if [ "$other" = "$name" ] || drbdadm sh-minor "$other" 2>/dev/null | grep -qx "$minor"; then echo "rival $other"; fi
    done
  fi
  if [ -b "$disk" ]; then
    if found=$(contents "$@"); then echo "$found"; else echo "unreadable yes"; fi
  fi
  ;;
# Writes the configuration and the fence handler from stdin, unless drbdadm rejects them.
configure)
  install_file "$config"
  install_file "$handler"
  # A new resource is tested together with the others. A changed one would conflict with its present file.
  option=--config-to-test
  if [ -f "$config" ]; then option=--config-file; fi
  if ! drbdadm $option "$config.new" sh-nop; then
    rm -f "$config.new" "$handler.new"
    exit 1
  fi
  mv "$handler.new" "$handler"
  mv "$config.new" "$config"
  sync /etc/drbd.d
  ;;
# claim CONTENTS MARK: writes new metadata, if the disk still has the contents that the plan was made for.
claim)
  former=$(echo "$1" | sed -n 's/^former-bytes //p')
  now=$(contents ${former:+"$former"}) || fail "$disk cannot be read."
  [ "$now" = "$1" ] || fail "$disk has changed since it was inspected, and was left as it is."
  trap '' HUP PIPE
  # An interrupted set-up has left the disk attached.
  if echo "$now" | grep -qx "holder drbd$minor"; then drbdsetup down "$name"; fi
  mkdir -p "${last_size%/*}"
  rm -f "$last_size"
  # Only our own metadata is overwritten by force. On any other disk, DRBD's check for data has the last word.
  if echo "$now" | grep -q '^superblock '; then metadata --force create-md; else metadata create-md; fi
  metadata write-dev-uuid "$2"
  ;;
mark)
  metadata write-dev-uuid "$1"
  ;;
# grow FORMER_BYTES: moves the metadata to the end of a disk that has grown.
grow)
  mkdir -p "${last_size%/*}"
  trap '' HUP PIPE
  # A resize on the other node moves the metadata here too.
  if has_magic_number "$(superblock "$(blockdev --getsize64 "$disk")")"; then exit 0; fi
  if is_up && ! state | grep -q ds:Diskless; then
    drbdadm resize "$name"
  else
    printf '%s\t%s\n' "$1" "$disk" >"$last_size"
    metadata apply-al
    # drbdmeta shifts the bitmap of changed blocks when that grows, so the next copy has to be a full one.
    metadata --force set-gi ::::::::1
  fi
  ;;
# Applies the configuration to a resource that is up.
adjust)
  if is_up; then drbdadm adjust "$name"; fi
  ;;
# connect SECONDS: brings the resource up, and prints its state once it is connected or the time has passed.
# wait SECONDS: the same for a resource that is up.
connect | wait)
  if [ "$action" = connect ]; then
    modprobe drbd
    drbdadm adjust "$name"
  fi
  drbdsetup wait-connect "$minor" --wfc-timeout="$1" --degr-wfc-timeout="$1" --outdated-wfc-timeout="$1" >&2 || true
  state
  ;;
# Both disks are new, so nothing needs to be copied: DRBD writes the file system to both.
format)
  drbdadm new-current-uuid --clear-bitmap "$name/0"
  drbdadm primary "$name"
  # DRBD would turn a discard into writing zeros to the whole disk.
  mkfs.ext4 -q -F -E nodiscard "/dev/drbd$minor"
  # udev opens the device after a write, and an open device cannot be demoted.
  udevadm settle || true
  drbdadm secondary "$name"
  ;;
down)
  if is_up; then drbdsetup down "$name"; fi
  ;;
remove)
  if [ -f "$config" ] && is_up; then
    fail "DRBD still runs $name. Remove the cluster resource that runs it, or run \"drbdadm down $name\"."
  fi
  rm -f "$config" "$handler"
  ;;
*)
  exit 64
  ;;
esac
