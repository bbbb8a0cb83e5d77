#!/bin/sh
# Keeps the milter, the content filter and Dovecot from starting at boot, because few tests need them.
# mmdebstrap runs this with the new root as $1.
set -eu
root=$1

chroot "$root" systemctl disable opendkim.service dovecot.service \
  amavis.service amavis-mc.service amavisd-snmp-subagent.service
# The output of this job would appear in the mail queues that the tests count.
rm -f "$root/etc/cron.d/amavisd-new"
