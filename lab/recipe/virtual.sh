#!/bin/sh
# Finishes the base of a virtual machine. mmdebstrap runs this last, with the new root as $1.
set -eu
root=$1

# The machine belongs to no cluster yet, and has no replicated disk.
chroot "$root" systemctl disable corosync.service pacemaker.service corosync-qdevice.service drbd.service
chroot "$root" systemctl mask cron.service systemd-pstore.service

# Otherwise each new machine would compile these modules again.
chroot "$root" sh -c 'python3 -m compileall -q /usr/lib/python3.* /usr/lib/python3/dist-packages'
