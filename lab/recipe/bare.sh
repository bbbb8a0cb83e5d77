#!/bin/sh
# Finishes the base of a machine without the cluster packages. mmdebstrap runs this with the new root as $1.
# The remaining arguments are the packages that the machine's local package source offers.
set -eu
root=$1
shift

# The lab has no route to a mirror, so the packages and their dependencies go into a flat repository on the disk.
source=/srv/packages
rm -f "$root"/var/cache/apt/archives/*.deb
APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install --yes --download-only --no-install-recommends "$@"
mkdir -p "$root$source"
mv "$root"/var/cache/apt/archives/*.deb "$root$source"
# apt escapes the colon of an epoch in a file name, and would read the escape as part of a URI.
for file in "$root$source"/*%3a*; do
  mv "$file" "$(printf '%s' "$file" | sed 's/%3a/_/')"
done
chroot "$root" sh -c "cd $source && apt-ftparchive packages . >Packages"

# The network is set up from outside, and the clock is the host's.
chroot "$root" systemctl enable ssh.service
chroot "$root" systemctl mask \
  networking.service systemd-networkd.service systemd-networkd.socket systemd-networkd-wait-online.service \
  systemd-resolved.service systemd-timesyncd.service \
  apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service \
  fstrim.timer man-db.timer logrotate.timer systemd-logind.service \
  getty.target console-getty.service systemd-firstboot.service

# By default pcsd starts ten workers on each node, which is too much for a small machine that runs several nodes.
mkdir -p "$root/etc/systemd/system/pcsd.service.d"
cat >"$root/etc/systemd/system/pcsd.service.d/lab.conf" <<'PCSD'
[Service]
Environment=PCSD_WORKER_COUNT=1 PCSD_CHECK_INTERVAL_MS=1000
PCSD

rm -f "$root"/etc/ssh/ssh_host_*_key "$root"/etc/ssh/ssh_host_*_key.pub
rm -f "$root"/etc/machine-id "$root"/var/lib/dbus/machine-id "$root"/etc/hostname "$root"/etc/resolv.conf
: >"$root/etc/fstab"

chroot "$root" useradd --create-home --shell /bin/bash deploy
printf 'deploy ALL=(ALL) NOPASSWD: ALL\n' >"$root/etc/sudoers.d/deploy"
chmod 440 "$root/etc/sudoers.d/deploy"
printf 'PermitRootLogin prohibit-password\nPasswordAuthentication no\nUseDNS no\n' >"$root/etc/ssh/sshd_config.d/lab.conf"
