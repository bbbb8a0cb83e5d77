"""Linux namespaces in which the node's files are read-only, some paths have other content, and there is no network."""

import contextlib
import ctypes
import os
import pickle
import re
import select
import signal
import stat
import subprocess
import tempfile
from typing import Callable, Dict, Iterator, List, Optional, TypeVar, cast

from pulumi_pacemaker.base.opening import Refused, open_regular

CLONE_NEWNS, CLONE_NEWPID, CLONE_NEWNET = 0x20000, 0x20000000, 0x40000000
CLONE_NEWUTS, CLONE_NEWIPC = 0x4000000, 0x8000000
MS_RDONLY, MS_REMOUNT, MS_BIND, MS_REC, MS_PRIVATE = 0x1, 0x20, 0x1000, 0x4000, 0x40000
# In a container, a remount is refused if it drops one of these.
KEPT_FLAGS = {"nosuid": 0x2, "nodev": 0x4, "noexec": 0x8}
PR_SET_PDEATHSIG = 1

Result = TypeVar("Result")


def system_call(name: str, *arguments: object) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        code = ctypes.get_errno()
        raise OSError(code, f"{name}: {os.strerror(code)}")


def mount(source: str, target: str, flags: int, kind: Optional[bytes] = None, options: Optional[bytes] = None) -> None:
    system_call("mount", os.fsencode(source), os.fsencode(target), kind, ctypes.c_ulong(flags), options)


def end_with_parent() -> None:
    system_call("prctl", PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))


def fork_into_namespaces() -> int:
    """Like os.fork. The child is process 1 of a PID namespace: when it ends, the kernel ends all that it started."""
    end_with_parent()
    system_call("unshare", CLONE_NEWNS | CLONE_NEWPID)
    mount("none", "/", MS_REC | MS_PRIVATE)
    child = os.fork()
    if child == 0:
        end_with_parent()
    return child


def in_background(work: Callable[[], Result], has_namespaces: bool = False) -> Callable[[Optional[float]], Result]:
    """Starts a process that ends with ours. The returned function waits for its result. Any failure is an OSError."""
    reader, writer = os.pipe()
    if os.fork() == 0:
        try:
            end_with_parent()
            if has_namespaces and fork_into_namespaces():
                os.wait()
            else:
                os.write(writer, pickle.dumps(work()))
        except Exception as error:
            os.write(writer, pickle.dumps(ChildProcessError(str(error))))
        finally:
            os._exit(0)
    os.close(writer)

    def result(seconds: Optional[float]) -> Result:
        with os.fdopen(reader, "rb") as pipe:
            if not select.select([pipe], [], [], seconds)[0]:
                raise TimeoutError
            answer = pipe.read()
        outcome = pickle.loads(answer) if answer else ChildProcessError("a process of the trial was killed")
        if isinstance(outcome, ChildProcessError):
            raise outcome
        return cast(Result, outcome)

    return result


def on_demand(work: Callable[[], Result]) -> Callable[[Optional[float]], Result]:
    """Like `in_background`, but the work begins only with the call. It stays outside of a sandbox that we enter."""
    reader, writer = os.pipe()

    def await_call() -> Result:
        os.read(reader, 1)
        return work()

    result = in_background(await_call)

    def call(seconds: Optional[float]) -> Result:
        os.write(writer, b"\n")
        return result(seconds)

    return call


def mounts() -> Dict[str, List[str]]:
    """The options of the last mount at each path."""
    with open("/proc/self/mountinfo", "rb") as file:
        rows = [os.fsdecode(line).split(" ")[4:6] for line in file]
    return {
        re.sub(r"\\([0-7]{3})", lambda match: chr(int(match.group(1), 8)), escaped): options.split(",")
        for escaped, options in rows
    }


def make_read_only(target: str, options: List[str]) -> None:
    mount("none", target, MS_REMOUNT | MS_BIND | MS_RDONLY | sum(KEPT_FLAGS.get(option, 0) for option in options))


def is_within(path: str, folder: str) -> bool:
    return f"{path}/".startswith(folder.rstrip("/") + "/")


def make_read_only_except(scratch: str) -> None:
    """Makes every mount read-only, and mounts an empty file system at `scratch`, which ends with the namespace."""
    for target, options in mounts().items():
        try:
            make_read_only(target, options)
        except OSError:
            # A mount that another one covers cannot be reached, by Postfix either.
            if target == "/":
                raise
    # smtpd refuses mail unless the free space exceeds message_size_limit. The size is a limit, and reserves nothing.
    mount("tmpfs", scratch, 0, b"tmpfs", b"mode=755,size=1024g")


def replace_paths(replacements: Dict[str, str], scratch: str) -> None:
    """Shows at each path the file or folder that it maps to. The path need not exist, but its parent must."""
    for parent in sorted({os.path.dirname(path) for path in replacements if not os.path.exists(path)}):
        added = {path: source for path, source in replacements.items() if os.path.dirname(path) == parent}
        mirror_folder(parent, added, scratch)
    for path, source in sorted(replacements.items()):
        mount(source, path, MS_BIND)


def mirror_folder(folder: str, added: Dict[str, str], scratch: str) -> None:
    """Covers a folder with one that has the same entries, and mount points for the added paths."""
    mirror = tempfile.mkdtemp(dir=scratch)
    copy_permissions(folder, mirror)
    for path, source in added.items():
        make_mount_point(os.path.join(mirror, os.path.basename(path)), source)
    for entry in list(os.scandir(folder)):
        target = os.path.join(mirror, entry.name)
        if entry.path in added:
            continue
        with contextlib.suppress(FileNotFoundError):
            if entry.is_symlink():
                os.symlink(os.readlink(entry.path), target)
            else:
                make_mount_point(target, entry.path)
                mount(entry.path, target, MS_BIND | MS_REC)
    mount(mirror, folder, MS_BIND | MS_REC)


def make_mount_point(path: str, source: str) -> None:
    if os.path.isdir(source):
        os.mkdir(path)
    else:
        open(path, "x").close()


def copy_permissions(source: str, target: str) -> None:
    set_permissions(os.stat(source), target)


def set_permissions(found: os.stat_result, target: str) -> None:
    os.chown(target, found.st_uid, found.st_gid)
    os.chmod(target, stat.S_IMODE(found.st_mode))


def copy_file(source: str, target: str) -> os.stat_result:
    """Returns the status of the file that was copied."""
    try:
        with open_regular(source) as opened:
            opened.copy_to(target)
    except Refused as refusal:
        raise Refused(f"{source} was not read, because {refusal}") from None
    return opened.status


def copy_with_parents(source: str, target: str) -> None:
    """Copies a file, and the folders above it that are missing, with their permissions."""
    copy_folders(os.path.dirname(source), os.path.dirname(target))
    found = copy_file(source, target)
    set_permissions(found, target)
    os.utime(target, ns=(found.st_atime_ns, found.st_mtime_ns))


def copy_folders(source: str, target: str) -> None:
    if not os.path.isdir(target):
        copy_folders(os.path.dirname(source), os.path.dirname(target))
        os.mkdir(target)
        copy_permissions(source, target)


@contextlib.contextmanager
def private_network(address: str = "") -> Iterator[None]:
    """Within the block, the only interface is a loopback interface, which also has the address, if any."""
    with open("/proc/self/ns/net") as network_of_node:
        system_call("unshare", CLONE_NEWNET)
        try:
            commands = "link set lo up\n"
            commands += f"address add {address} dev lo{' nodad' * (':' in address)}\n" if address else ""
            subprocess.run(["ip", "-batch", "-"], input=commands.encode(), check=True)
            yield
        finally:
            system_call("setns", network_of_node.fileno(), CLONE_NEWNET)
