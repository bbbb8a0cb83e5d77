#!/bin/sh
# Keeps the kernel and its initial RAM disk small, because an emulated processor has to unpack and search them.
# mmdebstrap runs this before the packages are installed, with the new root as $1.
set -eu
root=$1

for folder in sound drivers/gpu drivers/media drivers/infiniband drivers/scsi drivers/staging drivers/usb \
  drivers/net/ethernet drivers/net/wireless; do
  echo "path-exclude=/lib/modules/*/kernel/$folder/*"
done >"$root/etc/dpkg/dpkg.cfg.d/lab"

mkdir -p "$root/etc/initramfs-tools/conf.d" "$root/usr/share/initramfs-tools/modules.d"
printf '%s\n' MODULES=list RESUME=none >"$root/etc/initramfs-tools/conf.d/lab"
printf '%s\n' virtio_pci virtio_blk virtio_net virtio-rng crc32c_generic ext4 i6300esb \
  >"$root/usr/share/initramfs-tools/modules.d/lab"
