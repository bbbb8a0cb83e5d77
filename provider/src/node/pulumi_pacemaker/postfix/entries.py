"""Finds the entries that a new source of a lookup table gains, loses and changes."""

import collections
import itertools
import re
from typing import Counter, Dict, List, NamedTuple, Optional, Tuple

# An entry begins in the first column. An indented line continues it, also after comments and blank lines.
ENTRY_START = re.compile(rb"(?m)^[^\s#]")
COMMENT = re.compile(rb"(?m)^[ \t]*#.*")
ENTRY = re.compile(rb'(?m)^((?:"(?:[^"\\\n]|\\.)*"|\S)+)(.*(?:\n(?=\s).*)*)')
# A pattern may have spaces between its delimiters.
RULE = re.compile(rb"(?m)^((?:if\s+)?!?([^\w\s])(?:\\.|(?!\2)[^\\\n])*\2\S*|\S+)(.*(?:\n(?=\s).*)*)")


class EntryChanges(NamedTuple):
    # The number of entries in the old source.
    before: int
    gained: int
    lost: int
    changed: int


def equal_length(old: bytes, new: bytes, is_from_end: bool) -> int:
    """Returns how many bytes the two have in common at their start or at their end."""
    length, most, step = 0, min(len(old), len(new)), 1 << 20

    def piece(text: bytes) -> bytes:
        return text[len(text) - length - step : len(text) - length] if is_from_end else text[length : length + step]

    while step:
        if length + step <= most and piece(old) == piece(new):
            length += step
        else:
            step //= 2
    return length


def differing_parts(old: bytes, new: bytes) -> Tuple[bytes, bytes]:
    """Leaves out the equal entries at the start and at the end, so that a small change of a large table is cheap."""
    start = equal_length(old, new, False)
    while start:
        start = old.rfind(b"\n", 0, start - 1) + 1
        if ENTRY_START.match(old, start):
            break
    common_end = min(equal_length(old, new, True), len(old) - start, len(new) - start)
    next_entry = ENTRY_START.search(old, len(old) - common_end + 1)
    tail = len(old) - next_entry.start() if next_entry else 0
    return old[start : len(old) - tail], new[start : len(new) - tail]


def entries_of(source: bytes) -> Dict[bytes, bytes]:
    """Postfix ignores the case of a key, and the colon of an alias is no part of its name."""
    found = ENTRY.finditer(COMMENT.sub(b"", source))
    return {one.group(1).lower().rstrip(b":"): b" ".join(one.group(2).split()) for one in found}


def rules_of(source: bytes) -> Dict[bytes, bytes]:
    """Like `entries_of`, for a table of patterns. A repeated one, such as "endif", gets a number after a line break."""
    rules: Dict[bytes, bytes] = {}
    seen: Counter[bytes] = collections.Counter()
    for one in RULE.finditer(COMMENT.sub(b"", source)):
        pattern = one.group(1)
        seen[pattern] += 1
        rules[b"%s\n%d" % (pattern, seen[pattern])] = b" ".join(one.group(3).split())
    return rules


def differing_entries(old: bytes, new: bytes, has_patterns: bool) -> Tuple[Dict[bytes, bytes], ...]:
    return tuple(map(rules_of if has_patterns else entries_of, differing_parts(old, new)))


def count_changes(old: bytes, new: bytes, has_patterns: bool = False) -> EntryChanges:
    """The result has no key and no value."""
    count = len(ENTRY_START.findall(old))
    if not old or not new:
        return EntryChanges(count, len(ENTRY_START.findall(new)), count, 0)
    before, after = differing_entries(old, new, has_patterns)
    return EntryChanges(
        count,
        sum(key not in before for key in after),
        sum(key not in after for key in before),
        sum(before.get(key, value) != value for key, value in after.items()),
    )


def list_changes(
    old: bytes, new: bytes, has_patterns: bool, most: int
) -> List[Tuple[bytes, Optional[bytes], Optional[bytes]]]:
    """Returns keys with their old and new values. Those that are lost or changed come first."""
    before, after = differing_entries(old, new, has_patterns)
    keys = itertools.chain(
        (key for key, value in before.items() if after.get(key) != value), (key for key in after if key not in before)
    )
    return [(key.split(b"\n")[0], before.get(key), after.get(key)) for key in itertools.islice(keys, most)]
