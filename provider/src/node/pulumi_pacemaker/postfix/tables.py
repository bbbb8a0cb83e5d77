"""Builds, checks and compares lookup tables with Postfix's own tools.

build FOLDER TOOL TYPE:PATH     builds the table with postmap or postalias, and fails if that drops a line
check FOLDER TYPE:PATH          fails if Postfix finds a bad line in a table that it reads as text
compare FOLDER PATH...          prints "TOOL TYPE:PATH" for each built table that is not what TOOL makes of PATH
audit FOLDER TOOL:TYPE:PATH...  prints as JSON the bad lines of each table, and whether it was built from its source

FOLDER has the main.cf. The tools exit with 0 when they drop a line, and their warnings quote it. A table may hold
passwords, so only the number of the line and the reason are printed.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Dict, List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.base.opening import MAX_COPIED_BYTES, open_regular, path_for_tools, read_regular
from pulumi_pacemaker.base.written import recorded_digest, recorded_origin

# Starts a line that has no content of a file, and is therefore not censored: `ownWords` in pacemaker/model/files.ts.
OWN_WORDS = "\x1e"
MAX_FINDINGS = 20
# A cdb table cannot be listed.
LISTABLE = {"btree": ".db", "hash": ".db", "lmdb": ".lmdb"}
# Berkeley DB writes one of these numbers at byte 12 of a file, in the byte order of the machine.
MAGIC_NUMBERS = {0x053162: "btree", 0x061561: "hash"}


class Result(NamedTuple):
    code: int
    output: str
    log: str


class Finding(NamedTuple):
    line: Optional[int]
    reason: str


def run(tool: str, *arguments: str) -> Result:
    done = subprocess.run(
        ["/usr/sbin/" + tool, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=False
    )
    output, log = (text.decode("utf-8", "surrogateescape") for text in (done.stdout, done.stderr))
    return Result(done.returncode, output, log)


def write_configuration(scratch: str, main: bytes, *settings: str) -> None:
    """Writes a main.cf with which the tools work on any node, and keep their warnings out of the node's log."""
    overrides = [
        # The tools refuse to work if this names an address that is on another node.
        "inet_interfaces = loopback-only",
        # With a log file they log to a socket in the queue directory, and there is none in this one.
        "maillog_file = /dev/null",
        "maillog_file_prefixes = /dev/null",
        "queue_directory = " + scratch,
        *settings,
    ]
    path = os.path.join(scratch, "main.cf")
    with open(path, "wb") as file:
        file.write(main + b"\n" + "\n".join(overrides).encode() + b"\n")
    # Postfix waits until a main.cf that was just written is a second old.
    os.utime(path, (0, 0))


def read_bytes(path: str) -> bytes:
    return read_regular(path, MAX_COPIED_BYTES)


def for_tools(scratch: str, path: str, ending: str = "") -> Optional[str]:
    """Returns the name under which the tools may open a table, or None if its file cannot be read."""
    try:
        with open_regular(path + ending) as opened:
            found = path_for_tools(opened, scratch, ending)
    except OSError:
        return None
    return found[: len(found) - len(ending)]


def first_words(path: str) -> Dict[int, str]:
    """The key of each entry by its line number. The key of an indented first entry is empty."""
    keys: Dict[int, str] = {}
    for number, line in enumerate(read_bytes(path).decode("utf-8", "surrogateescape").split("\n"), 1):
        found = re.match(r'(?:"(?:[^"\\]|\\.)*"|\S)*', line, re.ASCII)
        key = found.group() if found else ""
        if not re.match(r"\s*(#|$)", line, re.ASCII) and (key or not keys):
            keys[number] = key
    return keys


def without_quotes(message: str) -> str:
    """Postfix puts what it quotes of a table between double quotes, after the reason."""
    if message.startswith("unbalanced"):
        return "unbalanced double quote"
    return re.sub(r'(:| in| after)? *".*', "", message)


def duplicates(keys: Dict[int, str], names: List[str], tool: str) -> List[Finding]:
    """Finds the lines of the keys that a tool has called duplicates: it does not say where they are."""
    wanted = {name.casefold() for name in names}
    first: Dict[str, int] = {}
    found = []
    for number, key in keys.items():
        name = (key.split(":")[0] if tool == "postalias" else key).casefold()
        if name in wanted and first.setdefault(name, number) != number:
            found.append(Finding(number, f"duplicate entry: line {first[name]} has the same key"))
    return found or [Finding(None, "duplicate entry") for _ in wanted]


def findings(path: str, log: str, tool: str, is_built: bool) -> List[Finding]:
    """Reads the warnings about the table. Those about main.cf are left to the check of the configuration."""
    about_table = re.escape(path) + r"(?:\.(?:db|lmdb|cdb))?(?:, line (\d+)(?:-\d+)?)?: (.*)"
    warnings: List[Tuple[str, str]] = re.findall(r"warning: (?:\w+ (?:map|file) |\w+:)?" + about_table, log)
    keys = first_words(path) if warnings else {}
    found, repeated = [], []
    for number, message in warnings:
        line = int(number) if number else None
        if message.startswith('record is in "key: value" format'):
            # The line is kept. A key with several colons is an IPv6 network, such as "2001:db8::".
            if keys.get(line or 0, "").count(":") < 2:
                advice = ", or name this table in alias_maps if it holds aliases" if is_built else ""
                found.append(
                    Finding(line, "the key ends with a colon, so no lookup finds it: remove the colon" + advice)
                )
        elif message.startswith("logical line must not start with whitespace"):
            reason = "the first entry is indented more than a later one, or with other characters"
            found.append(Finding(min(keys, default=None), reason))
        elif message.startswith('duplicate entry: "') and line is None:
            repeated.append(message[len('duplicate entry: "') : -1])
        elif not message.startswith("ignoring obsolete regexp option"):
            found.append(Finding(line, without_quotes(message)))
    return sorted(found + duplicates(keys, repeated, tool), key=lambda finding: finding.line or 0)


def report(path: str, found: List[Finding], log: str) -> int:
    errors = re.findall(r"^\S+: (?:fatal|panic|error): .*", log, re.MULTILINE)
    for line, reason in found[:MAX_FINDINGS]:
        print(f"{OWN_WORDS}{path}{'' if line is None else f', line {line}'}: {reason}")
    if len(found) > MAX_FINDINGS:
        print(f"{OWN_WORDS}{path}: and {len(found) - MAX_FINDINGS} more")
    for error in errors:
        print(without_quotes(error) if path in error else error)
    return 1 if found or errors else 0


def build_buffer(table: str) -> str:
    """Berkeley DB gets very slow once a new hash table has outgrown this buffer."""
    size = min(max(2 * os.path.getsize(table.split(":", 1)[1]), 16 << 20), 256 << 20)
    return f"berkeley_db_create_buffer_size = {size}"


def build(scratch: str, tool: str, table: str) -> int:
    path = table.split(":", 1)[1]
    # Without -o, the tool would become the owner of the source, who may not write into the folder.
    result = run(tool, "-o", "-c", scratch, table)
    return report(path, findings(path, result.log, tool, True), result.log) or result.code


def check(scratch: str, table: str) -> int:
    path = table.split(":", 1)[1]
    # Any lookup reads the whole table. A cidr table needs an address. The exit code 1 means "not found".
    result = run("postmap", "-c", scratch, "-q", "127.0.0.1", table)
    return report(path, findings(path, result.log, "postmap", False), result.log) or int(result.code not in (0, 1))


def entries(scratch: str, table: str) -> Optional[List[str]]:
    """The entries of a table, without the time and the host name that postalias adds for NIS."""
    result = run("postmap", "-c", scratch, "-s", table)
    lines = result.output.split("\n")
    kept = [line for line in lines if not line.startswith(("YP_LAST_MODIFIED\t", "YP_MASTER_NAME\t"))]
    return sorted(kept) if result.code == 0 else None


def alias_entries(scratch: str, kind: str, path: str) -> Optional[List[str]]:
    copy = shutil.copyfile(path, os.path.join(scratch, "aliases"))
    result = run("postalias", "-o", "-c", scratch, f"{kind}:{copy}")
    return entries(scratch, f"{kind}:{copy}") if result.code == 0 else None


def is_of_other_type(kind: str, built_path: str) -> bool:
    """Whether the header of a file names another type. postmap would say so too, but pauses for a second then."""
    try:
        return MAGIC_NUMBERS.get(int.from_bytes(read_regular(built_path, 16)[12:], sys.byteorder), kind) != kind
    except OSError:
        return False


def recorded_build(path: str) -> Optional[str]:
    """Returns "TOOL TYPE" if a rollout has built the only table of this large source, and neither has changed since."""
    built = [path + ending for ending in set(LISTABLE.values()) if os.path.exists(path + ending)]
    if len(built) == 1:
        with contextlib.suppress(OSError), open_regular(path) as source, open_regular(built[0]) as table:
            how, _, digest = recorded_origin(table).rpartition(" ")
            return how if digest == recorded_digest(source) else None
    return None


def compare(scratch: str, paths: List[str]) -> int:
    for path in paths:
        recorded = recorded_build(path)
        if recorded:
            ways = [f"{tool} {kind}" for tool in ("postmap", "postalias") for kind in LISTABLE]
            print(*(f"{way}:{path}" for way in ways if way != recorded), sep="\n")
            continue
        source = for_tools(scratch, path)
        for kind, ending in LISTABLE.items():
            if source is None or not os.path.exists(path + ending):
                continue
            table = for_tools(scratch, path, ending)
            is_listed = table is not None and not is_of_other_type(kind, table + ending)
            built = entries(scratch, f"{kind}:{table}") if is_listed else None
            if built is None or built != entries(scratch, "texthash:" + source):
                print(f"postmap {kind}:{path}")
            # postalias ends each table with this entry.
            if built is None or "@\t@" not in built or built != alias_entries(scratch, kind, source):
                print(f"postalias {kind}:{path}")
    return 0


def audit(scratch: str, tool: str, kind: str, path: str) -> Dict[str, object]:
    """Judges a table without changing it: a table that must be built is built from a copy of its source."""
    ending = {**LISTABLE, "cdb": ".cdb"}.get(kind)
    source = for_tools(scratch, path)
    if source is None:
        return {"state": "unknown", "findings": []}
    if ending is None:
        result = run("postmap", "-c", scratch, "-q", "127.0.0.1", f"{kind}:{source}")
        found, state = findings(source, result.log, "postmap", False), "current"
    else:
        built = for_tools(scratch, path, ending)
        copy = shutil.copyfile(source, os.path.join(tempfile.mkdtemp(dir=scratch), "table"))
        result = run(tool, "-o", "-c", scratch, f"{kind}:{copy}")
        found = findings(copy, result.log, tool, True)
        if not os.path.exists(path + ending):
            state = "unbuilt"
        elif result.code != 0 or built is None:
            state = "unknown"
        elif kind == "cdb":
            state = "current" if read_bytes(built + ending) == read_bytes(copy + ending) else "stale"
        else:
            # A table of aliases may have been built with the other tool, which leaves out the last entry.
            tables = [entries(scratch, f"{kind}:{name}") for name in (built, copy)]
            live, rebuilt = (set(table or []) - {"@\t@"} for table in tables)
            state = "unknown" if None in tables else "current" if live == rebuilt else "stale"
    return {"state": state, "findings": [finding._asdict() for finding in found]}


def perform(action: str, folder: str, *arguments: str) -> int:
    with tempfile.TemporaryDirectory(dir="/run" if os.access("/run", os.W_OK) else None) as scratch:
        if action == "compare":
            # The node's main.cf may be broken. Only this parameter decides which lines count, and how keys are folded.
            utf8 = run("postconf", "-c", folder, "-o", "mynetworks=", "-x", "smtputf8_enable")
            write_configuration(scratch, utf8.output.encode())
            return compare(scratch, list(arguments))
        settings = [build_buffer(arguments[1])] if action == "build" else []
        write_configuration(scratch, read_bytes(os.path.join(folder, "main.cf")), *settings)
        if action == "audit":
            print(json.dumps([audit(scratch, *table.split(":", 2)) for table in arguments]))
            return 0
        return build(scratch, *arguments) if action == "build" else check(scratch, *arguments)


def main() -> None:
    sys.exit(perform(*sys.argv[1:]))
