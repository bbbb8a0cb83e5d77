#!/bin/sh
# Starts a second corosync from the node's corosync.conf, prints its configuration map once it is ready, and ends it.
# If it does not start, this prints the end of its log on stderr and fails.
#
# It must be the first process of new network, mount, IPC and PID namespaces. The second corosync then cannot reach the
# running one or its files, and ends with this script. The arguments are the addresses of the node.
set -eu
if [ $$ -ne 1 ]; then
  echo "This script must be the first process of new namespaces." >&2
  exit 64
fi

# With /sys/fs/cgroup hidden, corosync cannot move itself to another cgroup.
for folder in /run /dev/shm /var/lib/corosync /var/log/corosync /sys/fs/cgroup; do
  mount -t tmpfs trial "$folder"
done
ip link set lo up
for address in "$@"; do ip address add "$address" dev lo; done

# Corosync may raise the priority of its whole process group, so it gets a group of its own.
setsid corosync -f >/run/trial.log 2>&1 &
daemon=$!

# Corosync accepts clients only after all its services have loaded, and votequorum is one of them.
deadline=$(($(date +%s) + 60))
until timeout 10 corosync-cmapctl >/run/trial.map 2>/dev/null && grep -q '^runtime\.votequorum\.' /run/trial.map; do
  if ! kill -0 "$daemon" 2>/dev/null; then
    tail -n 4 /run/trial.log >&2
    exit 1
  fi
  if [ "$(date +%s)" -ge "$deadline" ]; then
    echo "Corosync was not ready within 60 s." >&2
    tail -n 4 /run/trial.log >&2
    exit 1
  fi
  sleep 0.2
done
cat /run/trial.map
