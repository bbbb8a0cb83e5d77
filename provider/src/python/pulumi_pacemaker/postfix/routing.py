"""Reads where a configuration sends mail, from its parameters, its services and the entries of its tables."""

import contextlib
import hashlib
import os
import re
from typing import Dict, Iterator, List, Sequence, Tuple

from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.digests import MAX_PARSED_BYTES, ORDERED, UNORDERED
from pulumi_pacemaker.postfix.planned import logical_lines

Settings = Dict[str, str]
# A key in lower case, and its value. An entry that matches a pattern has no key.
Entry = Tuple[str, str]

TABLE = re.compile(r"\b([a-z]+):(\{(?:[^{}]|\{[^{}]*\})*\}|/[^\s,{}]+|(?<=static:)[^\s,{}]+)")
PATTERN_ENTRY = re.compile(r"!?([^\w\s])(?:\\.|(?!\1)[^\\])*\1\S*\s+(.*)")
# The most names of one kind that a node reports.
MAX_NAMES = 10000


def key_of(name: str) -> str:
    """Stands for a name from a table, which must not leave the node."""
    return hashlib.sha256(name.encode("utf-8", "surrogateescape")).hexdigest()[:16]


def read_start(path: str) -> str:
    """Returns the whole lines within the limit. What is not a regular file has none, because it might block."""
    if not os.path.isfile(path):
        # This raises an error if the login may not search the folder.
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            os.stat(path)
        return ""
    with open(path, "rb") as file:
        content = file.read(MAX_PARSED_BYTES)
        return (content.rpartition(b"\n")[0] if file.read(1) else content).decode("utf-8", "surrogateescape")


def entry_in(line: str, table_type: str) -> Entry:
    if table_type in ORDERED:
        found = PATTERN_ENTRY.match(line)
        return "", found.group(2) if found else ""
    # The key of an alias ends with a colon.
    key, value = re.findall(r"(?s)^\s*([^\s:]*)(?::|\s+:(?!(?i:include):))?(.*)", line)[0]
    return key.lower(), value.strip()


class Routing:
    def __init__(
        self, settings: Settings, master: Sequence[str], declared: Dict[str, str], built: Dict[str, List[str]]
    ) -> None:
        """`settings` has all parameters, expanded. `built` has the entries of the built tables that were listed."""
        self.settings = settings
        self.declared = declared
        self.built = built
        self.tables: Dict[Tuple[str, str], List[Entry]] = {}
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

    def text(self, path: str) -> str:
        """A file that cannot be read is empty."""
        try:
            return self.declared[path] if path in self.declared else read_start(path)
        except OSError:
            return ""

    def entries(self, tables: str) -> List[Entry]:
        """The entries of the tables in a value. Those of a database or of a server cannot be listed."""
        found: List[Entry] = []
        for table in TABLE.findall(tables):
            if table not in self.tables:
                self.tables[table] = [one for one in self.read_table(*table) if one != ("", "")]
            found += self.tables[table]
        return found

    def entries_of(self, name: str) -> List[Entry]:
        return self.entries(" ".join(self.values(name)))

    def read_table(self, table_type: str, name: str) -> Iterator[Entry]:
        if table_type == "static":
            yield "", name.strip("{} ")
        elif name.startswith("{") and table_type in ("inline", *ORDERED):
            for braced, plain in re.findall(r"\{([^{}]*)\}|([^\s,{}]+)", name[1:-1]):
                line = (braced or plain).strip()
                yield entry_in(line.replace("=", " ", 1) if table_type == "inline" else line, table_type)
        elif name.startswith("{"):
            yield from self.entries(name)
        elif table_type in (*UNORDERED, *ORDERED):
            path = os.path.normpath(name)
            for line in self.built[path] if path in self.built else logical_lines(self.text(path)):
                yield entry_in(line, table_type)

    def domains(self, name: str) -> List[str]:
        """The domains that a list names, directly, in files, or as the keys of tables."""
        words = items(self.settings.get(name, ""))
        words += [one for path in words if path.startswith("/") for one in self.list_in(path)]
        keys = [key for key, _ in self.entries(" ".join(words))]
        return [one.lower() for one in words + keys if re.fullmatch(r"\w[\w.-]*", one)]

    def list_in(self, path: str) -> List[str]:
        return items(" ".join(logical_lines(self.text(path))))
