"""Opens a file whose name or content another user may control, without lending that user our rights.

A user chooses the file behind a name by writing that name into a list, or by placing a link on its way. The file is
opened only if each user who has such a choice could read it too. The path is resolved here, one name at a time, so that
the file which was checked is the one that is read.
"""

import contextlib
import errno
import grp
import os
import pwd
import stat
import tempfile
from typing import BinaryIO, FrozenSet, Iterator, List, NamedTuple, Optional, Set, Tuple

# Each is "user UID", "group GID" or EVERYONE. Root, and the account that runs this program, are never among them.
Users = FrozenSet[str]
EVERYONE = "everyone"
NO_USERS: Users = frozenset()

# A Python that was built for an old C library lacks this name.
O_PATH = getattr(os, "O_PATH", 0o10000000)
MAX_LINKS = 40
MAX_COPIED_BYTES = 256 << 20
BLOCK_BYTES = 1 << 20


class Refused(OSError):
    """Another user has chosen a file that must not be read for them. The message can follow "because"."""


class Irregular(OSError):
    """The path leads to a folder, a FIFO, a device or a file of the kernel, which may block or have no end."""


class Opened(NamedTuple):
    file: BinaryIO
    status: os.stat_result
    # The path of the file, with all links resolved.
    real_path: str
    # The folders that the real path leads through.
    folders: List[os.stat_result]
    # Who can change or replace the file.
    keepers: Users
    # Who has a say in the content: the keepers, and those who have chosen the file.
    authors: Users

    def blocks(self, limit: int) -> Iterator[bytes]:
        """Ends at the size that the file had when it was opened, so that a writer cannot keep the reader busy."""
        left = min(limit, self.status.st_size - self.file.tell())
        while left > 0:
            block = self.file.read(min(left, BLOCK_BYTES))
            if not block:
                return
            left -= len(block)
            yield block

    def read(self, limit: int) -> bytes:
        return b"".join(self.blocks(limit))

    def copy_to(self, target: str) -> None:
        """Only we can read the copy."""
        if self.authors and self.status.st_size > MAX_COPIED_BYTES:
            raise Refused(f"{describe_users(self.authors)} controls it, and it is too large")
        with open(os.open(target, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600), "wb") as copy:
            copy.writelines(self.blocks(self.status.st_size))


def owner_of(found: os.stat_result) -> Set[str]:
    return set() if found.st_uid in (0, os.geteuid()) else {f"user {found.st_uid}"}


def writers_of(found: os.stat_result) -> Set[str]:
    writers = owner_of(found)
    if found.st_mode & stat.S_IWGRP and found.st_gid not in (0, os.getegid()):
        writers.add(f"group {found.st_gid}")
    if found.st_mode & stat.S_IWOTH:
        writers.add(EVERYONE)
    return writers


def replacers_of(entry: os.stat_result, folder: os.stat_result) -> Set[str]:
    """In a sticky folder such as /tmp, only the owners of the entry and of the folder can replace an entry."""
    return owner_of(folder) | owner_of(entry) if folder.st_mode & stat.S_ISVTX else writers_of(folder)


def with_groups(user: str) -> Set[str]:
    """The user, the groups of that user, and EVERYONE."""
    kind, _, number = user.partition(" ")
    groups: List[int] = []
    with contextlib.suppress(KeyError):
        if kind == "user":
            entry = pwd.getpwuid(int(number))
            groups = os.getgrouplist(entry.pw_name, entry.pw_gid)
    return {user, EVERYONE, *(f"group {one}" for one in groups)}


def could_read(user: str, found: os.stat_result, folders: List[os.stat_result]) -> bool:
    """Judges by owners and modes, and not by ACLs. An owner counts as a reader, because they can change the mode."""
    names = with_groups(user)

    def permits(one: os.stat_result, others_bit: int) -> bool:
        bit = others_bit << 3 if f"group {one.st_gid}" in names else others_bit
        return user == f"user {one.st_uid}" or bool(one.st_mode & bit)

    is_reachable = all(permits(folder, stat.S_IXOTH) for folder in folders)
    return user == f"user {found.st_uid}" or (is_reachable and permits(found, stat.S_IROTH))


def describe_users(users: Users) -> str:
    def describe(user: str) -> str:
        kind, _, name = user.partition(" ")
        if user == EVERYONE:
            return "any user"
        with contextlib.suppress(KeyError):
            name = pwd.getpwuid(int(name)).pw_name if kind == "user" else grp.getgrgid(int(name)).gr_name
        return f"the {kind} {name}"

    return " or ".join(map(describe, sorted(users)))


class Place(NamedTuple):
    """A folder or a file that is located with O_PATH, which neither waits for a FIFO nor opens a device."""

    descriptor: int
    status: os.stat_result
    name: str
    # Who can put something else at its path.
    replacers: Set[str]


def locate(path: str, root: str, stack: contextlib.ExitStack) -> Tuple[List[Place], Set[str]]:
    """Returns the places from the root to the file, and who controls a link that was followed."""

    def place(name: str, parent: Optional[Place] = None) -> Place:
        flags, folder = (O_PATH | os.O_NOFOLLOW, parent.descriptor) if parent else (O_PATH, None)
        descriptor = os.open(name, flags, dir_fd=folder)
        stack.callback(os.close, descriptor)
        found = os.fstat(descriptor)
        return Place(
            descriptor, found, name, parent.replacers | replacers_of(found, parent.status) if parent else set()
        )

    if not path.startswith("/") or "\0" in path:
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)
    way, names, links = [place(root)], path.split("/")[::-1], 0
    choosers: Set[str] = set()
    while names:
        name = names.pop()
        if name == "..":
            way = way[:-1] or way
        elif name not in ("", "."):
            entry = place(name, way[-1])
            if not stat.S_ISLNK(entry.status.st_mode):
                way.append(entry)
                continue
            links += 1
            if links > MAX_LINKS:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
            target = os.readlink("", dir_fd=entry.descriptor)
            choosers |= entry.replacers
            names += target.split("/")[::-1]
            way = way[:1] if target.startswith("/") else way
    return way, choosers


@contextlib.contextmanager
def open_regular(path: str, named_by: Users = NO_USERS, root: str = "/") -> Iterator[Opened]:
    """`named_by` has the authors of the file in which the path stands. Any failure is an OSError."""
    with contextlib.ExitStack() as stack:
        way, choosers = locate(path, root, stack)
        last, folders = way[-1], [one.status for one in way[:-1]]
        real_path = "/" + "/".join(one.name for one in way[1:])
        if not stat.S_ISREG(last.status.st_mode) or real_path.startswith(("/proc/", "/sys/")):
            raise Irregular("it is not a regular file")
        if last.status.st_nlink > 1:
            # Whoever can write to the folder may have made this hard link.
            choosers |= last.replacers | writers_of(folders[-1])
        for users, choice in ((named_by, "a file that names it"), (choosers, "a link that leads to it")):
            unable = frozenset(user for user in users if not could_read(user, last.status, folders))
            if unable:
                raise Refused(f"{describe_users(unable)} controls {choice}, but may not read it")
        # The owner of a file can delay its opening with a lease. A rollout does so on purpose.
        flags = os.O_RDONLY | (os.O_NONBLOCK if owner_of(last.status) else 0)
        file = stack.enter_context(open(os.open(f"/proc/self/fd/{last.descriptor}", flags), "rb"))
        keepers = frozenset(last.replacers | writers_of(last.status))
        yield Opened(file, os.fstat(file.fileno()), real_path, folders, keepers, keepers | choosers | named_by)


def read_regular(path: str, limit: int, named_by: Users = NO_USERS) -> bytes:
    """Returns the start of the file, up to the limit."""
    with open_regular(path, named_by) as opened:
        return opened.read(limit)


def path_for_tools(opened: Opened, scratch: str, ending: str = "") -> str:
    """Returns a path at which another program finds this very file. It ends with `ending`.

    That is the path of a copy below `scratch`, unless no other user can change what the real path leads to.
    """
    if not opened.authors and opened.real_path.endswith(ending):
        return opened.real_path
    copy = os.path.join(tempfile.mkdtemp(dir=scratch), "table" + ending)
    opened.copy_to(copy)
    # Postfix waits until a file that was just written is a second old.
    os.utime(copy, (0, 0))
    return copy
