"""Finds the lists of recipients that would lose most of their entries. Postfix would refuse the mail of those."""

import collections
import contextlib
import itertools
import os
import re
from typing import Dict, List, Optional, Pattern, Set

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.postfix.configuration import Configuration
from pulumi_pacemaker.postfix.entries import differing_parts
from pulumi_pacemaker.trial.harms import name_of_harm

LISTS = ("local_recipient_maps", "relay_recipient_maps", "virtual_alias_maps", "virtual_mailbox_maps")
TABLE = r"\b(?:hash|btree|lmdb|cdb|dbm|sdbm|texthash|regexp|pcre):(/[^\s,{}]+)|\b(inline:\{(?:[^{}]|\{[^{}]*\})*\})"
ACCESS_TABLE = rf"\bcheck_recipient_access[\s,]+(?:proxy:)?(?:{TABLE})"
# An access table is a list of recipients as far as it lets them pass.
PASSING = rb"(?=\s+(?:ok|dunno|permit\w*)\b)"
# With fewer, the loss of a domain's recipients from a longer list is ordinary work.
LEAST_OF_DOMAIN = 10
MOST_BYTES = 1 << 30


def lists_in(configuration: Configuration) -> Dict[str, str]:
    """By the path of each table, or the text of an inline one: the parameter or the restriction that names it."""
    found = {}
    for name, value in sorted({pair for one in configuration.services for pair in one.settings.items()}):
        for path, inline in re.findall(TABLE if name in LISTS else ACCESS_TABLE, value):
            found[os.path.normpath(path) if path else inline] = name if name in LISTS else "check_recipient_access"
    return found


def source_of(table: str, root: str = "") -> bytes:
    """A new file is below `root`."""
    if not table.startswith("/"):
        entries = re.findall(r"\{\s*([^{}]*)\}|([^\s,{}]+)", table[len("inline:{") : -1])
        return os.fsencode("\n".join((braced or plain).replace("=", " ", 1) for braced, plain in entries))
    with contextlib.suppress(OSError):
        return read_regular(root + table if os.path.isfile(root + table) else table, MOST_BYTES)
    return b""


def key_pattern(use: str, domain: bytes = b"") -> Pattern[bytes]:
    key = rb"[^\s@]*@" + re.escape(domain) + rb"(?!\S)" if domain else rb"\S+"
    return re.compile(rb"(?mi)^(?!#)" + key + (b"" if use in LISTS else PASSING))


def recipients_in(source: bytes, use: str) -> Set[bytes]:
    return set(key_pattern(use).findall(source.lower()))


def by_domain(keys: Set[bytes]) -> Dict[bytes, int]:
    return collections.Counter(key.partition(b"@")[2] for key in keys)


def describe_loss(lost: Set[bytes], before: Set[bytes], is_emptied: bool) -> Optional[str]:
    # The only entry of a list may be replaced.
    if len(lost) * 2 > len(before) and (len(lost) > 1 or is_emptied):
        return f"{len(lost)} of its {len(before)} entries"
    before_of = by_domain(before)
    for domain, count in sorted(by_domain(lost).items()):
        if domain and count >= LEAST_OF_DOMAIN and count * 2 > before_of[domain]:
            return f"{count} of its {before_of[domain]} entries for one domain"
    return None


def is_small_change(table: str, use: str, root: str) -> bool:
    """Decides the usual change of a large table without parsing all of it."""
    if not table.startswith("/") or not os.path.isfile(root + table):
        return True
    old = source_of(table)
    before, after = (recipients_in(part, use) for part in differing_parts(old, source_of(table, root)))
    lost = before - after

    def is_at_most_half(domain: bytes, count: int) -> bool:
        first = itertools.islice(key_pattern(use, domain).finditer(old), 2 * count)
        return len({found.group().lower() for found in first}) == 2 * count

    of_domains = [(domain, count) for domain, count in by_domain(lost).items() if domain and count >= LEAST_OF_DOMAIN]
    return all(itertools.starmap(is_at_most_half, [(b"", len(lost)), *of_domains]))


def judge_recipients(old: Configuration, new: Configuration, root: str) -> List[Finding]:
    findings, lists = [], lists_in(new)
    for table, use in lists_in(old).items():
        if table in lists and is_small_change(table, use, root):
            continue
        before = recipients_in(source_of(table), use)
        # An entry may move to another table.
        after = {key for other, its_use in lists.items() for key in recipients_in(source_of(other, root), its_use)}
        lost = before - after
        loss = describe_loss(lost, before, not after)
        if loss:
            what = f"{table if table.startswith('/') else 'An inline table'} in {use} would lose {loss}"
            why = "" if table in lists or not table.startswith("/") else ", because it would no longer be named"
            name = name_of_harm("lost-recipients", [use.encode(), *sorted(lost)])
            findings.append(Finding("lost-recipients", name, [f"{OWN_WORDS}{what}{why}."]))
    return findings
