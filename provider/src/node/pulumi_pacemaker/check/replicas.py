"""Tells whether a spool on DRBD has its mail on one disk. `hasOneCopy` in pacemaker/model/drbd/state.ts has the same rule."""

import os
import re
from xml.etree.ElementTree import Element

from pulumi_pacemaker.base.owners import read_text
from pulumi_pacemaker.pacemaker import companions


def has_one_copy(devices: str, minor: str) -> bool:
    """`devices` is the content of /proc/drbd. Only the node that writes to a device can tell."""
    found = re.search(rf"(?m)^ *{minor}: cs:\w+ ro:Primary/\w+ ds:(\w+/\w+)", devices)
    return found is not None and found.group(1) != "UpToDate/UpToDate"


def is_on_one_disk(cib: Element, service: str) -> bool:
    path = ".//primitive[@id='{}'][@type='Filesystem']/instance_attributes/nvpair[@name='device']"
    pairs = [pair for one in companions.find(cib, service) for pair in cib.findall(path.format(one))]
    minors = [one for pair in pairs for one in re.findall(r"^/dev/drbd(\d+)$", os.path.realpath(pair.get("value", "")))]
    return any(has_one_copy(read_text("/proc/drbd"), minor) for minor in minors)
