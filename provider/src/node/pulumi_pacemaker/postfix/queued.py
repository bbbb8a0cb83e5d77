"""Lists the messages in Postfix's queues by their files, so that it also works if Postfix is stopped or hangs."""

import contextlib
import itertools
import os
import re
import stat
from typing import Iterator, List, NamedTuple, Optional

from pulumi_pacemaker.base.opening import open_regular

# A message passes through these queues in this order, unless it is deferred or on hold.
FLOWING = ("maildrop", "incoming", "active")
# Of a longer queue, `messages` gives a sample.
MOST_FILES = 20000


class Message(NamedTuple):
    queue: str
    path: str
    # When it has entered this queue.
    entered: float
    # When Postfix will try a deferred message again.
    due: float


def files_below(folder: str) -> Iterator[str]:
    return (os.path.join(parent, name) for parent, _, names in os.walk(folder) for name in names)


def regular_files(folder: str) -> Iterator["os.DirEntry[str]"]:
    """Reads only the folders, and follows no link."""
    with contextlib.suppress(FileNotFoundError):
        for entry in os.scandir(folder):
            if entry.is_dir(follow_symlinks=False):
                yield from regular_files(entry.path)
            elif entry.is_file(follow_symlinks=False):
                yield entry


def count(directory: str, *queues: str) -> int:
    """The exact number of messages. Only maildrop and incoming have files that are not complete."""
    total = 0
    for queue in queues:
        for entry in regular_files(os.path.join(directory, queue)):
            with contextlib.suppress(FileNotFoundError):
                total += queue not in ("maildrop", "incoming") or bool(os.lstat(entry.path).st_mode & stat.S_IXUSR)
    return total


def messages(directory: str, *queues: str, is_complete: bool = True) -> Iterator[Message]:
    """Postfix sets the owner's execute bit when it has received all of a message."""
    for queue in queues:
        folder = os.path.join(os.path.realpath(directory), queue)
        for path in itertools.islice(files_below(folder), MOST_FILES):
            try:
                found = os.lstat(path)
            except FileNotFoundError:
                continue
            if stat.S_ISREG(found.st_mode) and bool(found.st_mode & stat.S_IXUSR) == is_complete:
                yield Message(queue, path, found.st_ctime, found.st_mtime)


def read_start(path: str) -> bytes:
    """Reads a regular file whose path has no link: this runs as root, in folders that the user postfix can write to.

    Returns nothing for anything else, and if Postfix has moved or removed the file meanwhile.
    """
    with contextlib.suppress(OSError), open_regular(path) as opened:
        if opened.real_path == path:
            return opened.read(65536)
    return b""


def arrival_in(start: bytes) -> Optional[int]:
    """The first record of the type T in a queue file has the time at which the message arrived."""
    record = re.search(rb"(?s)T.(\d{10}) \d", start)
    return int(record.group(1)) if record else None


def arrival_of(message: Message) -> float:
    return min(arrival_in(read_start(message.path)) or message.entered, message.entered)


class Deferral(NamedTuple):
    recipient: str
    reason: str
    # The enhanced status code, such as 4.4.1.
    status: str


def deferrals_of(directory: str, message: Message) -> List[Deferral]:
    """Why the last attempt has failed, for each recipient. Postfix keeps that in the folder "defer"."""
    directory, name = os.path.realpath(directory), os.path.basename(message.path)
    # Both folders are hashed by default, and then in the same way.
    hashed = os.path.relpath(message.path, os.path.join(directory, message.queue))
    text = b"".join(read_start(os.path.join(directory, "defer", one)) for one in {hashed, name, f"{name[0]}/{name}"})
    records = re.findall(r"(?ms)^recipient=(.*?)$.*?^status=(.*?)$.*?^reason=(.*?)$", text.decode("utf-8", "replace"))
    suspended = "delivery temporarily suspended: "
    return [Deferral(recipient, reason.replace(suspended, "", 1), status) for recipient, status, reason in records]
