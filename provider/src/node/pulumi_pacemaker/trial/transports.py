"""Finds the transports that a configuration names and master.cf lacks. Postfix defers all mail for such a transport."""

import contextlib
import os
import re
from typing import Iterator, List, Set, Tuple

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.postfix.configuration import Configuration, items

NAMES_TRANSPORT = re.compile(
    r"content_filter|(address_verify_)?(default|relay|virtual|local|mailbox|fallback)_transport"
)
NAMES_TABLES = re.compile(r"(\w+_)?transport_maps")
# The default of each parameter, and the parameters of which one must be set for it to be used.
DEFAULTS = {
    "default_transport": ("smtp", ("myhostname",)),
    "local_transport": ("local", ("mydestination",)),
    "relay_transport": ("relay", ("relay_domains",)),
    "virtual_transport": ("virtual", ("virtual_mailbox_domains", "virtual_mailbox_maps")),
}
# The lines of a table's source by its type, with the result as the group.
PLAIN_ENTRY = re.compile(r"(?m)^[^\s#]\S*\s+(\S+)")
PATTERN_ENTRY = re.compile(r"(?m)^!?/(?:\\.|[^/\n])*/\w*[ \t]+([^\s!]\S*)")
ENTRIES = {
    **dict.fromkeys(("hash", "btree", "lmdb", "cdb", "dbm", "texthash"), PLAIN_ENTRY),
    **dict.fromkeys(("regexp", "pcre"), PATTERN_ENTRY),
}
MAX_TABLE_BYTES = 64 << 20


def results_in(tables: str, root: str) -> Iterator[str]:
    """The results of the tables that are files or part of the value. A new file is below `root`."""
    yield from re.findall(r"\bstatic:\{?\s*([^\s,{}]+)", tables)
    for entries in re.findall(r"\binline:\{((?:[^{}]|\{[^{}]*\})*)\}", tables):
        yield from re.findall(r"(?:^|[\s,{])[^\s,={}]+\s*=\s*([^\s,{}]+)", entries)
    for kind, path in re.findall(r"\b(" + "|".join(ENTRIES) + r"):(/[^\s,{}]+)", tables):
        with contextlib.suppress(OSError):
            content = read_regular(root + path if os.path.isfile(root + path) else path, MAX_TABLE_BYTES)
            # The last line may be cut.
            whole = content.rpartition(b"\n")[0] if len(content) == MAX_TABLE_BYTES else content
            yield from ENTRIES[kind].findall(whole.decode("utf-8", "replace").replace("\r\n", "\n"))


def missing_transports(configuration: Configuration, root: str = "") -> Set[Tuple[str, str]]:
    """Each parameter with the name in it that is no service."""
    main = configuration.settings
    values = {
        (name, default) for name, (default, uses) in DEFAULTS.items() if name not in main and any(map(main.get, uses))
    }
    values |= {
        pair for settings in [main, *(one.settings for one in configuration.services)] for pair in settings.items()
    }
    named = {(name, value) for name, value in values if NAMES_TRANSPORT.fullmatch(name)}
    for name, tables in values:
        # In a pipemap, the result of a table may be a key of the next one.
        if NAMES_TABLES.fullmatch(name) and name in configuration.built_in and "pipemap:" not in tables:
            named |= {(name, result) for result in results_in(tables, root) if result.upper() != "DUNNO"}
    services = {one.name for one in configuration.services if one.type == "unix"}
    # An empty name keeps the transport, "retry" defers anyway, and a "$" stands for a part of the recipient.
    known = {"", "retry", *services}
    transports = {(name, (items(value.partition(":")[0]) or [""])[0]) for name, value in named}
    return {(name, one) for name, one in transports if one not in known and "$" not in one}


def judge_transports(missing: Set[Tuple[str, str]], missing_before: Set[Tuple[str, str]]) -> List[Finding]:
    return [
        Finding(
            "transport" if (name, one) in missing_before else "new-transport",
            name,
            [one, OWN_WORDS + "No service of master.cf has that name."],
        )
        for name, one in sorted(missing)
    ]
