#!/bin/sh

# Postfix returns a message at its first failed attempt after the queue lifetime, also if nothing has tried it meanwhile.
# "renewIdleMail CONFIG [SECONDS]" gives a new lifetime to the mail of a stopped Postfix that has not been tried for half
# of the lifetime, and for at least SECONDS. A requeued message counts as new, and so does one whose file in the maildrop
# queue is. Each attempt changes both times of a file, and a copy of the queue keeps only one of them.
renewIdleMail() (
  cd "$(postconf -c "$1" -omynetworks= -hx queue_directory)" || exit
  seconds=$(postconf -c "$1" -omynetworks= -hx maximal_queue_lifetime bounce_queue_lifetime | awk -v least="${2:-1}" '
    BEGIN { unit["s"] = 1; unit["m"] = 60; unit["h"] = 3600; unit["d"] = unit[""] = 86400; unit["w"] = 604800 }
    { suffix = $1; sub(/^[0-9]+/, "", suffix); half = $1 * unit[suffix] / 2 }
    half > 0 && (!shortest || half < shortest) { shortest = half }
    END { if (shortest) printf "%d", (shortest > least ? shortest : least) }')
  [ -n "$seconds" ] || exit 0
  since=@$(($(date +%s) - seconds))
  find maildrop -maxdepth 1 -type f ! -newermt "$since" -execdir touch -hc {} + 2>/dev/null || :
  idle=$(find incoming active deferred -type f -perm -100 ! -name '*[!0-9A-Za-z_]*' \
    ! \( -newermt "$since" -newerct "$since" \) -printf '%f\n' 2>/dev/null || :)
  [ -z "$idle" ] || printf '%s\n' "$idle" | postsuper -c "$1" -r - incoming active deferred
)
