"""Opens the files of messages that have been listed, and keeps their queue ids from being reused meanwhile.

A short queue id consists of the microseconds of the arrival and the number of the file's inode. With the second of the
arrival, it identifies one message. While the file is open, no other file gets that inode, and so no other message
gets that id.
"""

import contextlib
import os
import re
from typing import Dict, Iterator, Optional, Sequence

from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix import queued

# This leaves out "ALL", which means every message to postsuper.
QUEUE_ID = re.compile(r"[0-9A-Za-z]{6,}")
# A process may have 1024 open files by default.
BATCH = 500
# A message that moves to another queue can escape a search.
SEARCHES = 3


def pin(path: str, arrival: int) -> Optional[int]:
    """Returns a descriptor of the file, if that has the message which has arrived in this second."""
    with contextlib.suppress(FileNotFoundError), open_regular(path) as opened:
        start = os.pread(opened.file.fileno(), 4096, 0)
        if opened.real_path == path and (queued.arrival_in(start) or int(opened.status.st_mtime)) == arrival:
            return os.dup(opened.file.fileno())
    return None


def batches(directory: str, queues: Sequence[str], arrivals: Dict[str, int]) -> Iterator[Dict[str, int]]:
    """Yields descriptors by queue id, which are open until the next batch. Leaves out the messages that have gone."""
    missing = {name for name in arrivals if QUEUE_ID.fullmatch(name)}
    for _ in range(SEARCHES):
        files = (one for queue in queues for one in queued.regular_files(os.path.join(directory, queue)))
        found = list({one.name: one.path for one in files if one.name in missing}.items()) if missing else []
        for start in range(0, len(found), BATCH):
            with contextlib.ExitStack() as stack:
                batch = {}
                for name, path in found[start : start + BATCH]:
                    descriptor = pin(path, arrivals[name])
                    if descriptor is not None:
                        stack.callback(os.close, descriptor)
                        batch[name] = descriptor
                missing.difference_update(batch)
                if batch:
                    yield batch
