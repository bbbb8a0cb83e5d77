"""Selects queued messages, pins their files, and counts a queue that is longer than its sample."""

import os
import time
from pathlib import Path
from typing import Any, Dict, List, Tuple

from pulumi_pacemaker.delivery import pinning, report, stalls
from pulumi_pacemaker.delivery.listing import is_selected
from pulumi_pacemaker.postfix import queued
from pulumi_pacemaker.postfix.configuration import Configuration

ARRIVAL = int(time.time()) - 600
MESSAGE = {
    "queueId": "3F2A811E136",
    "sender": "Ann@a.test",
    "ageSeconds": 600,
    "recipients": [{"address": "bob@b.test", "reason": "Mailbox full"}, {"address": "cy@c.test", "reason": "refused"}],
}
SELECTIONS: List[Tuple[Dict[str, Any], bool]] = [
    ({}, True),
    ({"from": ["x@y.test", "ann@A.test"]}, True),
    ({"from": ["@a.test"], "to": ["@c.test"]}, True),
    ({"from": ["@a.test"], "to": ["@a.test"]}, False),
    ({"from": ["nn@a.test", "ann", "a.test", "@test", ".*", "*@a.test", "<>"]}, False),
    ({"reason": "mailbox FULL"}, True),
    ({"reason": "m.*full"}, False),
    ({"reason": "full", "to": ["cy@c.test"]}, False),
    ({"queueIds": ["3F2A811E136"]}, True),
    ({"queueIds": ["3f2a811e136", "3F2A811E13"]}, False),
    ({"olderThan": 600, "newerThan": 601}, True),
    ({"olderThan": 601}, False),
    ({"newerThan": 600}, False),
]


def test_selection() -> None:
    for selection, expected in SELECTIONS:
        assert is_selected(MESSAGE, selection) == expected, selection


def put(path: Path, text: str = f"C\x05 100 T\x11{ARRIVAL} 123456S\x01a") -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o700)
    return path


def test_only_the_listed_message_is_pinned(tmp_path: Path) -> None:
    for name in ("A00001", "A00002", "A00003", "ALL"):
        put(tmp_path / "deferred/A" / name)
    (tmp_path / "deferred/A/A00004").symlink_to(put(tmp_path / "elsewhere"))
    arrivals = {"A00001": ARRIVAL, "A00002": ARRIVAL - 1, "A00004": ARRIVAL, "A00005": ARRIVAL, "ALL": ARRIVAL}
    assert [list(one) for one in pinning.batches(str(tmp_path), ["deferred"], arrivals)] == [["A00001"]]


def test_a_pinned_message_keeps_its_inode(tmp_path: Path) -> None:
    path = put(tmp_path / "hold/A00001")
    inode, batches = path.stat().st_ino, pinning.batches(str(tmp_path), ["hold"], {"A00001": ARRIVAL})
    descriptor = next(batches)["A00001"]
    path.unlink()
    assert os.fstat(descriptor).st_ino == inode != put(path).stat().st_ino


def test_a_message_that_moves_is_found_again(tmp_path: Path, monkeypatch: Any) -> None:
    monkeypatch.setattr(pinning, "BATCH", 1)
    first, second = put(tmp_path / "active/A00001"), put(tmp_path / "deferred/A00002")
    batches = pinning.batches(str(tmp_path), ["active", "deferred"], {first.name: ARRIVAL, second.name: ARRIVAL})
    assert list(next(batches)) == [first.name]
    second.rename(first.with_name(second.name))
    assert [list(one) for one in batches] == [[second.name]]


def test_a_long_queue_is_counted_exactly(tmp_path: Path, monkeypatch: Any) -> None:
    monkeypatch.setattr(queued, "MOST_FILES", 20)
    for module in (stalls, report):
        monkeypatch.setattr(module, "MOST_MESSAGES", 5)
    monkeypatch.setattr(stalls, "read_log", lambda *_: [])
    for number in range(30):
        put(tmp_path / f"deferred/A/A{number}")
        put(tmp_path / f"defer/A/A{number}", "recipient=a\nstatus=4.3.0\nreason=mail transport unavailable\n")
    put(tmp_path / "incoming/B1").chmod(0o600)
    settings = {"queue_directory": str(tmp_path)}
    stall = report.describe(next(stalls.Survey(Configuration(settings, [], set()), 120).stalls()))
    waiting = report.waiting_mail(settings, True) or {}
    assert (stall["messages"], waiting["messages"], waiting["stuck"]["messages"]) == (30, 30, 30)
    assert stall["sample"] == waiting["stuck"]["sample"] == {"read": 5, "affected": 5}
