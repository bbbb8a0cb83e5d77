#!/bin/sh
# Sends commands.json to the pcs runner, and starts the runner first if necessary. Afterwards, $code is 0 only if every
# command has succeeded, and new.xml is then the result. stage.ts sets the variables in capitals.
: "${work:?}"
# The runner gets its own copy of the CIB, because it may still write to the file after it has timed out.
cp "$work/old.xml" "$work/ahead.xml"
pcs=$(command -v pcs)
# The interpreter and its options are in the first line of pcs.
python=$(sed -n '1s/^#! *//p' "$pcs")
home=$(dirname "$work")/$RUNNER_FOLDER

start() {
  rm -rf "$home"
  mkdir "$home" && mkfifo "$home/requests" || return
  # shellcheck disable=SC2086 # $python has several words.
  setsid /bin/sh -c "$SUPERVISOR" sh "$home" "$pcs" "$work" "$REPORT_SECONDS" $python >/dev/null &
}

# shellcheck disable=SC3067 # dash and bash have -O.
isOurs() { [ -O "$1" ]; }

ask() {
  # If the runner failed to start, the directory may belong to another user. Its owner is checked after cd, so that the
  # directory cannot be swapped after the check.
  cd "$home" && isOurs . && [ ! -L requests ] && [ -p requests ] || return
  echo "$work" >asker
  # Both FIFOs are opened for reading and writing, which does not wait for the other side.
  { echo "$work" >&4; timeout "$ANSWER_SECONDS" head -n 1 <&3; } 3<>"$work/answer" 4<>requests
}

mkfifo "$work/answer"
code=
case $python in *python*)
  # Any user who has seen the directory's name can create it.
  { isOurs "$home" && [ ! -L "$home" ] && [ -p "$home/requests" ] && kill -0 "$(cat "$home/pid")"; } || start
  code=$(ask) ;;
esac </dev/null 2>/dev/null
code=${code:-1}
[ "$code" -ne 0 ] || mv "$work/ahead.xml" "$work/new.xml" || code=1
