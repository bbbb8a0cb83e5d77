#!/bin/sh
# spool.sh ACTION CONFIG_FOLDER QUEUE DRAIN_UNIT VIEW: keeps a mounted spool usable for Postfix. VIEW is an empty folder.
#   prepare  creates the folders that Postfix and its services need in the spool, and labels them for SELinux
#   watch    moves the mail beneath the mount into the spool, until the spool is unmounted
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
action=$1 config=$2 queue=$(readlink -f "$3") drain=$4 view=$(readlink -f "$5")
own=$view/${queue##*/}

# Runs an action in a mount namespace of its own. An unmount of the spool on the node also applies there.
beneath() {
  unshare --mount --propagation slave /bin/sh "$0" "$1" "$config" "$queue" "$drain" "$view"
}

# Shows the node's own queue at $own, and enters the spool. A bind mount leaves out the mounts below its source.
enter() {
  # The wait ends before the time limit of the unit that prepares the spool.
  if ! take_lock "spool$(printf %s "$queue" | tr / -)" 50; then
    echo "Another process has been working on the spool at $queue for 50 s." >&2
    exit 1
  fi
  mount --bind "${queue%/*}/" "$view"
  cd "$queue"
  # The spool may have been unmounted meanwhile.
  [ "$(stat -c %d:%i .)" != "$(stat -c %d:%i "$own")" ] || exit 0
}

# describe LINES: prints the type, the mode and the owners of those of the paths that exist.
describe() {
  printf '%s\n' "$1" | xargs --delimiter='\n' stat --format='%f %u %g %n' 2>/dev/null || :
}

# Gives the spool the folders of the node's own queue, such as those for sockets, with their owners and modes. Only
# folders that nobody but root can change are searched, so that no other user can redirect the chown.
copy_folders() {
  folders=$(find "$own" -type d -printf './%P\n' \( ! -user "$(id -u)" -o -perm /022 -o -name '*
*' \) -prune) || :
  # A takeover waits for this, and usually finds nothing to do.
  if [ "$(describe "$folders")" = "$(cd "$own" && describe "$folders")" ]; then return; fi
  printf '%s\n' "$folders" | while IFS= read -r folder; do
    # A former owner of a folder in the spool may have left a link anywhere on the way.
    if [ "$(realpath -m "$folder")" != "$(realpath -ms "$folder")" ] || [ ! -d "$own/$folder" ]; then continue; fi
    [ -d "$folder" ] || mkdir "$folder"
    chown --reference="$own/$folder" "$folder"
    chmod --reference="$own/$folder" "$folder"
  done
}

# With SELinux, a new file system has no labels, and Postfix may not use it. A takeover waits for this, so the whole spool
# is searched only if a label at its top is wrong. The top folder comes last, so that an interrupted run is repeated.
label() {
  selinuxenabled 2>/dev/null || return 0
  [ -n "$(find "$queue" -maxdepth 1 -exec restorecon -n -v {} +)" ] || return 0
  { find "$queue" -mindepth 1 -maxdepth 1 -exec restorecon -R {} + && restorecon "$queue"; } ||
    echo "Could not give $queue its SELinux labels."
}

# in_folder FOLDER COMMAND...: runs the command in a folder of the node's own queue. Postfix's user can put a link in the
# place of such a folder at any time, so the way to it is checked after it has been entered.
in_folder() (
  cd -P "$1"
  if [ "$PWD" != "$1" ]; then
    echo "A link has taken the place of ${1#"$own/"} in this node's own queue." >&2
    exit 1
  fi
  shift
  "$@"
)

# Moves one message into a folder of the spool. The original is removed only when the copy is on the disk. The owner is
# kept, because it tells Postfix who has handed the message in.
move_message() {
  # Only its folder hides a message from other users, and the copy from its owner.
  work=.pulumi-pacemaker-copy
  copy=$work/message
  rm -rf $work
  mkdir -m 700 $work
  trap 'rm -rf $work' EXIT
  # cp opens the file once, and copies a link as a link. It would wait for ever if a FIFO has taken the file's place.
  in_folder "${1%/*}" timeout 40 cp --no-dereference --preserve=mode,ownership "./${1##*/}" "/proc/$$/cwd/$copy"
  if [ -L $copy ]; then
    echo "A link has taken the place of ${1#"$own/"} in this node's own queue." >&2
    return 1
  fi
  sync "$copy"
  # A queue id ends with the number of the file's inode. With SELinux, --context gives the file its folder's label.
  mv --no-clobber --no-target-directory --context "$copy" "$2/$(printf '00000%X' "$(stat -c %i "$copy")")"
  # This fails if mv has left the copy.
  rmdir $work
  sync "$2"
  in_folder "${1%/*}" rm "./${1##*/}"
  echo "Moved the message ${1#"$own/"} from this node's own queue into the spool."
}

# Postfix sets the owner's execute bit when a message is complete. It gives no file or folder a name with other characters
# than these, and ignores such a file.
list_messages() {
  find "$1" -name '*[!0-9A-Za-z_]*' -prune -o -type f -perm -u+x -print
}

move_mail() {
  for folder in maildrop incoming active deferred hold; do
    [ -d "$own/$folder" ] || continue
    # As with "postsuper -r", Postfix takes up a message from any of its queues in maildrop.
    target=maildrop
    [ "$folder" != hold ] || target=hold
    list_messages "$own/$folder" | while IFS= read -r message; do
      # A drain still works on the node's own queue. It ends when Postfix starts.
      if systemctl is-active --quiet "$drain"; then break; fi
      move_message "$message" "$target"
      postkick -c "$config" public pickup W >/dev/null 2>&1 || :
    done
  done
}

case $action in
prepare)
  beneath folders
  label
  # These folders are needed before Postfix starts. Its unit creates the others, and fills the chroot.
  for folder in private public maildrop hold; do
    [ ! -d "$queue/$folder" ] || continue
    postfix -c "$config" check
    label
    break
  done
  ;;
watch)
  # A sendmail that has started before the mount, such as that of a long cron job, still writes beneath it.
  while mountpoint -q "$queue"; do
    beneath mail || echo "Could not move all mail from this node's own queue into the spool. The next attempt is in 10 s."
    sleep 10
  done
  ;;
folders)
  enter
  copy_folders
  # Debian tells rsyslog to bind a socket here, and the Filesystem agent would end rsyslog in order to unmount the
  # spool. A folder cannot be bound. Postfix's daemons connect to the system's log before they enter the chroot.
  if [ -d dev ] && [ ! -L dev ] && [ ! -d dev/log ]; then rm -f dev/log && mkdir dev/log; fi
  ;;
mail)
  enter
  move_mail
  ;;
esac
