"""Makes a private copy of main.cf and master.cf that has the declared settings, for postconf to read."""

import os
import re
from typing import Dict, List, Optional

from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.postfix.temporary import without_temporary

# No file with settings is larger.
MAX_TEXT_BYTES = 16 << 20


def logical_lines(text: str) -> List[str]:
    """Joins continuation lines, and drops comments and blank lines."""
    lines: List[str] = []
    for line in text.split("\n"):
        if re.match(r"\s*(#|$)", line):
            continue
        if not line[0].isspace():
            lines.append(line.rstrip())
        elif lines:
            lines[-1] += " " + line.strip()
    return lines


def read_text(path: str) -> str:
    return read_regular(path, MAX_TEXT_BYTES).decode("utf-8", "surrogateescape")


def write_lines(path: str, lines: List[str]) -> None:
    with open(path, "wb") as file:
        file.write("".join(line + "\n" for line in lines).encode("utf-8", "surrogateescape"))
    # Postfix waits until a file that was just written is a second old.
    os.utime(path, (0, 0))


def write_copy(
    folder: str, copy: str, main: Dict[str, Optional[str]], master: Dict[str, Optional[str]], files: Dict[str, str]
) -> None:
    """None removes a parameter or a service. `files` has the declared texts by path, which may include the two."""

    def lines_of(name: str) -> List[str]:
        path = os.path.join(folder, name)
        return logical_lines((files[path] if path in files else without_temporary(read_text(path))).lstrip("\ufeff"))

    parameters = [line for line in lines_of("main.cf") if line.partition("=")[0].strip() not in main]
    parameters += [f"{name} = {value}" for name, value in main.items() if value is not None]
    write_lines(os.path.join(copy, "main.cf"), parameters)
    services = [line for line in lines_of("master.cf") if "/".join(line.split()[:2]) not in master]
    services += [" ".join([*key.rsplit("/", 1), fields]) for key, fields in master.items() if fields is not None]
    write_lines(os.path.join(copy, "master.cf"), services)
