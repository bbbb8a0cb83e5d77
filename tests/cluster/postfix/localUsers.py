"""Watches what appears on a node from now on, and asks the kernel what other users may do with it.

Whatever is new counts as the package's, unless FOREIGN names it. On SIGTERM, this looks at the whole node once more,
and writes its findings to the file that is its argument.
"""

import contextlib
import json
import os
import pwd
import re
import signal
import socket
import sys
import time
from typing import Dict, Iterator, List, Set, Tuple

USERS = ("nobody", "postfix", "operator")
VOLATILE = ("/run", "/tmp", "/var/tmp", "/dev/shm")
LIMIT_SECONDS = 1800
# What the cluster stack, Postfix and the system make for themselves.
FOREIGN = re.compile(
    r"/(proc|sys|dev(?!/shm))(/|$)|/dev/shm/qb-|/var/(log|cache|lib/(pacemaker|corosync|pcsd|postfix|systemd))(/|$)"
    r"|/var/spool/postfix/|/run/(user|log/|crm|sshd|motd|systemd/(?!system/|transient/))"
    r"|/run/pulumi-pacemaker-hops/\w+/trial-\w+/(queue/|data(/|$))"
)
# systemd and Postfix's daemons read these. Nothing locks them.
PUBLISHED = re.compile(r"/run/systemd/|/run/pulumi-pacemaker-(drain|hops/\w+/trial-\w+(/queue)?$)")
# The daemons of a trial of the next hops pass through these. The lock and the record in them must stay closed.
PASSAGES = re.compile(r"/run/pulumi-pacemaker-hops(/\w+)?$")


def walk(path: str) -> Iterator[str]:
    if FOREIGN.match(path):
        return
    yield path
    if not os.path.islink(path):
        with contextlib.suppress(OSError):
            for name in os.listdir(path):
                yield from walk(os.path.join(path, name))


def users_who_may(path: str, mode: int) -> List[str]:
    def may(user: pwd.struct_passwd) -> bool:
        child = os.fork()
        if child == 0:
            os.initgroups(user.pw_name, user.pw_gid)
            os.setgid(user.pw_gid)
            os.setuid(user.pw_uid)
            os._exit(0 if os.access(path, mode) else 1)
        return os.waitpid(child, 0)[1] == 0

    return [name for name in USERS if may(pwd.getpwnam(name))]


def read(path: str) -> str:
    with open(path, errors="replace") as file:
        return file.read()


def descriptors_of_root() -> Iterator[Tuple[str, str, str]]:
    """Yields the command line of the process, what the descriptor leads to, and the kernel's notes on it."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            command = read(f"/proc/{pid}/cmdline").replace("\0", " ")
            # The package's programs are scripts.
            is_script = re.match(r"\S*(sh|python[\d.]*|flock) ", command) and "pcsd" not in command[:100]
            if is_script and os.stat(f"/proc/{pid}").st_uid == 0:
                for number in os.listdir(f"/proc/{pid}/fd"):
                    with contextlib.suppress(OSError):
                        yield command, os.readlink(f"/proc/{pid}/fd/{number}"), read(f"/proc/{pid}/fdinfo/{number}")


class Watch:
    def __init__(self) -> None:
        self.old = {path for folder in ("/", "/dev/shm") for path in walk(folder)}
        self.judged: Set[Tuple[str, int, int, int]] = set()
        self.found: Dict[str, Set[str]] = {"paths": set(), "locks": set(), "problems": set()}

    def refuse(self, path: str, mode: int, verb: str) -> None:
        users = users_who_may(path, mode)
        if users:
            self.found["problems"].add(f"{', '.join(users)} can {verb} {path}")

    def look_at_files(self, *folders: str) -> None:
        for path in (one for folder in folders for one in walk(folder) if one not in self.old):
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(path)
                key = (path, status.st_mode, status.st_uid, status.st_gid)
                if key in self.judged or os.path.islink(path):
                    continue
                self.judged.add(key)
                self.found["paths"].add(path)
                self.refuse(path, os.W_OK, "write")
                if path.startswith(VOLATILE) and not PUBLISHED.match(path):
                    self.refuse(path, os.R_OK, "lock")
                    if os.path.isdir(path) and not PASSAGES.match(path):
                        self.refuse(path, os.X_OK, "enter")

    def look_at_processes(self) -> None:
        """A lock is found by its descriptor, because /proc/locks leaves out one whose flock(1) has exited."""
        # A socket that has been accepted has the name of its listener, which is found too.
        rows = [line.split() for line in read("/proc/net/unix").splitlines()]
        abstract = {f"socket:[{row[6]}]": row[7] for row in rows if len(row) > 7 and row[7].startswith("@")}
        for command, target, notes in descriptors_of_root():
            if target in abstract:
                self.found["problems"].add(f"anybody can take the name {abstract[target]} of {command[:80]}")
            if re.search(r"lock:.*(FLOCK|POSIX|OFDLCK)", notes) and target not in self.found["locks"]:
                self.found["locks"].add(target)
                if not FOREIGN.match(target):
                    self.refuse(target, os.R_OK, "lock")


def main() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    watch, end = Watch(), time.monotonic() + LIMIT_SECONDS
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    while time.monotonic() < end and not signal.sigtimedwait([signal.SIGTERM], 0.1):
        watch.look_at_files(*VOLATILE)
        watch.look_at_processes()
    watch.look_at_files("/", "/dev/shm")
    watch.look_at_processes()
    with open(sys.argv[1], "w") as file:
        json.dump({name: sorted(values) for name, values in watch.found.items()}, file)


main()
