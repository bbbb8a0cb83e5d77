#!/bin/sh
# Sends commands.json to the pcs runner, and starts the runner first if necessary. Afterwards, $code is 0 only if every
# command has succeeded, and new.xml is then the result. stage.ts sets the variables in capitals.
: "${work:?}"
# The runner gets its own copy of the CIB, because it may still write to the file after it has timed out.
cp "$work/old.xml" "$work/ahead.xml"
pcs=$(command -v pcs)
# The interpreter and its options are in the first line of pcs.
python=$(sed -n '1s/^#! *//p' "$pcs")
home=$(cd -P "$work/.." && echo "${PWD%/}")/$RUNNER_FOLDER

# Any user who has seen the folder's name can create it, or a link of that name. The checks follow cd, so that the folder
# cannot be swapped after them.
# shellcheck disable=SC3067 # dash and bash have -O.
enter() { cd -P "$home" && [ "$PWD" = "$home" ] && [ -O . ]; }

isRunning() (enter && [ -p requests ] && read -r process <pid && kill -0 "$process")

start() (
  rm -rf "$home"
  mkdir "$home" && enter && mkfifo requests && cp "$work/runner.py" . || exit
  # shellcheck disable=SC2086 # $python has several words.
  setsid /bin/sh -c "$SUPERVISOR" sh "$pcs" $python >/dev/null &
)

ask() {
  enter && [ ! -L requests ] && [ -p requests ] || return
  # Both FIFOs are opened for reading and writing, which does not wait for the other side. supervisor.sh removes
  # "requests" before it answers "asker", so a client that still finds the former gets an answer.
  {
    ln -f "$work/answer" asker && [ -p requests ] && echo "$work" >&4 && timeout "$ANSWER_SECONDS" head -n 1 <&3
  } 3<>"$work/answer" 4<>requests
}

mkfifo "$work/answer"
code=
case $python in *python*)
  isRunning || start
  code=$(ask) ;;
esac </dev/null 2>/dev/null
code=${code:-1}
[ "$code" -ne 0 ] || mv "$work/ahead.xml" "$work/new.xml" || code=1
