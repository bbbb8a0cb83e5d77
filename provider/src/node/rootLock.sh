#!/bin/sh
# The locks of root's scripts. Whoever can open a file can lock it, so the files are in a folder that only root can enter.
locks=/run/pulumi-pacemaker

# take_lock NAME SECONDS: holds the lock on descriptor 9, or fails after the time.
take_lock() {
  [ -d $locks ] || (umask 077 && mkdir -p $locks) || return
  exec 9>>"$locks/$1.lock"
  flock --wait "$2" 9
}
