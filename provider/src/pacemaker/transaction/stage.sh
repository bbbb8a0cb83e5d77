#!/bin/sh
# The functions of a staging script. stage.ts sets the variables in capitals, writes the files and defines runCommands.
# stage.ts parses the sections that are printed.
: >"${work:?}/in"

section() { printf '%s %s %s\n' "$BOUNDARY" "$1" "$2"; cat "$work/out" "$work/err"; }
run() { "$@" >"$work/out" 2>"$work/err" <"$work/in"; code=$?; }

# On a full disk, a tool's failure would be mistaken for a rejection of the command.
requireRoom() { head -c "$ROOM_BYTES" /dev/zero >"$work/room" && rm "$work/room" || exit "$EXIT_NO_SPACE"; }

# The next three functions take the index of a command first.
exitIfRefused() { if [ "$code" -ne 0 ]; then requireRoom; section "command-$1" "$code"; exit 0; fi; }
requirePython() { case ${python?} in *python*) ;; *) section "bare-$1" 0; exit 0 ;; esac }

# Every user on the node can see a process's arguments. If pcs is a Python script, it gets them from a file instead.
ordinary() {
  # shellcheck disable=SC2086 # $python has several words.
  case $python in
    *python*) run $python "$work/runner.py" --ordinary "${pcs?}" "$work/new.xml" "$work/commands.json" "$1" ;;
    *) shift; run "$@" ;;
  esac
}

verify() { run crm_verify --xml-file "$work/$1.xml" -V; }

verifyNew() {
  verify new
  [ "$code" -eq 0 ] || requireRoom
  section verify "$code" >"$work/verdict" || exit "$EXIT_NO_SPACE"
}

# This follows "verify old". verifyCib.ts compares the three results.
printVerdicts() { cat "$work/verdict"; section verify-old "$code"; verify reference; section verify-reference "$code"; }

# Prints the verdict on the runner's result, or fails if that result is not to be used.
acceptRunnerResult() {
  [ "$code" -eq 0 ] || return 1
  # The runner creates this file only if crm_verify has reported nothing.
  if [ -e "$work/verified" ]; then : >"$work/out"; : >"$work/err"; else verifyNew; fi
  if [ "$code" -eq 0 ]; then section verify 0; return 0; fi
  verify old
  # The runner skips some of pcs's checks. If the old CIB was valid, ordinary pcs calls may name the mistake.
  [ "$code" -ne 0 ] || return 1
  printVerdicts
  return 0
}

computeDiff() { run crm_diff --original "$work/old.xml" --new "$work/new.xml" --no-version; }

# This follows runnerClient.sh.
finishStaging() {
  if ! acceptRunnerResult; then
    cp "$work/old.xml" "$work/new.xml"
    runCommands
    verifyNew
    if [ "$code" -eq 0 ]; then cat "$work/verdict"; else verify old; printVerdicts; fi
    computeDiff
  elif mv "$work/difference" "$work/out" 2>/dev/null; then
    : >"$work/err"
    [ -s "$work/out" ] && code=1 || code=0
  else
    computeDiff
  fi
  section diff "$code"
}
