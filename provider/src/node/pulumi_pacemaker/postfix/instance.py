"""Locates the Postfix instance of a systemd unit."""

import os
import re
import subprocess
from functools import partial
from typing import Optional

from pulumi_pacemaker.base.cache import Cache, stamp_of
from pulumi_pacemaker.base.library import shell_library
from pulumi_pacemaker.base.limits import scaled


def folder_of(unit: str, cache: Cache) -> Optional[str]:
    """The configuration directory. Returns None if the unit is not one of Postfix."""
    named = re.fullmatch(r"postfix(?:@(.+?))?(?:\.service)?", unit)
    if not named:
        return None
    script = shell_library("instance.sh") + 'configOf "$0"'
    return cache.get("folder", unit, partial(last_line, "sh", "-c", script, named.group(1) or "-"))


def stamp_of_configuration(folder: str) -> object:
    return stamp_of(f"{folder}/main.cf", f"{folder}/master.cf")


def setting(folder: str, name: str, cache: Cache) -> str:
    read = partial(last_line, "postconf", "-c", folder, "-omynetworks=", "-hx", name)
    return cache.get(name, stamp_of_configuration(folder), read)


def last_line(*argv: str) -> str:
    output = subprocess.check_output(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=scaled(10))
    return os.fsdecode(output).splitlines()[-1]
