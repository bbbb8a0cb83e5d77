#!/bin/sh
# The systemd units of a drain. drain.ts sets the variables in capitals.
#
# A drain never starts a unit of the cluster: a probe would find it active on two nodes, and Pacemaker would stop it on
# both. Postfix and the services that it needs run in temporary units with other names instead, called parts. The unit
# $DRAIN only waits for the time limit. However it ends, it stops the parts and removes all files of the drain.
#
# The cluster's units get a drop-in that stops the drain as the first step of their start. Conflicts= cannot do that: it
# would also let the drain stop them, and Pacemaker may count a start as failed while the unit waits as inactive.

units=/run/systemd/system
# A part starts only while this file exists, so none can start after the drain has begun to stop.
permit=$FOLDER/.may-start
# No instance name has a colon, so the patterns match the parts of one drain only. Without the job mode, the start of a
# later part would cancel the stop, and systemctl would return while a part still runs.
removal="rm -f $permit; systemctl stop --job-mode=replace-irreversibly '$DRAIN:*'
rm -rf $FOLDER $units/$DRAIN:* $units/*.d/zz-$DRAIN.conf; systemctl daemon-reload"

propertyOf() { systemctl show --property="$2" --value -- "$1"; }
isStopped() { case "$(systemctl is-active -- "$1" || :)" in inactive | failed | unknown) ;; *) return 1 ;; esac }
# A oneshot wrapper, such as Debian 12's postfix.service, counts as active without running anything.
isLasting() { [ "$(propertyOf "$1" LoadState)" = loaded ] && [ "$(propertyOf "$1" Type)" != oneshot ]; }
refuse() { printf '%s\n' "$*"; exit 0; }
exitIfClusterStarts() { for unit in $postfixUnits $stopped; do isStopped "$unit" || refuse runs; done; }
fail() { exitIfClusterStarts; refuse failed "$1"; }

# Finds the names that Postfix and the given services have on this node.
findUnits() {
  postfixUnits='' services='' original=''
  for one in $POSTFIX_NAMES; do
    isLasting "$one" || continue
    postfixUnits="$postfixUnits $one"
    case "$original" in '' | postfix@-.service) original=$one ;; esac
  done
  for one; do services="$services $(propertyOf "$one" Id)"; done
}

reportTakeover() { for one in $postfixUnits $services; do isStopped "$one" || echo runs; done; }

# Prints the mounts that systemd would make for Postfix's own unit, and that this node lacks.
missingMounts() {
  for one in $postfixUnits; do
    for other in $(propertyOf "$one" Requires,Requisite,BindsTo); do
      case "$other" in tmp.mount) ;; *.mount) if isStopped "$other"; then printf ' %s' "$other"; fi ;; esac
    done
  done
}

# Also removes what remains if the drain's unit could not do that.
stopDrain() {
  systemctl stop "$DRAIN.service" 2>/dev/null || :
  systemctl reset-failed "$DRAIN.service" 2>/dev/null || :
  for file in "$FOLDER" "$units/$DRAIN":* "$units"/*.d/"zz-$DRAIN.conf"; do
    [ ! -e "$file" ] || sh -c "$removal" || :
  done
}

# Starts the drain's unit with the given options, or prints "busy" and exits. From then on, an exit of the script ends
# the drain, until the script resets its EXIT trap.
beginDrain() {
  systemctl reset-failed "$DRAIN.service" 2>/dev/null || :
  # The removal is in a file, because systemd 252 garbles a transient unit's command with ";" at a daemon-reload.
  if ! systemd-run --quiet --unit="$DRAIN.service" --property="ExecStopPost=-/bin/sh $FOLDER/.stop" "$@" \
    --description='Delivers the mail that lies here while Postfix does not run (pulumi-pacemaker)' \
    /bin/sleep "$LIMIT_SECONDS"; then
    if isStopped "$DRAIN.service"; then exit 4; fi
    refuse busy
  fi
  trap stopDrain EXIT
  [ ! -e "$FOLDER" ] || sh -c "$removal" || :
  mkdir -m 755 "$FOLDER"
  echo "$removal" >"$FOLDER/.stop"
  : >"$permit"
}

# Prints a unit's conditions and service settings. It leaves out the dependencies, which could start or stop a unit of
# the cluster, and the drop-ins of Pacemaker and ours.
settingsOf() {
  systemctl cat -- "$1" | unit=$1 awk '
    /^# \/.*\/systemd\/.*\.(conf|service)$/ { isSkipped = /\/(50-pacemaker|(zz-)?pulumi-pacemaker-[^\/]*)\.conf$/ }
    isSkipped || /^[ \t]*[#;]/ { next }
    sub(/\\$/, " ") { start = start $0; next }
    { $0 = start $0; start = ""; sub(/^[ \t]+/, "") }
    /^\[/ { section = $1; print; next }
    section == "[Service]" && !/^Sockets/ || section == "[Unit]" && /^(Condition|Assert)/ {
      name["n"] = name["N"] = name["p"] = name["i"] = ENVIRON["unit"]
      sub(/\.service$/, "", name["N"]); sub(/(@.*)?\.service$/, "", name["p"])
      sub(/^[^@]*@?/, "", name["i"]); sub(/\.service$/, "", name["i"])
      while (match($0, /%./)) {
        letter = substr($0, RSTART + 1, 1)
        printf "%s%s", substr($0, 1, RSTART - 1), (letter in name) ? name[letter] : "%" letter
        $0 = substr($0, RSTART + 2)
      }
      print
    }'
}

# Each part stops before, and together with, the parts before it. No mail can therefore bypass a filter that has died.
# A failover to the node waits for the stop, within Pacemaker's start timeout, so timeoutFactor does not scale it.
partSettings() {
  printf '%s\n' '[Unit]' "BindsTo=$copies" "After=$copies" "AssertPathExists=$permit" CollectMode=inactive-or-failed \
    '[Service]' Restart=no "TimeoutStartSec=$START_SECONDS" TimeoutStopSec=10
}

# The unit has the sandbox of Postfix's own. Signals stop it: "postfix stop" would stop whichever master has the queue.
masterSettings() {
  own=$([ -z "$original" ] || settingsOf "$original")
  printf '%s\n' "$own" | sed -E '/^(Condition|Assert|Exec(Condition|Start|Stop|Reload)|PIDFile|Kill|RemainAfterExit)/d'
  partSettings
  printf '%s\n' Type=forking GuessMainPID=no \
    "ExecStartPre=-+/bin/sh -c \"${JAIL_SCRIPT:-true} $INSTANCE >/dev/null 2>&1\""
  postfix="/usr/sbin/postfix -c $FOLDER"
  case "$own" in
    # Debian 13 prepares the queue and the chroot outside of the sandbox.
    *debian-systemd-start*) printf '%s\n' "ExecStartPre=+$postfix check" "ExecStart=$postfix debian-systemd-start" ;;
    *) echo "ExecStart=$postfix start" ;;
  esac
}

writeCopy() {
  [ -z "$(propertyOf "$1" BusName)" ] || refuse bus "$1"
  for other in $(propertyOf "$1" Requires,Requisite,BindsTo,Wants); do
    # PrivateTmp adds tmp.mount, which is optional.
    case " $services $postfixUnits tmp.mount " in *" $other "*) continue ;; esac
    case "$other" in *.service | *.mount) ;; *) continue ;; esac
    if isLasting "$other" && isStopped "$other"; then refuse needs "$other"; fi
  done
  { settingsOf "$1"; partSettings; } >"$units/$DRAIN:$1"
  copies="$copies $DRAIN:$1" stopped="$stopped $1"
}

listens() {
  for pid in $(ss -lntxp | grep LISTEN | grep -o 'pid=[0-9]*' | cut -c5- | sort -u); do
    if grep -qsF "/$1" "/proc/$pid/cgroup"; then return 0; fi
  done
  return 1
}

startCopy() {
  systemctl start "$1" || fail "$1"
  # Most types of service count as started before they listen. Some services never listen.
  case "$(propertyOf "$1" Type)" in oneshot | notify*) ;; *)
    limit=$(($(date +%s) + START_SECONDS))
    until listens "$1" || isStopped "$1" || [ "$(date +%s)" -ge $limit ]; do sleep 0.5; done ;;
  esac
  if isStopped "$1"; then fail "$1"; fi
}

# Starts a copy of each stopped service, and then Postfix on the queue $1. It prints "copy UNIT" for each copy. Instead,
# it prints one of these lines and exits:
# - "runs", if Postfix runs, or if the cluster is starting it or one of the services;
# - "bus UNIT", if the service has a D-Bus name, which systemd allows for one unit only;
# - "needs UNIT", if a service depends on that stopped unit;
# - "failed UNIT", if that part did not start.
startParts() {
  copies='' stopped=''
  for one in $services; do systemctl is-active --quiet -- "$one" || writeCopy "$one"; done
  masterSettings >"$units/$MASTER"
  stop="+/bin/sh -c \"systemctl stop $DRAIN.service 2>/dev/null || :\""
  for one in $postfixUnits $stopped; do
    mkdir -p "$units/$one.d"
    # ExecCondition runs before the unit's own ExecStartPre, but systemd before version 243 ignores it.
    printf '%s\n' '[Service]' "ExecCondition=$stop" "ExecStartPre=$stop" >"$units/$one.d/zz-$DRAIN.conf"
  done
  systemctl daemon-reload
  # This finds a start that began without the drop-in. Any later start stops the drain.
  exitIfClusterStarts
  if masterIn "$1" >/dev/null; then refuse runs; fi
  [ "$(propertyOf "$DRAIN.service" ActiveState)" = active ] || fail "$DRAIN.service"
  for one in $stopped; do
    startCopy "$DRAIN:$one"
    printf 'copy %s\n' "$one"
  done
  systemctl start "$MASTER" || fail "$MASTER"
}
