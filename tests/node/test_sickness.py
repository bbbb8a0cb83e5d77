"""When a holder steps aside. tests/cluster/postfix/sickNodes.test.ts has the real faults."""

import signal
from concurrent.futures import Future
from types import SimpleNamespace
from typing import List

import pytest

from pulumi_pacemaker.base import children
from pulumi_pacemaker.check import sickness


class Node:
    def __init__(self, monkeypatch, folder):
        self.now, self.hangs, self.blocked = 0.0, True, []
        self.events: List[object] = []
        self.sickness = sickness.Sickness(folder / "aside")
        monkeypatch.setattr(children, "time", SimpleNamespace(monotonic=lambda: self.now))
        monkeypatch.setattr(children.Children, "start", lambda _, work, seconds: self.start(work))
        monkeypatch.setattr(sickness, "log", lambda *_: None)
        monkeypatch.setattr(sickness, "signal_corosync", self.events.append)
        monkeypatch.setattr(sickness, "remove_addresses", self.events.extend)

    def start(self, work):
        future: Future[object] = Future()
        if work is sickness.await_machine and self.hangs:
            self.blocked.append(future)
        else:
            future.set_result(work is sickness.await_machine or work())
        return future

    def recover(self):
        self.hangs = False
        self.blocked.pop().set_result(True)

    def run(self, seconds, takes_mail=False, taken=()):
        for _ in range(4 * seconds):
            self.now += 0.25
            if self.sickness.is_aside:
                self.sickness.stay_aside(list(taken))
            else:
                self.sickness.watch(lambda: takes_mail, self.now)
        return self.events


@pytest.fixture
def node(monkeypatch, tmp_path):
    return Node(monkeypatch, tmp_path)


def test_a_sick_holder_leaves_the_cluster_keeps_its_address_until_it_is_taken_and_returns(node):
    assert node.run(60) == [signal.SIGSTOP]
    assert (node.sickness.marker.exists(), len(node.blocked)) == (True, 1)
    assert node.run(1, taken=["the address"]) == [signal.SIGSTOP, "the address"]
    node.recover()
    assert (node.run(60)[2:], node.sickness.marker.exists()) == ([signal.SIGCONT], False)


def test_a_short_freeze_moves_nothing(node):
    node.run(7)
    node.recover()
    assert node.run(60) == []


def test_a_holder_stays_that_takes_mail_although_a_disk_hangs(node):
    assert node.run(60, takes_mail=True) == []


def test_a_holder_on_a_sound_machine_is_left_to_pacemaker(node):
    node.hangs = False
    assert node.run(60) == []
