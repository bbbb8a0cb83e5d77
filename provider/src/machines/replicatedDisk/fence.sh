#!/bin/sh
# fence.sh ACTION NODE PEER: DRBD's handler that keeps Pacemaker from promoting a replica that is out of date.
#   fence        DRBD has lost its peer, and holds back all writes until this has banned every other node from the promotion.
#   unfence      removes that ban if both replicas are up to date.
#   disk-failed  DRBD has detached this node's disk.
# See docs/decisions/0019-a-fence-handler-for-drbd.md.
set -u
export PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin" LC_ALL=C
action=$1 node=$2 peer=$3
id=drbd-fence-by-handler-$DRBD_RESOURCE

# The exit codes of a fence handler.
failed=1 peer_is_outdated=4 not_up_to_date=5

has_state() {
  grep -q "^ *$DRBD_MINOR: .*$1" /proc/drbd
}

is_in_step() {
  has_state 'cs:Connected .*ds:UpToDate/UpToDate'
}

# Succeeds if the peer cannot be promoted without seeing this node's CIB: it answers, or is known to be off.
peer_is_accounted_for() {
  status=$(crm_mon --output-as=xml --exclude=all --include=summary,nodes) || return
  case $status in *'with_quorum="true"'*) ;; *) return 1 ;; esac
  case $(printf '%s\n' "$status" | grep -F "<node name=\"$peer\" ") in
  *' unclean="true"'* | *' pending="true"'*) return 1 ;;
  *' online="true"'*) timeout 20 crmadmin --status "$peer" >/dev/null ;;
  esac
}

# has_ban [CONDITION]
has_ban() {
  cibadmin --query --xpath "//rsc_location[@id='$id']${1:-}" >/dev/null 2>&1
}

place_ban() {
  clone=$(cibadmin --query --no-children --xpath \
    "//resources/*[primitive/instance_attributes/nvpair[@name='drbd_resource' and @value='$DRBD_RESOURCE']]" |
    sed -n 's/.* id="\([^"]*\)".*/\1/p')
  [ -n "$clone" ] || return
  # Older schemas of the CIB have only the second name of the role.
  for role in Promoted Master; do
    has_ban || cibadmin --create --scope constraints --xml-text "<rsc_location id=\"$id\" rsc=\"$clone\">
      <rule id=\"$id-rule\" role=\"$role\" score=\"-INFINITY\">
      <expression id=\"$id-expression\" attribute=\"#uname\" operation=\"ne\" value=\"$node\"/></rule></rsc_location>"
  done
  has_ban "[rule/expression/@value='$node']"
}

lift_ban() {
  if has_ban && is_in_step; then
    cibadmin --delete --xml-text "<rsc_location id=\"$id\"/>" && logger -t "$id" "Both replicas are up to date again."
  fi
}

# Fails if the ban is no longer needed, or is for a promotion, which does not wait.
wait_and_ban() {
  # The peer is checked again after the ban, because the network may have split in between.
  until peer_is_accounted_for && place_ban && peer_is_accounted_for; do
    if ! has_state 'ro:Primary/Unknown'; then
      lift_ban
      return 1
    fi
    sleep 2
  done
  logger -t "$id" "Only $node can be promoted until the replica on $peer is up to date again."
  lift_ban
  return 0
}

is_frozen() {
  has_state 'ro:Primary/Unknown ds:UpToDate/DUnknown . s'
}

in_background() {
  setsid /bin/sh "$0" "$1" "$node" "$peer" </dev/null >/dev/null 2>&1 9>&- &
}

# lock SECONDS
lock() {
  take_lock "$id" "$1" "/run/$id.lock"
}

await_lock() {
  lock 60 && return
  logger -p daemon.err -t "$id" "Another fence handler has not ended within 60 s. Writes that are held back stay so until it ends."
  return 1
}

case $action in
fence)
  # Without the lock, another handler could lift the ban. After this exit code, DRBD neither writes nor promotes.
  if ! await_lock; then
    in_background resume
    exit $failed
  fi
  has_state 'ds:UpToDate/' || exit $not_up_to_date
  in_background resume
  wait_and_ban || exit $failed
  exit $peer_is_outdated
  ;;
# drbdadm gives a handler up after 600 s, and DRBD would then hold back the writes for ever. This takes its place.
resume)
  # Nothing else would let the writes go on, so another wait follows for as long as they are held back.
  until await_lock; do
    is_frozen || exit 0
    sleep 2
  done
  # DRBD needs a moment to act on the exit code of a handler that has ended in time.
  if is_frozen; then sleep 2; fi
  if is_frozen && wait_and_ban && is_frozen; then drbdadm resume-io "$DRBD_RESOURCE"; fi
  ;;
unfence)
  # A fence handler that holds the lock lifts its own ban if the peer has returned.
  if lock 0; then lift_ban; fi
  ;;
disk-failed)
  in_background leave
  ;;
# The peer records that it has the only current replica when it loses the connection, and not when this disk fails.
# Without that record it would wait for this replica after its next boot. An active node first has to hand over.
leave)
  while has_state 'cs:Connected .*ds:\(Failed\|Diskless\)/'; do
    if has_state 'ro:Secondary/Primary ds:Diskless/UpToDate'; then drbdadm disconnect --force "$DRBD_RESOURCE"; fi
    sleep 2
  done
  ;;
esac
exit 0
