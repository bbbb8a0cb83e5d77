"""Locates the Postfix instance of a systemd unit, by instance.sh, which is installed beside this file."""

import os
import re
import subprocess
from typing import Optional

from limits import scaled


def folder_of(unit: str) -> Optional[str]:
    """The configuration directory. Returns None if the unit is not one of Postfix."""
    named = re.fullmatch(r"postfix(?:@(.+?))?(?:\.service)?", unit)
    if not named:
        return None
    library = os.path.join(os.path.dirname(__file__), "instance.sh")
    return last_line("sh", "-c", '. "$0" && configOf "$1"', library, named.group(1) or "-")


def setting(folder: str, name: str) -> str:
    return last_line("postconf", "-c", folder, "-omynetworks=", "-hx", name)


def last_line(*argv: str) -> str:
    output = subprocess.check_output(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=scaled(10))
    return os.fsdecode(output).splitlines()[-1]
