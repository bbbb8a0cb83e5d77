#!/bin/sh
# Runs the pcs runner and cleans up after it. The arguments after the first are the Python command.
# It starts in the runner's folder, and uses only relative names: any user can take the folder's name once that is free.
pcs=$1
shift
trap : HUP TERM
echo $$ >pid
"$@" /proc/self/cwd/runner.py "$pcs"
# No client begins to wait after this.
rm -f requests
# The runner may have exited without an answer. This is the FIFO of the latest client, which may have exited too.
[ ! -p asker ] || echo 1 1<>asker
rm -f requests asker pid runner.py
# The name may belong to the folder of a newer runner by now, which is not empty.
rmdir "$PWD"
