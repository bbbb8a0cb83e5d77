"""Finds the tables and files that a configuration names, and reduces each to digests that nodes can be compared by."""

import contextlib
import hashlib
import os
import re
import subprocess
from typing import Dict, Iterator, List, NamedTuple, Optional, Sequence, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.planned import logical_lines, read_text

BUILT = {"btree": ".db", "cdb": ".cdb", "hash": ".db", "lmdb": ".lmdb"}
UNORDERED = (*BUILT, "dbm", "sdbm", "texthash")
ORDERED = ("cidr", "pcre", "regexp")
SETTINGS = ("ldap", "memcache", "mongodb", "mysql", "pgsql", "sqlite")
# The kinds of a file that has no table type.
LIST = "list"
RECIPIENTS = "recipients"
BYTES = "bytes"

# Postfix writes the files that these parameters name.
WRITTEN = re.compile(r"_cache_(database|map|name)$|^address_verify_map$|^maillog_file$")
PATH = re.compile(r"(?:^|(?<=[\s,{!:]))(?:([a-z][a-z0-9]*):)?(/[^\s,{}]+)")
CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", re.DOTALL)

# A larger table is compared by the bytes of its source, so that a check stays cheap.
MAX_PARSED_BYTES = 4 << 20

Digests = Dict[str, List[str]]


class Use(NamedTuple):
    path: str
    # A table type, or one of the kinds above.
    kind: str


def uses_in(text: str, plain_kind: Optional[str]) -> Iterator[Use]:
    """`plain_kind` is the kind of a path without a table type, or None if such a path is no file to compare."""
    for table_type, path in PATH.findall(text):
        kind = table_type if table_type in (*UNORDERED, *ORDERED, *SETTINGS) else None if table_type else plain_kind
        if kind:
            yield Use(os.path.normpath(path), kind)


def named_uses(settings: Sequence[Tuple[str, str]], list_parameters: Sequence[str]) -> List[Use]:
    written = {path for name, value in settings if WRITTEN.search(name) for _, path in PATH.findall(value)}
    uses: List[Use] = []
    for name, value in settings:
        is_file = re.search(r"_files?$|_CAfile$", name)
        uses += uses_in(value, LIST if name in list_parameters else BYTES if is_file else None)
    return [use for use in uses if use.path not in written]


def nested_uses(text: str, kind: str) -> List[Use]:
    entries = "\n".join(logical_lines(text))
    if kind == LIST:
        return list(uses_in(entries, LIST))
    return [Use(os.path.normpath(path), RECIPIENTS) for path in re.findall(r'(?i):include:\s*(/[^\s,"]+)', entries)]


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "surrogateescape")).hexdigest()


def sha256_of_file(path: str) -> str:
    digest = hashlib.sha256()
    with open(path, "rb") as file:
        for block in iter(lambda: file.read(1 << 20), b""):
            digest.update(block)
    return digest.hexdigest()


def is_missing(path: str) -> bool:
    """A file in a folder that this user may not search is not known to be missing."""
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, (FileNotFoundError, NotADirectoryError))
    return False


class Digester:
    def __init__(self, own_name: str, declared: Dict[str, str], tools_folder: str, unbuilt: Sequence[Use] = ()) -> None:
        """`own_name` is a pattern, and `tools_folder` has a main.cf with which postmap works on any node.

        The tables in `unbuilt` count by their source, because the start of Postfix builds them.
        """
        self.own_name = re.compile(own_name, re.IGNORECASE)
        self.declared = declared
        self.tools_folder = tools_folder
        # The entries of the built tables that were listed, by path.
        self.built: Dict[str, List[str]] = {}
        self.unbuilt = unbuilt

    def digest_all(self, uses: Sequence[Use]) -> Dict[str, Optional[Digests]]:
        """Returns a SetupFile (postfix/sync.ts) for each of the files, and for those that they name."""
        found: Dict[str, Optional[Digests]] = {}
        pending = list(uses)
        while pending:
            use = pending.pop(0)
            if use.path not in found:
                found[use.path], text = self.digest(use)
                pending += nested_uses(text, use.kind)
        return found

    def digest(self, use: Use) -> Tuple[Optional[Digests], str]:
        """Also returns the text of the file, which is empty if it was not read."""
        path, kind = use
        if path in self.declared:
            return {"source": ["declared"]}, self.declared[path]
        # Postfix 3.11 may open a table under another type than the one that is named.
        endings = BUILT.values() if kind in BUILT and use not in self.unbuilt else [""]
        if all(is_missing(path + ending) for ending in endings):
            return None, ""
        digests: Digests = {}
        text = ""
        with contextlib.suppress(OSError):
            if os.path.isfile(path) and os.path.getsize(path) > MAX_PARSED_BYTES:
                digests["source"] = [sha256_of_file(path)]
            elif os.path.isfile(path):
                text = read_text(path)
                digests["source"] = [sha256(text)] if kind == BYTES else self.of_entries(self.entries(text, kind), kind)
        if kind == BYTES:
            digests["certificates"] = CERTIFICATE.findall(text)[:1]
        entries = self.built_entries(use)
        if entries is not None:
            self.built[path] = entries
            digests["built"] = self.of_entries(entries, kind)
        return digests, text

    @staticmethod
    def entries(text: str, kind: str) -> List[str]:
        if kind in (LIST, RECIPIENTS):
            return re.findall(r"[^\s,]+", re.sub(r"(?m)^\s*#.*", "", text))
        return logical_lines(text)

    def built_entries(self, use: Use) -> Optional[List[str]]:
        """Postfix answers from the built table, which may be older than its source, or have none."""
        if use.kind not in BUILT:
            return None
        try:
            if os.path.getsize(use.path + BUILT[use.kind]) > MAX_PARSED_BYTES:
                return None
            argv = ["/usr/sbin/postmap", "-c", self.tools_folder, "-s", f"{use.kind}:{use.path}"]
            output = subprocess.check_output(argv, stderr=subprocess.DEVNULL, timeout=scaled(10))
        except (OSError, subprocess.SubprocessError):
            return None
        # postalias adds the time and the host name, for NIS.
        return [line for line in output.decode("utf-8", "surrogateescape").split("\n") if not line.startswith("YP_")]

    def of_entries(self, entries: List[str], kind: str) -> List[str]:
        """Returns the digest of the entries as they are, and the one without the node's own name."""
        text = "\n".join(" ".join(entry.split()) for entry in entries)
        texts = [text, self.own_name.sub("\0", text)]
        return [sha256("\n".join(sorted(one.split("\n"))) if kind in UNORDERED else one) for one in texts]
