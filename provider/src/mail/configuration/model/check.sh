# check.sh FOLDER NAME...: whether a configuration can work on this node. NAMEs are the parameters that were declared.
# check.ts sets `bundles` to the paths at which the distributions have their authorities.
folder=$1 bad=0
shift
# A message of ours is not censored: `ownWords` in pacemaker/model/files.ts.
say() { printf '\036%s\n' "$1"; }
# The name of an undefined variable may be a part of a password. postfix/variables.py reports these.
quote() { printf '%s\n' "$1" | grep -av ': undefined parameter: '; }
# An address that only the active node has would fail the check on all the others.
cp -a "$folder" "$folder.check" || exit 1
# Postfix waits until a main.cf that was just written is a second old.
edit() { /usr/sbin/postconf -c "$folder.check" -e "$@" && touch -d @0 "$folder.check/main.cf"; }
edit inet_interfaces=loopback-only || exit 1
unused() { /usr/sbin/postconf "$@" -n 2>&1 >/dev/null | sed -n 's/.*unused parameter: \([^=]*\)=.*/\1/p' | sort -u; }
# Either look leaves out one value, which may be all that refers to a parameter: what both name is unused.
for name in $({ unused -c "$folder" -o mynetworks=; unused -c "$folder.check"; } | sort | uniq -d); do
  case " $* " in
  *" $name "*)
    say "$name is no parameter of this Postfix, and nothing refers to it: check the spelling"
    bad=1
    ;;
  esac
done
# Without its bundle of authorities, Postfix turns TLS off. No package and no rollout makes another distribution's folder.
for name; do
  case $name in *_CAfile) path=$(/usr/sbin/postconf -c "$folder.check" -hx "$name" 2>/dev/null) ;; *) continue ;; esac
  case " $bundles " in *" $path "*) [ ! -d "${path%/*}" ] || continue ;; *) continue ;; esac
  for own in $bundles; do
    [ -f "$own" ] || continue
    say "$name names $path, but this node has its authorities in $own: set it to that"
    bad=1
    break
  done
done
if ! words=$(/usr/sbin/postconf -c "$folder.check" -M 2>&1); then
  quote "$words"
  exit 1
fi
programs=$(/usr/sbin/postconf -c "$folder.check" -hx daemon_directory 2>/dev/null)
# A warning begins with the program as it was called.
for program in $(printf '%s\n' "$words" | awk '!/^[^ ]*postconf: / && /^[^ ]/ { print $8 }' | sort -u); do
  if [ ! -x "$programs/$program" ]; then
    say "master.cf names the program $program, which is not in $programs"
    bad=1
  fi
done
# "postfix check" creates what is missing in these two directories, and repairs the queue: it gets empty ones of its own.
queue=$(/usr/sbin/postconf -c "$folder.check" -hx queue_directory 2>/dev/null)
if [ ! -d "$queue" ]; then
  say "queue_directory names $queue, which is no folder: create it on each node"
  exit 1
fi
mkdir -p "$folder.queue" || exit 1
# Debian 13 would otherwise fill the chroot jail anew, and print a line for each file.
[ ! -d "$queue/etc" ] || cp -a "$queue/etc" "$folder.queue/" || exit 1
edit "queue_directory=$folder.queue" "data_directory=$folder.data" || exit 1
# On a terminal it says what is wrong; anywhere else that goes to the log.
words=$(run_python -c 'import pty, sys
sys.exit(pty.spawn(sys.argv[1:]) != 0)' /usr/sbin/postfix -c "$folder.check" check) || bad=1
[ -z "$words" ] || quote "$words"
exit "$bad"
