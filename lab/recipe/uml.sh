#!/bin/sh
# Adds to the unpacked User-mode Linux what it needs to run in that folder. mmdebstrap runs this with the folder as $1.
set -eu
cd "$1"
mkdir -p dev mnt proc tmp
for folder in lib lib64; do
  [ -e "$folder" ] || ln -s "usr/$folder" "$folder"
done
