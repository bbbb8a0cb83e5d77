#!/bin/sh
# Shell functions that locate an instance. They avoid postmulti(1), which fails if main.cf names an address that is
# currently on another node.
#
# - `configOf NAME` prints the configuration directory. It is read from the instance's unit (Debian 13), or found by
#   name among the default instance's multi_instance_directories (Debian 12).
# - `queueOf NAME` prints the queue directory.
# - `masterIn QUEUE` prints the pid of the master process that uses the queue. It verifies the process, because after a
#   reboot a stale pid file may name another instance's master.
# shellcheck disable=SC3013 # dash and bash have -ef.
configOf() {
  if [ "$1" = - ]; then postconf -omynetworks= -h config_directory || postconf -dh config_directory; return; fi
  folder=$(systemctl show --property=Environment --value "postfix@$1.service" 2>/dev/null | tr ' ' '\n' | sed -n 's/^MAIL_CONFIG=//p')
  if [ -n "$folder" ] && [ -e "$folder/main.cf" ]; then echo "$folder"; return; fi
  for folder in $(postconf -omynetworks= -h multi_instance_directories | tr , ' '); do
    for name in "$(postconf -c "$folder" -omynetworks= -h multi_instance_name)" "${folder##*/}"; do
      case "$name" in "$1"|"postfix-$1") echo "$folder"; return;; esac
    done
  done
  echo "There is no instance $1 of Postfix here: \"postmulti -l\" lists the existing instances." >&2
  return 1
}
queueOf() { postconf -c "$(configOf "$1")" -omynetworks= -hx queue_directory; }
masterIn() {
  read -r pid 2>/dev/null <"$1/pid/master.pid" && grep -qx master "/proc/$pid/comm" 2>/dev/null &&
    [ "/proc/$pid/cwd" -ef "$1" ] && echo "$pid"
}
