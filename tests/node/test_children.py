"""The daemon's child processes, on a real loop."""

import asyncio
import os
import signal
import time

import pytest

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import Children, Errand, Failure, Overdue


@pytest.fixture
def run():
    loop, handler = asyncio.new_event_loop(), signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    asyncio.set_event_loop(loop)
    yield loop.run_until_complete
    signal.signal(signal.SIGCHLD, handler)
    loop.close()


def test_a_child_hands_back_its_result_and_what_it_has_changed_in_the_cache_and_the_notes(run):
    children = Children()
    children.notes.update(kept=1, removed=2, nested={"a": 1})

    def work():
        del children.notes["removed"]
        children.notes["nested"]["a"] = 2
        return children.cache.get("large", "stamp", lambda: "x" * 1_000_000)

    future = children.start(work, 60)
    children.notes["kept"] = "changed meanwhile"
    assert len(run(future)) == len(children.cache.get("large", "stamp", str)) == 1_000_000
    assert children.notes == dict(kept="changed meanwhile", nested={"a": 2})


@pytest.mark.parametrize(
    "work, kind, text",
    [
        (lambda: int("x"), Failure, r"(?s)^ValueError.*test_children.py"),
        (lambda: os.kill(os.getpid(), signal.SIGKILL), Failure, "without a result"),
        (lambda: os.kill(os.getpid(), signal.SIGSTOP), Overdue, "no result within"),
    ],
)
def test_a_child_that_fails_or_hangs_is_a_failure(run, work, kind, text):
    with pytest.raises(kind, match=text):
        run(Children().start(work, 0.1 if kind is Overdue else 60))


def test_an_errand_has_one_child_and_keeps_its_pause_unless_the_result_was_discarded(run):
    alarm, (reader, writer) = Alarm(), os.pipe()
    errand = Errand(Children(), 60, alarm.set)
    errand.repeat(lambda: os.read(reader, 5), 60)
    errand.discard()
    errand.repeat(lambda: "while it runs")
    os.write(writer, b"first")
    run(alarm.wait())
    assert errand.result() is None
    errand.repeat(lambda: "second", 60)
    run(alarm.wait())
    errand.repeat(lambda: "within the pause", 60)
    assert (errand.result(), errand.result(), errand.is_running) == ("second", None, False)
    os.close(reader)
    os.close(writer)


def test_an_alarm_keeps_the_earliest_moment(run):
    alarm = Alarm(time.monotonic() + 3600)
    for seconds in (0.01, 7200):
        asyncio.get_event_loop().call_soon(alarm.set, time.monotonic() + seconds)
    run(asyncio.wait_for(alarm.wait(), 60))
    assert alarm.moment == float("inf")
