"""Finds the tables and files that a configuration names, and reduces each to digests that nodes can be compared by."""

import contextlib
import hashlib
import os
import re
import subprocess
from typing import Dict, Iterator, List, NamedTuple, Optional, Sequence, Set, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.opening import NO_USERS, Opened, Refused, Users, describe_users, open_regular, path_for_tools
from pulumi_pacemaker.base.written import MAX_REREAD_BYTES, recorded_digest
from pulumi_pacemaker.postfix.planned import logical_lines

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
# Of the files that other users control, no more than this is read in all.
MAX_FOREIGN_FILES = 2000
MAX_FOREIGN_BYTES = 128 << 20

Digests = Dict[str, List[str]]


class Use(NamedTuple):
    path: str
    # A table type, or one of the kinds above.
    kind: str


class Text(NamedTuple):
    content: str
    authors: Users = NO_USERS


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
    if "/" not in text:
        return []
    entries = "\n".join(logical_lines(text))
    if kind == LIST:
        return list(uses_in(entries, LIST))
    return [Use(os.path.normpath(path), RECIPIENTS) for path in re.findall(r'(?i):include:\s*(/[^\s,"]+)', entries)]


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode("utf-8", "surrogateescape")).hexdigest()


def sha256_of_file(opened: Opened) -> str:
    digest = hashlib.sha256()
    for block in opened.blocks(opened.status.st_size):
        digest.update(block)
    return digest.hexdigest()


def is_missing(path: str) -> bool:
    """A file in a folder that this user may not search is not known to be missing."""
    try:
        os.stat(path)
    except OSError as error:
        return isinstance(error, (FileNotFoundError, NotADirectoryError))
    except ValueError:
        # A list may name a path with a null byte.
        return True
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
        self.built: Dict[str, Text] = {}
        # The paths of the files that count by their recorded digest.
        self.recorded: Set[str] = set()
        self.unbuilt = unbuilt
        # Why a file was not read, or the files that it names, by path.
        self.omissions: Dict[str, str] = {}
        self.foreign_bytes = 0

    def digest_all(self, uses: Sequence[Use]) -> Dict[str, Optional[Digests]]:
        """Returns a SetupFile (mail/comparison/model/sync.ts) for each of the files, and for those that they name."""
        found: Dict[str, Optional[Digests]] = {}
        # What only root has named comes first, so that another user's list cannot change how it is read.
        own = [(use, NO_USERS) for use in uses]
        foreign: List[Tuple[Use, Users]] = []
        queued: Set[Tuple[Use, Users]] = set()
        unread: Set[str] = set()
        while own or foreign:
            use, named_by = (own or foreign).pop(0)
            # A file that one user may not read can be in the list of another one, who may.
            if use.path in found and use.path not in unread:
                continue
            self.omissions.pop(use.path, None)
            found[use.path], text = self.digest(use, named_by)
            unread.discard(use.path)
            if use.path in self.omissions and not text.content:
                unread.add(use.path)
            nested = [(one, text.authors) for one in dict.fromkeys(nested_uses(text.content, use.kind))]
            nested = [one for one in nested if one not in queued]
            if not text.authors:
                own += nested
            elif len(queued) + len(nested) > MAX_FOREIGN_FILES:
                self.omissions[use.path] = f"{describe_users(text.authors)} controls it, and it names too many files"
            else:
                queued.update(nested)
                foreign += nested
        return found

    def digest(self, use: Use, named_by: Users = NO_USERS) -> Tuple[Optional[Digests], Text]:
        """Also returns the text of the file, which is empty if it was not read."""
        path, kind = use
        if path in self.declared:
            return {"source": ["declared"]}, Text(self.declared[path])
        # Postfix 3.11 may open a table under another type than the one that is named.
        endings = BUILT.values() if kind in BUILT and use not in self.unbuilt else [""]
        if all(is_missing(path + ending) for ending in endings):
            return None, Text("")
        digests: Digests = {}
        text = Text("")
        with self.noting_refusal(path), open_regular(path, named_by) as opened:
            recorded = recorded_digest(opened)
            if recorded:
                self.recorded.add(path)
                return {"source": [recorded]}, text
            self.count(opened)
            if opened.status.st_size > MAX_PARSED_BYTES:
                digests["source"] = [sha256_of_file(opened)]
            else:
                content = opened.read(MAX_PARSED_BYTES).decode("utf-8", "surrogateescape")
                text = Text(content, opened.authors)
                # Another node may have only the recorded digest of the same bytes.
                of_bytes = [sha256(content)] if kind == BYTES or opened.status.st_size > MAX_REREAD_BYTES else []
                of_entries = [] if kind == BYTES else self.of_entries(self.entries(content, kind), kind)
                digests["source"] = of_entries + of_bytes
        if kind == BYTES:
            digests["certificates"] = CERTIFICATE.findall(text.content)[:1]
        built = self.built_entries(use, named_by)
        if built is not None:
            self.built[path] = built
            digests["built"] = self.of_entries(built.content.split("\n"), kind)
        return digests, text

    @contextlib.contextmanager
    def noting_refusal(self, path: str) -> Iterator[None]:
        """A file that cannot be read has no digest."""
        with contextlib.suppress(OSError):
            try:
                yield
            except Refused as refusal:
                self.omissions[path] = str(refusal)

    def count(self, opened: Opened) -> None:
        if opened.authors:
            if self.foreign_bytes + opened.status.st_size > MAX_FOREIGN_BYTES:
                limit = f"only {MAX_FOREIGN_BYTES >> 20} MiB of such files are read"
                raise Refused(f"{describe_users(opened.authors)} controls it, and {limit}")
            self.foreign_bytes += opened.status.st_size

    @staticmethod
    def entries(text: str, kind: str) -> List[str]:
        if kind in (LIST, RECIPIENTS):
            return re.findall(r"[^\s,]+", re.sub(r"(?m)^\s*#.*", "", text))
        return logical_lines(text)

    def built_entries(self, use: Use, named_by: Users) -> Optional[Text]:
        """Postfix answers from the built table, which may be older than its source, or have none."""
        if use.kind not in BUILT:
            return None
        ending = BUILT[use.kind]
        with contextlib.suppress(subprocess.SubprocessError), self.noting_refusal(use.path):
            with open_regular(use.path + ending, named_by) as opened:
                if opened.status.st_size > MAX_PARSED_BYTES:
                    return None
                self.count(opened)
                table = path_for_tools(opened, self.tools_folder, ending)[: -len(ending)]
            argv = ["/usr/sbin/postmap", "-c", self.tools_folder, "-s", f"{use.kind}:{table}"]
            output = subprocess.check_output(argv, stderr=subprocess.DEVNULL, timeout=scaled(10))
            lines = output.decode("utf-8", "surrogateescape").split("\n")
            # postalias adds the time and the host name, for NIS.
            return Text("\n".join(line for line in lines if not line.startswith("YP_")), opened.authors)
        return None

    def of_entries(self, entries: List[str], kind: str) -> List[str]:
        """Returns the digest of the entries as they are, and the one without the node's own name."""
        text = "\n".join(" ".join(entry.split()) for entry in entries)
        texts = [text, self.own_name.sub("\0", text)]
        return [sha256("\n".join(sorted(one.split("\n"))) if kind in UNORDERED else one) for one in texts]
