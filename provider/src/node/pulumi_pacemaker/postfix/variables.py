"""Finds the references to variables that nothing defines. Postfix expands them to nothing, and does not complain.

With FOLDER, it prints them as JSON. With FOLDER COPY SECRET..., it fails if the copy has one that the folder lacks.
A SECRET is a parameter or a service whose value may have a password, of which the variable would be a part.
"""

import json
import os
import re
import subprocess
import sys
from typing import Dict, List, NamedTuple, Set

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.planned import logical_lines, read_text

# Starts a line that is not censored: `ownWords` in pacemaker/model/files.ts.
OWN_WORDS = "\x1e"


class Reference(NamedTuple):
    # A parameter, or a service as "name/type".
    user: str
    variable: str


def undefined_names(folder: str) -> Set[str]:
    """Asks postconf, which knows the variables of the daemons. It needs an override, and each hides one value."""
    names: Set[str] = set()
    for override in ("-omynetworks=", "-oinet_interfaces=loopback-only"):
        argv = ["/usr/sbin/postconf", "-c", folder, override, "-n"]
        done = subprocess.run(argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=scaled(20), check=False)
        names.update(re.findall(r"(?m)\.cf: undefined parameter: (\w+)$", os.fsdecode(done.stderr)))
    return names


def read_values(folder: str) -> Dict[str, str]:
    main, master = (logical_lines(read_text(f"{folder}/{name}")) for name in ("main.cf", "master.cf"))
    values = {name.strip(): value for name, _, value in (line.partition("=") for line in main)}
    # The variables in the command of pipe(8) are its own.
    return {**values, **{"/".join(line.split()[:2]): re.sub(r"\sargv=.*", "", line) for line in master}}


def needed_variables(value: str) -> List[str]:
    """A variable that the value tests, as in ${name?text}, may be undefined on purpose."""
    text = value.replace("$$", "")
    tested = re.findall(r"\$[{(](\w+)\s*[?:]", text) + re.findall(r"\{\s*\$[{(]?(\w+)[})]?\s*\}\s*[=!<>]", text)
    return [name for name in dict.fromkeys(re.findall(r"\$[{(]?(\w+)", text)) if name not in tested]


def find_references(folder: str) -> List[Reference]:
    names = undefined_names(folder)
    values = read_values(folder) if names else {}
    return [Reference(user, name) for user in values for name in needed_variables(values[user]) if name in names]


def describe(reference: Reference, is_secret: bool) -> str:
    variable = "a variable that" if is_secret else f"${reference.variable}, which"
    return (
        f"{OWN_WORDS}{reference.user} refers to {variable} is not defined: "
        'declare it in main, as "" if it is to be empty, or write $$ for a dollar sign'
    )


def main() -> None:
    folder, *rest = sys.argv[1:]
    if not rest:
        print(json.dumps([reference._asdict() for reference in find_references(folder)]))
        return
    copy, *secret = rest
    found = find_references(copy)
    # What a node runs with already must not block other changes.
    before = find_references(folder) if found else []
    added = [describe(reference, reference.user in secret) for reference in found if reference not in before]
    if added:
        print("\n".join(dict.fromkeys(added)))
        sys.exit(1)
