#!/bin/sh
# The steps of a drain. drain.ts joins this file with the other ones of its folder, and parses what the steps print.
# The arguments of a step are the units that Postfix needs. $STORAGE names the storage that this node may lack.

locate() {
  CONFIG=$(configOf "$INSTANCE")
  queue=$(postconf -c "$CONFIG" -omynetworks= -hx queue_directory)
  logFile=$(declared -hx maillog_file || :)
  cd "$queue" || exit
}

# Postfix sets the owner's execute bit when it has received all of a message. It ignores a file with another name.
listMessages() {
  find incoming maildrop active deferred hold -type f -perm -100 ! -name '*[!0-9A-Za-z_]*' -printf 'id %f\n' 2>/dev/null || :
}

# The queue's owner can replace any name in it, so a command that opens files there gets only that user's rights. The
# folders have root's group, so the command gets that of nobody.
asQueueOwner() {
  owner=$(stat -Lc %u deferred 2>/dev/null || id -u)
  [ "$owner" = "$(id -u)" ] || set -- setpriv --reuid="$owner" --regid=65534 --clear-groups "$@"
  timeout "$START_SECONDS" "$@"
}

# Prints the log of the drain's Postfix, without time stamps. drain.ts defines printFrom.
readLog() {
  if [ -f "$logFile" ]; then printFrom "$logFile" "$OFFSET" | sed 's/^[^]]*]: //'
  else journalctl --quiet --unit="$MASTER" --since="@$SINCE" --output=cat 2>/dev/null; fi
}

prepare() {
  locate
  # If this fails, the queue would seem to be empty below.
  asQueueOwner true
  findUnits "$@"
  copyConfiguration
  buildMissingAliases
  STORAGE=$STORAGE$(missingMounts)
  [ -n "$STORAGE" ] || return 0
  forbidLocalDelivery
  # No service is copied either, because it might write to that storage.
  findUnits
}

# Prints a line for each sign that mail could fail here although the active node would deliver it.
findHandicaps() {
  for one in $STORAGE; do printf 'storage %s\n' "$one"; done
  for one in $ROUTES; do echo "route $one"; done
  missingSourceAddresses | sed 's/^/address /'
  # A relay that has refused mail, and not because of its recipient, would also refuse the notice to the sender.
  relay=$(declared -hx relayhost)
  if [ -n "$relay" ] && hasRefusedMessage; then printf 'relay %s\n' "$relay"; fi
}

# Whether a queued message was refused, and not because of its recipient. A requeue leaves the old id's record behind.
hasRefusedMessage() {
  {
    listMessages
    asQueueOwner grep -rHs '^diag_text=5' defer | grep -vE '^[^:]*:diag_text=5...5\.(1\.[0-6]|2\.)' |
      sed -E 's,^[^:]*/([^:/]*):.*,refused \1,'
  } | awk '$1 == "id" { queued[$2] = 1 } $1 == "refused" && queued[$2] { found = 1 } END { exit !found }'
}

# Even the longest lifetime would not keep a message of 100 days. Its first record of the type T has its time of arrival.
refuseAncientMail() {
  oldest=$(asQueueOwner find incoming active deferred -type f -perm -100 -exec grep -D skip -aoHm1 'T.[0-9]\{10\} [0-9]' {} + 2>/dev/null |
    awk -F: '!seen[$1]++ { print substr($0, length($0) - 11, 10) }' | sort -n | head -n 1)
  [ -z "$oldest" ] || [ $(($(date +%s) - oldest + LIMIT_SECONDS)) -lt $((99 * 86400)) ] || refuse ancient "$queue"
}

startByHand() {
  beginDrain
  prepare "$@"
  # A requeued message loses the record of its refusals, so the handicaps come first.
  handicaps=$(findHandicaps)
  renewIdleMail "$CONFIG" >&2 || :
  if printf '%s\n' "$handicaps" | grep .; then
    refuseAncientMail
    forbidReturns
  fi
  listMessages
  echo since "$(date +%s.%6N)"
  echo offset "$(stat -Lc %s "$logFile" 2>/dev/null || echo 0)"
  startParts "$queue"
  [ "$RELEASES_HOLD" = false ] || postsuper -c "$FOLDER" -H ALL
  postqueue -c "$FOLDER" -f || fail "$MASTER"
  trap - EXIT
  echo started
}

# The queue is not flushed, so Postfix tries only the messages that are due.
startAutomatically() {
  beginDrain --property="BindsTo=$SUPERVISOR" --property="After=$SUPERVISOR"
  prepare "$@"
  # The pause between two drains does not count, however short the lifetime is.
  renewIdleMail "$CONFIG" "$LIMIT_SECONDS" >&2 || :
  refuseAncientMail
  forbidReturns
  startParts "$queue"
  trap - EXIT
  echo started
}

reportProgress() {
  systemctl is-active --quiet "$MASTER" || echo ended
  locate
  readLog | awk '
    $2 ~ /^uid=/ { picked[$1] = 1 }
    picked[$1] && ($2 == "milter-reject:" && /: 4\./ || / relay=none, .* status=SOFTBOUNCE /) { n++; picked[$1] = 0 }
    /\(queue active\)$/ { picked[$1] = 0 }
    END { print "postponed", n + 0 }'
}

endDrain() {
  systemctl is-active --quiet "$MASTER" || echo ended
  stopDrain
  locate
  listMessages
  findUnits "$@"
  reportTakeover
  journalctl --sync >/dev/null 2>&1 || :
  readLog | sed -nE '
    s/^[0-9A-Za-z]+: .* status=(deferred|SOFTBOUNCE) \((delivery temporarily suspended: )?(.*)\)$/reason \3/p
    s/^warning: (connect to Milter service .*)/milter \1/p
    s/^[0-9A-Za-z]+: (milter-reject: [^;]*: 4\.[^;]*);.*/reason \1/p
    s/^([0-9A-Za-z]+): .* status=(bounced|(force-)?expired)[ ,].*/bounced \1/p
    s/^[0-9A-Za-z]+: (sender|postmaster) [a-z -]*notification: ([0-9A-Za-z]+)$/notice \2/p' |
    awk '!seen[$0]++ && ($1 != "reason" || ++reasons <= 5)'
  echo end
}
