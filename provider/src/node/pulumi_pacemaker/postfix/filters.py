"""Finds the content filters that queued messages still have to pass. Postfix writes the filter into the queue file."""

import json
import os
import sys
from typing import Iterator, Set, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.postfix.instance import folder_of, setting
from pulumi_pacemaker.postfix.queued import messages, read_start


def envelope_of(content: bytes) -> Iterator[Tuple[bytes, bytes]]:
    """The records before the text. Each has a type, a length in groups of seven bits, and its data."""
    position = 0
    while position < len(content) and content[position] != ord("M"):
        kind, length = content[position : position + 1], 0
        position += 1
        for group, byte in enumerate(content[position : position + 4]):
            length |= (byte & 0x7F) << 7 * group
            position += 1
            if byte < 0x80:
                break
        yield kind, content[position : position + length]
        position += length


def queued_filters(directory: str) -> Set[str]:
    """Each filter as "transport:nexthop". A message in maildrop has none yet."""
    queued = messages(directory, "incoming", "active", "deferred", "hold")
    records = (record for message in queued for record in envelope_of(read_start(message.path)))
    return {os.fsdecode(data) for kind, data in records if kind == b"L" and data}


def main() -> None:
    """Prints the filters in the queue of the given unit's Postfix."""
    cache = Cache()
    folder = folder_of(sys.argv[1], cache)
    print(json.dumps(sorted(queued_filters(setting(folder, "queue_directory", cache)) if folder else [])))
