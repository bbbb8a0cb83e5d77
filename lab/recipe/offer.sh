#!/bin/sh
# Downloads packages into a local package source, and installs none of them.
# mmdebstrap runs this with the new root as $1. The source's folder and the packages follow.
set -eu
root=$1
source=$2
shift 2

rm -f "$root"/var/cache/apt/archives/*.deb
APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install --yes --download-only --no-install-recommends "$@"
mkdir -p "$root$source"
for file in "$root"/var/cache/apt/archives/*.deb; do
  # apt would read the escaped colon of an epoch as part of a URI.
  mv "$file" "$root$source/$(basename "$file" | sed 's/%3a/_/')"
done
chroot "$root" sh -c "cd $source && apt-ftparchive packages . >Packages"
