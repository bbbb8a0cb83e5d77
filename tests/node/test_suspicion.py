"""When Postfix is tested: the cheap test with real sockets and processes, and the pace on a fake clock."""

import os
import select
import signal
import socket
import subprocess

import pytest

from pulumi_pacemaker.base import log
from pulumi_pacemaker.check import suspicion
from pulumi_pacemaker.check.pace import Pace
from pulumi_pacemaker.check.suspicion import Suspicion
from pulumi_pacemaker.decision.facts import Settings

SETTINGS = Settings("mx", "ip", 4, 1, 2, True, True, True)


@pytest.fixture
def server(monkeypatch):
    monkeypatch.setattr(suspicion, "ACCEPT_SECONDS", 0)
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        one.listen()
        yield one


def connect(server, source):
    client = socket.create_connection(server.getsockname(), source_address=(source, 0))
    select.select([server], [], [])
    return client


@pytest.mark.parametrize("greeting_seconds, is_overdue", [(3600, False), (0, True)])
def test_a_client_is_a_reason_for_suspicion_until_it_has_been_greeted(server, greeting_seconds, is_overdue):
    test = Suspicion(server.getsockname()[1], greeting_seconds)
    assert (test.since(0, 100), test.has_clients(100)) == (None, False)
    with connect(server, "127.0.0.2"):
        assert (test.since(0, 101) is not None, test.has_clients(101)) == (True, True)
        with server.accept()[0] as session:
            assert (test.since(0, 102) is not None) == is_overdue
            session.sendall(b"220 ready\r\n")
            assert test.since(0, 103) is None
    assert not test.has_clients(200)


def test_the_checks_own_session_is_no_client(server):
    test = Suspicion(server.getsockname()[1], 0)
    with connect(server, "127.0.0.1"):
        assert (test.since(0, 100), test.has_clients(100)) == (None, False)


def test_a_master_that_is_stopped_counts_at_once_and_one_that_has_ended_after_pacemakers_turn(server):
    test = Suspicion(server.getsockname()[1], 1)
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as master:
        assert test.since(master.pid, 100) is None
        master.send_signal(signal.SIGSTOP)
        os.waitpid(master.pid, os.WUNTRACED)
        assert test.since(master.pid, 100.25) == 100
        master.kill()
    assert [test.since(master.pid, 100.5), test.since(master.pid, 101)] == [None, 100]


def moments_of_tests(seconds, event=lambda pace, now: None):
    """`event` returns since when Postfix is suspected."""
    pace, moments = Pace(SETTINGS, 0), []
    for now in range(seconds):
        if pace.is_due(False, event(pace, now), now):
            pace.tested_at = now
            moments.append(now)
    return moments


def test_an_idle_node_tests_seldom():
    assert moments_of_tests(200) == [*range(0, 60, 4), 96, 136, 176]


def test_a_connection_to_another_server_causes_one_test():
    def connect_each_minute(pace, now):
        pace.connected_at = now - now % 60

    assert moments_of_tests(250, connect_each_minute)[-7:] == [60, 100, 120, 160, 180, 220, 240]


def test_a_change_of_the_cluster_brings_back_the_interval_but_leaves_time_for_a_move():
    moments = moments_of_tests(125, lambda pace, now: pace.note_change(now) if now == 110 else None)
    assert moments[-5:] == [96, 112, 116, 120, 124]


def test_a_suspicion_causes_a_test_at_once_and_then_one_in_each_interval():
    assert moments_of_tests(110, lambda _, now: 98 if now >= 98 else None)[-4:] == [96, 98, 102, 106]


def test_a_log_that_takes_nothing_keeps_nobody_waiting(monkeypatch, tmp_path):
    monkeypatch.setattr(log, "SOCKET", str(tmp_path / "log"))
    monkeypatch.setenv("AGENT", "smtp_check")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.bind(log.SOCKET)
        for number in range(5000):
            log.log(3, f"line {number}")
        assert journal.recv(100) == b"<27>smtp_check: line 0"
