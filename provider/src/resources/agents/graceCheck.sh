#!/bin/sh
# Fails if this node lacks a program or a feature of the kernel that the rules of gracePeriod need.
# files.ts puts the names of the packages before it.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C

# A line that starts with this character is ours, and is not censored: `ownWords` in pacemaker/model/files.ts.
refuse() {
  printf '\036gracePeriod needs %s\n' "$1"
  exit 1
}

command -v nft >/dev/null || refuse "the program nft: install the package ${nft_package:?}, or remove gracePeriod"
command -v ss >/dev/null || refuse "the program ss: install the package ${ss_package:?}, or remove gracePeriod"
# With --check, the kernel tries the table and discards it.
nft --check -f - <<'END' || refuse 'nftables in the kernel, with the family inet and sets that expire'
table inet pulumi-pacemaker-check {
  set ports { type inet_service; timeout 5s; elements = { 25 }; }
  chain input { type filter hook input priority -300; tcp dport @ports tcp sequence 0 drop; }
}
END
