"""Reads where a configuration sends mail, from its parameters, its services and the entries of its tables."""

import hashlib
import os
import re
from typing import Collection, Dict, Iterator, List, NamedTuple, Sequence, Tuple

from pulumi_pacemaker.base.opening import NO_USERS, Irregular, Users, open_regular
from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.digests import MAX_FOREIGN_BYTES, MAX_PARSED_BYTES, ORDERED, UNORDERED, Text
from pulumi_pacemaker.postfix.planned import logical_lines

Settings = Dict[str, str]
# A key in lower case, and its value. An entry that matches a pattern has no key.
Entry = Tuple[str, str]

TABLE = re.compile(r"\b([a-z]+):(\{(?:[^{}]|\{[^{}]*\})*\}|/[^\s,{}]+|(?<=static:)[^\s,{}]+)")
PATTERN_ENTRY = re.compile(r"!?([^\w\s])(?:\\.|(?!\1)[^\\])*\1\S*\s+(.*)")
# The key of an alias ends with a colon.
KEYED_ENTRY = re.compile(r"(?s)^\s*([^\s:]*)(?::|\s+:(?!(?i:include):))?(.*)")
# The most names of one kind that a node reports.
MAX_NAMES = 10000


class Table(NamedTuple):
    entries: List[Entry]
    authors: Users


def key_of(name: str) -> str:
    """Stands for a name from a table, which must not leave the node."""
    return hashlib.sha256(name.encode("utf-8", "surrogateescape")).hexdigest()[:16]


def read_lines(path: str, named_by: Users = NO_USERS) -> Text:
    """Returns the whole lines within the limit. What is missing, or is not a regular file, has none."""
    try:
        with open_regular(path, named_by) as opened:
            content = opened.read(MAX_PARSED_BYTES)
    except (FileNotFoundError, NotADirectoryError, Irregular):
        return Text("")
    whole = content.rpartition(b"\n")[0] if opened.status.st_size > MAX_PARSED_BYTES else content
    return Text(whole.decode("utf-8", "surrogateescape"), opened.authors)


def read_start(path: str) -> str:
    return read_lines(path).content


def entry_in(line: str, table_type: str) -> Entry:
    if table_type in ORDERED:
        found = PATTERN_ENTRY.match(line)
        return "", found.group(2) if found else ""
    key, value = KEYED_ENTRY.findall(line)[0]
    return key.lower(), value.strip()


class Routing:
    def __init__(
        self,
        settings: Settings,
        master: Sequence[str],
        declared: Dict[str, str],
        built: Dict[str, Text],
        skipped: Collection[str] = (),
    ) -> None:
        """`settings` has all parameters, expanded. `built` has the entries of the built tables that were listed.

        The files at the paths in `skipped` count as empty.
        """
        self.settings = settings
        self.declared = declared
        self.built = built
        self.skipped = skipped
        self.tables: Dict[Tuple[str, str, Users], List[Table]] = {}
        self.foreign_bytes = 0
        # The name, the program and the settings of each service.
        self.services = [
            (words[0], words[7], {**settings, **self.options_in(" ".join(words[8:]))})
            for words in map(str.split, master)
            if len(words) > 7
        ]

    def options_in(self, arguments: str) -> Settings:
        options = re.findall(r"(?:^|\s)-o\s*(?:\{(.*?)\}(?=\s+-|\s*$)|(\S+))", arguments)
        pairs = [(braced or plain).partition("=") for braced, plain in options]
        return {name.strip(): self.expand(value.strip()) for name, _, value in pairs}

    def expand(self, value: str) -> str:
        return re.sub(r"\$(?:[{(](\w+)[})]|(\w+))", lambda one: self.settings.get(one[1] or one[2], ""), value)

    def settings_of(self, program: str) -> List[Settings]:
        return [settings for _, its_program, settings in self.services if its_program == program]

    def values(self, name: str) -> List[str]:
        """The values of a parameter in main.cf and in the services, each once."""
        scopes = [self.settings, *(settings for _, _, settings in self.services)]
        return sorted({scope.get(name, "") for scope in scopes} - {""})

    def read(self, path: str, named_by: Users = NO_USERS) -> Text:
        """A file that cannot be read is empty. So are those that other users name, once they have used up the limit."""
        if path in self.declared:
            return Text(self.declared[path])
        if path in self.skipped or (named_by and self.foreign_bytes > MAX_FOREIGN_BYTES):
            return Text("")
        try:
            text = read_lines(path, named_by)
        except OSError:
            return Text("")
        self.foreign_bytes += len(text.content) if named_by else 0
        return text

    def text(self, path: str) -> str:
        return self.read(path).content

    def tables_in(self, value: str, named_by: Users = NO_USERS) -> Iterator[Table]:
        """Those of a database or of a server cannot be listed."""
        for table_type, name in TABLE.findall(value):
            key = (table_type, name, named_by)
            if key not in self.tables:
                self.tables[key] = list(self.read_table(*key))
            yield from self.tables[key]

    def entries(self, tables: str, named_by: Users = NO_USERS) -> List[Entry]:
        """The entries of the tables in a value."""
        return [one for table in self.tables_in(tables, named_by) for one in table.entries if one != ("", "")]

    def entries_of(self, name: str) -> List[Entry]:
        return self.entries(" ".join(self.values(name)))

    def read_table(self, table_type: str, name: str, named_by: Users) -> Iterator[Table]:
        if table_type == "static":
            yield Table([("", name.strip("{} "))], named_by)
        elif name.startswith("{") and table_type in ("inline", *ORDERED):
            lines = [(braced or plain).strip() for braced, plain in re.findall(r"\{([^{}]*)\}|([^\s,{}]+)", name[1:-1])]
            lines = [line.replace("=", " ", 1) if table_type == "inline" else line for line in lines]
            yield Table([entry_in(line, table_type) for line in lines], named_by)
        elif name.startswith("{"):
            yield from self.tables_in(name, named_by)
        elif table_type in (*UNORDERED, *ORDERED):
            path = os.path.normpath(name)
            # The built table may have been listed for another user than the one who names it here.
            is_listed = path in self.built and named_by <= self.built[path].authors
            text = self.built[path] if is_listed else self.read(path, named_by)
            lines = text.content.split("\n") if is_listed else logical_lines(text.content)
            yield Table([entry_in(line, table_type) for line in lines], text.authors)

    def domains(self, name: str) -> List[str]:
        """The domains that a list names, directly, in files, or as the keys of tables."""
        value = self.settings.get(name, "")
        lists = [(items(value), NO_USERS)]
        for text in (self.read(path) for path in items(value) if path.startswith("/")):
            lists.append((items(" ".join(logical_lines(text.content))), text.authors))
        words = [one for listed, _ in lists for one in listed]
        keys = [key for listed, authors in lists for key, _ in self.entries(" ".join(listed), authors)]
        return [one.lower() for one in words + keys if re.fullmatch(r"\w[\w.-]*", one)]
