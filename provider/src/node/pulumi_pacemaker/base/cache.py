"""Keeps the answers of Pacemaker and Postfix from one monitor to the next."""

import os
import time
from typing import Any, Callable, Dict, Tuple, TypeVar, cast

# Entries also expire, because an answer can change while its stamp does not, as with a date rule in the CIB.
MAX_AGE_SECONDS = 120

Value = TypeVar("Value")


def stamp_of(*paths: str) -> object:
    """A value that changes when one of the files does."""
    return [
        (one.st_dev, one.st_ino, one.st_size, one.st_ctime_ns) for one in map(os.stat, filter(os.path.exists, paths))
    ]


class Cache:
    def __init__(self) -> None:
        self.entries: Dict[str, Tuple[object, float, Any]] = {}

    def get(self, name: str, stamp: object, read: Callable[[], Value]) -> Value:
        entry, now = self.entries.get(name), time.monotonic()
        if entry is None or entry[0] != stamp or now > entry[1]:
            entry = self.entries[name] = (stamp, now + MAX_AGE_SECONDS, read())
        return cast(Value, entry[2])
