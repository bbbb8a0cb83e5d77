#!/bin/sh
# The locks of root's scripts. Whoever can open a file can lock it, so the files are in a folder that only root can enter.
locks=/run/pulumi-pacemaker

# take_lock NAME SECONDS [FORMER]: holds the lock on descriptor 9, or fails after the time.
# FORMER is the file that release 0.6.0 locks. It becomes a link, so that the scripts of both releases take turns. Any user
# may be holding that file, so its holder gets only a few seconds to finish.
take_lock() {
  [ -d $locks ] || (umask 077 && mkdir -p $locks) || return
  exec 9>>"$locks/$1.lock"
  flock --wait "$2" 9 || return
  if [ $# -lt 3 ] || [ -L "$3" ]; then return 0; fi
  if [ -f "$3" ]; then flock --wait 5 "$3" true || :; fi
  ln -sf "$locks/$1.lock" "$3" || :
}
