#!/bin/sh
# Runs the pcs runner and cleans up after it. The arguments after the first four are the Python command.
home=$1 pcs=$2 work=$3 seconds=$4
shift 4
echo $$ >"$home/pid"
"$@" "$work/runner.py" "$home" "$pcs"
# The file has the working directory of the latest client. The default is the client that started the runner.
asker=$(cat "$home/asker" 2>/dev/null)
work=${asker:-$work}
# A newer runner may have recreated the directory.
[ "$(cat "$home/pid" 2>/dev/null)" != $$ ] || rm -rf "$home"
# The runner may have exited without an answer. The write has a timeout, because the client may have exited too.
# shellcheck disable=SC2016 # The inner shell expands it.
[ ! -p "$work/answer" ] || timeout "$seconds" sh -c 'echo 1 >"$0"' "$work/answer"
