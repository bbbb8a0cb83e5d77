#!/bin/sh
# Restores the files of a rollout that a power cut has interrupted. undo.ts sets "id", "own" and the arguments: the id of
# the resource, the paths of the unit's files, and the paths of the rollout. node.py explains the names beside a file.
: "${id:?}" "${own:?}"
for path; do
  beside=${path%/*}/.${path##*/}.$id
  if [ -e "$beside.old" ]; then
    # Until the file is replaced, its backup is a second name of it, for which mv fails.
    if [ "$(stat -c %i -- "$path")" = "$(stat -c %i -- "$beside.old")" ]; then
      rm -f -- "$beside.old"
    else
      mv -fT -- "$beside.old" "$path" && echo "Restored $path"
    fi
  elif [ -e "$beside.none" ]; then
    rm -f -- "$path" && sync -- "${path%/*}/" && rm -f -- "$beside.none"
  fi
  rm -f -- "$beside.new"
  sync -- "${path%/*}/"
done
# shellcheck disable=SC2086 # These paths have no spaces.
rm -f $own
exit 0
