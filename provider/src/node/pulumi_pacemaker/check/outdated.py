"""Keeps a node that lacks the current files from refusing or returning mail for good.

Its old tables may lack a recipient, and its old routes may lead nowhere. docs/decisions/0024-outdated-nodes.md has the
marks.
"""

import contextlib
import os
import time
from pathlib import Path
from typing import Dict, List
from xml.etree import ElementTree

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log_exception
from pulumi_pacemaker.base.owners import read_text
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import state_folder
from pulumi_pacemaker.postfix import refusals
from pulumi_pacemaker.postfix.instance import folder_of
from pulumi_pacemaker.postfix.temporary import ROLLOUT_SECONDS, has_temporary, set_temporary

CONDITION = "this node is outdated"
# soft_bounce does not keep a message that has expired. 100 days is the longest lifetime that qmgr accepts.
SETTINGS = {"soft_bounce": "yes", "maximal_queue_lifetime": "100d", "bounce_queue_lifetime": "100d"}


def reasons_of(cib: ElementTree.Element, address: str, node: str) -> List[str]:
    """The first word of each mark of the node that concerns the stack. engine/files/placement.ts writes the rule."""
    rule = cib.findall(f".//rsc_location[@id='pulumi-current-{address}']//expression[@operation='not_defined']")
    names = {one.get("attribute") for one in rule}
    return [
        pair.get("value", "").partition(" ")[0]
        for one in cib.findall("configuration/nodes/node")
        if one.get("uname") == node
        for pair in one.findall("instance_attributes/nvpair")
        if pair.get("name") in names
    ]


def note_of(check: str, name: str) -> Path:
    return state_folder() / f"{check}.{name}"


def follow_marks(check: str, folder: str, reasons: List[str]) -> None:
    """Each rollout marks the nodes as pending for a while, so that mark counts only once it has lasted."""
    pending = note_of(check, "pending")
    if not reasons:
        with contextlib.suppress(FileNotFoundError):
            pending.unlink()
        set_temporary(folder, CONDITION, {})
    elif set(reasons) == {"pending"} and not pending.exists():
        pending.write_text(str(time.monotonic()))
    elif set(reasons) != {"pending"} or time.monotonic() > float(pending.read_text() or 0) + ROLLOUT_SECONDS:
        set_temporary(folder, CONDITION, SETTINGS)
    # launcher.sh looks for this file when the check stops.
    if has_temporary(folder):
        note_of(check, "temporary").write_text(folder)


def monitor(check: str, status: cluster.Status, node: str, cache: Cache) -> None:
    """A disk that is full or read-only must not break the check, so an error is only logged."""
    try:
        options = options_of(status.cib, check)
        folder = folder_of(status.unit_of(options["service"]), cache)
        if folder:
            follow_marks(check, folder, reasons_of(status.cib, options["address"], node))
    except Exception:
        log_exception("the temporary settings of Postfix could not be updated")


def options_of(cib: ElementTree.Element, check: str) -> Dict[str, str]:
    primitive = cib.find(f".//primitive[@id='{check}']")
    return {} if primitive is None else cluster.options_of(primitive)


def prepare(check: str) -> None:
    """Runs in Postfix's unit before it starts, because the first monitor may come after the first message."""
    cib, node = cluster.read_cib(), os.fsdecode(cluster.run(["crm_node", "--name"])).strip()
    folder = folder_of(os.environ["POSTFIX_UNIT"], Cache())
    if folder and reasons_of(cib, options_of(cib, check).get("address", ""), node):
        set_temporary(folder, CONDITION, SETTINGS)


def release(check: str) -> None:
    """Takes out the temporary settings when the check ends, because nothing else would."""
    folder = read_text(str(note_of(check, "temporary")))
    set_temporary(folder, CONDITION, {})
    refusals.keep_refused(folder, [])
