"""A view of the whole node that can be written to. The writes stay in memory, and end with the mount namespace.

A socket or a FIFO that is seen through an overlay leads to no process of the node, so systemd cannot be reached.
"""

import contextlib
import os
import shutil
import stat
import tempfile

from pulumi_pacemaker.trial import sandbox

KERNEL_FOLDERS = ("/dev", "/proc", "/sys")
DEVICES = ("full", "null", "random", "urandom", "zero")
LINKS = {"fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"}
MS_NODEV = sandbox.KEPT_FLAGS["nodev"]
MOST_COPIED_BYTES = 1 << 20


def enter_overlay(scratch: str, has_all_devices: bool) -> None:
    """Makes the view the root folder of this process, which must have mount and PID namespaces of its own."""
    mounts = {
        path: options
        for path, options in sandbox.mounts().items()
        if not any(sandbox.is_within(path, folder) for folder in KERNEL_FOLDERS)
    }
    sandbox.mount("tmpfs", scratch, 0, b"tmpfs", b"mode=755,size=256m")
    root = tempfile.mkdtemp(dir=scratch)
    cover("/", root, scratch)
    for path in sorted(set(mounts) - {"/"}):
        # Some kinds of file system cannot be below an overlay. Their mount points stay empty.
        with contextlib.suppress(OSError):
            if os.path.isdir(path):
                cover(path, root + path, scratch)
            elif os.path.isfile(path) and os.path.getsize(path) <= MOST_COPIED_BYTES:
                shutil.copyfile(path, root + path)
    make_devices(root + "/dev", has_all_devices)
    sandbox.mount("proc", root + "/proc", sandbox.MS_RDONLY, b"proc")
    os.chroot(root)
    os.chdir("/")
    for path, options in mounts.items():
        if "ro" in options and path != "/":
            with contextlib.suppress(OSError):
                sandbox.make_read_only(path, ["nodev"])


def cover(folder: str, target: str, scratch: str) -> None:
    upper, work = tempfile.mkdtemp(dir=scratch), tempfile.mkdtemp(dir=scratch)
    sandbox.copy_permissions(folder, upper)
    # The name of the folder may have the characters that separate the options.
    lower = os.open(folder, os.O_PATH)
    try:
        options = f"lowerdir=/proc/self/fd/{lower},upperdir={upper},workdir={work}"
        sandbox.mount("overlay", target, MS_NODEV, b"overlay", os.fsencode(options))
    finally:
        os.close(lower)


def make_devices(folder: str, has_all: bool) -> None:
    """A device that is not among the harmless ones is missing, or leads to /dev/null."""
    sandbox.mount("tmpfs", folder, 0, b"tmpfs", b"mode=755,size=16m")
    os.mkdir(folder + "/shm")
    for name, target in LINKS.items():
        os.symlink(target, f"{folder}/{name}")
    for entry in list(os.scandir("/dev")):
        if entry.name in DEVICES:
            sandbox.make_mount_point(f"{folder}/{entry.name}", entry.path)
            sandbox.mount(entry.path, f"{folder}/{entry.name}", sandbox.MS_BIND)
        elif has_all and stat.S_ISCHR(entry.stat(follow_symlinks=False).st_mode):
            os.symlink("null", f"{folder}/{entry.name}")


def cover_with_empty(path: str) -> None:
    """Puts an empty file or folder with the same permissions at the path."""
    empty = tempfile.mkdtemp(dir="/dev/shm") + "/empty"
    sandbox.make_mount_point(empty, path)
    sandbox.copy_permissions(path, empty)
    sandbox.mount(empty, path, sandbox.MS_BIND)
