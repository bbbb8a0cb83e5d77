#!/bin/sh
# Builds User-mode Linux from Debian's source. mmdebstrap runs this with the new root as $1, and the packages that only
# the build needs after it. The kernel later runs in that root, with the C library that it is linked with.
set -eu
root=$1
shift

built_in='
  64BIT MODULES MODULE_UNLOAD BINFMT_ELF BINFMT_SCRIPT SYSVIPC POSIX_MQUEUE HIGH_RES_TIMERS NO_HZ_IDLE SECCOMP
  MAGIC_SYSRQ MCONSOLE NULL_CHAN STDERR_CONSOLE UML_RANDOM
  CGROUPS CGROUP_SCHED CGROUP_PIDS MEMCG UTS_NS IPC_NS PID_NS NET_NS USER_NS
  DEVTMPFS DEVTMPFS_MOUNT INOTIFY_USER TMPFS TMPFS_POSIX_ACL TMPFS_XATTR AUTOFS_FS OVERLAY_FS
  BLK_DEV BLK_DEV_UBD BLK_DEV_LOOP MD EXT4_FS EXT4_FS_POSIX_ACL EXT4_FS_SECURITY
  NETWORK_FILESYSTEMS NFSD_V4
  WATCHDOG WATCHDOG_CORE WATCHDOG_SYSFS CRYPTO CRYPTO_HMAC CRYPTO_SHA1 CRYPTO_SHA256
  NET PACKET UNIX UNIX_DIAG INET INET_DIAG INET_UDP_DIAG INET_DIAG_DESTROY SYN_COOKIES IP_MULTICAST
  IP_ADVANCED_ROUTER IP_MULTIPLE_TABLES IPV6 IPV6_MULTIPLE_TABLES
  NETDEVICES NET_CORE UML_NET_VECTOR VETH BRIDGE VLAN_8021Q NET_SCHED NET_SCH_NETEM
  NETFILTER NETFILTER_ADVANCED NF_CONNTRACK NF_CONNTRACK_MARK NF_TABLES NF_TABLES_INET
  NFT_CT NFT_LIMIT NFT_REJECT NFT_SOCKET'
modules='SOFT_WATCHDOG BLK_DEV_DRBD BLK_DEV_DM BONDING DUMMY NFSD NFS_FS NFS_V3 NFS_V4'

mkdir "$root/build"
{
  for option in $built_in; do echo "CONFIG_$option=y"; done
  for option in $modules; do echo "CONFIG_$option=m"; done
} >"$root/build/wanted"

chroot "$root" sh -eu <<'BUILD'
cd /build
tar -xf /usr/src/linux-source-*.tar.xz --strip-components=1
export ARCH=um
make --silent KCONFIG_ALLCONFIG=wanted allnoconfig
make --jobs "$(nproc)" linux modules
make --silent INSTALL_MOD_PATH=/usr/lib/uml/staged INSTALL_MOD_STRIP=1 DEPMOD=true modules_install
install -s linux /usr/bin/linux.uml
mv /usr/lib/uml/staged/lib/modules /usr/lib/uml/modules
rm -r /usr/lib/uml/staged /usr/lib/uml/modules/*/build
BUILD

rm -r "$root/build"
chroot "$root" apt-get purge --yes --auto-remove "$@"
