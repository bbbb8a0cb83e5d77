#!/bin/sh
# machine.sh KERNEL DISKS RESETS USER ARGUMENT...: runs User-mode Linux, and boots it again after each reset.
# It needs a mount namespace of its own. The kernel runs as USER, and sees only its own folder and that of the disks.
set -eu
kernel=$1 disks=$2 resets=$3 user=$4
shift 4

mount --bind "$disks" "$kernel/mnt"
# The machine's memory is a file in /tmp.
mount -t tmpfs tmpfs "$kernel/tmp"
mount -t tmpfs tmpfs "$kernel/dev"
mkdir "$kernel/dev/net"
mknod -m 666 "$kernel/dev/null" c 1 3
mknod -m 666 "$kernel/dev/random" c 1 8
mknod -m 666 "$kernel/dev/net/tun" c 10 200

# A machine that the host's other work stalls would be reset by its watchdog, so its session gets a larger share.
with_priority='echo -10 2>/dev/null >/proc/self/autogroup; exec "$@"'

# On a reset, the kernel executes its argv[0] again, and then cannot open the tap. With a name that is no file, it ends.
# The command chroot cannot set argv[0], so Perl changes the root and the user.
# shellcheck disable=SC2016
confined='my ($root, $id) = splice @ARGV, 0, 2;
  chroot $root and chdir "/" and $) = "$id $id" and POSIX::setgid($id) and POSIX::setuid($id) or die $!;
  exec { "/usr/bin/linux.uml" } "machine", @ARGV or die $!'

for _ in $(seq 100); do
  # The end of the PID namespace ends the kernel's other processes too. setsid is its first process, because that one
  # does not get the signals that it sends to itself.
  HOME=/tmp TMPDIR=/tmp unshare --pid --fork --mount-proc="$kernel/proc" setsid --fork --wait \
    sh -c "$with_priority" sh perl -MPOSIX -e "$confined" "$kernel" "$user" "$@" || true
  date +%s%3N >>"$resets"
  rm -rf "$kernel/tmp/.uml"
done
