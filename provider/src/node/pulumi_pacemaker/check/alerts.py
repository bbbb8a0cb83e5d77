"""Publishes in the node attribute CHECK_alerts what only the check knows, for an exporter that reads Pacemaker.

Nothing in the cluster depends on this attribute. contrib/prometheus/mail.rules.yml has the rules for its words.
"""

import os
import re
from typing import Callable, List, Optional
from xml.etree.ElementTree import Element

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.files import read_text
from pulumi_pacemaker.base.units import Provided, refusal_of
from pulumi_pacemaker.delivery.report import is_passive, waiting_mail
from pulumi_pacemaker.delivery.stalls import Survey
from pulumi_pacemaker.pacemaker import cluster, companions, fencing
from pulumi_pacemaker.postfix import queued
from pulumi_pacemaker.postfix.configuration import read_configuration
from pulumi_pacemaker.postfix.instance import setting

PAUSE_SECONDS = 60
# `patienceSeconds` in mail/intake/model/delivery.ts is the same.
PATIENCE_SECONDS = 120


def attribute_of(check: str) -> str:
    return f"{check}_alerts"


def has_stuck_mail(folder: Optional[str], cache: Cache) -> bool:
    if folder is None or not any(
        queued.messages(setting(folder, "queue_directory", cache), *queued.FLOWING, "deferred")
    ):
        return False
    survey = Survey(read_configuration(folder), PATIENCE_SECONDS)
    waiting = waiting_mail(survey.settings, True) if is_passive(survey) else None
    return bool(waiting and (waiting["stuck"] or waiting["overdueSeconds"] >= PATIENCE_SECONDS)) or any(survey.stalls())


def lacks_fencing_device(cib: Element, node: str) -> bool:
    """Whether fencing is set up, but not for this node. An exporter shows neither a device's options nor the levels."""
    return fencing.is_set_up(cib) and not fencing.can_be_fenced(cib, node)


def has_refused_unit(status: cluster.Status, service: str) -> bool:
    units = list(filter(None, map(status.unit_of, [service, *companions.find(status.cib, service)])))
    return any(refusal_of(one, Provided(units, companions.mounts(status, service))) for one in units)


def publish(check: str, node: str, published: str, find: Callable[[], List[str]]) -> None:
    os.nice(10)
    words = " ".join(find())
    if words != published:
        cluster.publish(attribute_of(check), node, words)


def has_one_copy(devices: str, minor: str) -> bool:
    """`devices` is the content of /proc/drbd. Only the node that writes to a device can tell."""
    found = re.search(rf"(?m)^ *{minor}: cs:\w+ ro:Primary/\w+ ds:(\w+/\w+)", devices)
    return found is not None and found.group(1) != "UpToDate/UpToDate"


def is_on_one_disk(cib: Element, service: str) -> bool:
    """Whether a spool on DRBD has its mail on one disk. `hasOneCopy` in drbd/facts.ts has the same rule."""
    path = ".//primitive[@id='{}'][@type='Filesystem']/instance_attributes/nvpair[@name='device']"
    pairs = [pair for one in companions.find(cib, service) for pair in cib.findall(path.format(one))]
    minors = [one for pair in pairs for one in re.findall(r"^/dev/drbd(\d+)$", os.path.realpath(pair.get("value", "")))]
    return any(has_one_copy(read_text("/proc/drbd"), minor) for minor in minors)
