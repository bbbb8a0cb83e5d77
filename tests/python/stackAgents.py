"""Prints a decision of the tasks "grace" and "drain" on the node "a". stackAgents.system.test.ts has the cases."""

import importlib
import json
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Dict, List
from unittest.mock import patch

from pulumi_pacemaker.base.cache import Cache


def planned_stops(facts: Dict[str, Any]) -> List[str]:
    def run(argv: List[str]) -> bytes:
        return str(facts[argv[0]]).encode()

    patch("pulumi_pacemaker.pacemaker.cluster.run", run).start()
    stack = importlib.import_module("pulumi_pacemaker.tasks.stack").Stack()
    return [] if stack.has_fault() else sorted(stack.stopping())


def is_due(facts: Dict[str, Any], folder: Path) -> bool:
    def write(path: Path, seconds_from_now: int) -> None:
        path.parent.mkdir(exist_ok=True)
        path.touch(0o700)
        os.utime(str(path), (0, time.time() + seconds_from_now))

    write(folder / facts["queue"] / "A1", facts["dueIn"])
    if "endedAgo" in facts:
        write(folder / "ended", -facts["endedAgo"])
    settings = {"queue_directory": str(folder), "queue_run_delay": "5m"}
    patch("pulumi_pacemaker.postfix.instance.setting", lambda _, name, cache: settings[name]).start()
    return bool(importlib.import_module("pulumi_pacemaker.tasks.drain").is_due("", folder / "ended", Cache()))


os.environ.update(OCF_RESKEY_CRM_meta_on_node="a", OCF_RESKEY_service="mx")
given = json.load(sys.stdin)
with tempfile.TemporaryDirectory() as temporary:
    print(json.dumps(is_due(given, Path(temporary)) if "queue" in given else planned_stops(given)))
