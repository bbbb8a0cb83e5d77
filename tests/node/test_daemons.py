"""The search for hung daemons, with real sockets of this process. Nothing is killed."""

import os
import socket
import threading
from unittest.mock import Mock

import pytest

from pulumi_pacemaker.base.owners import Process
from pulumi_pacemaker.pacemaker import daemons


@pytest.fixture
def node(monkeypatch):
    """Takes the names of the daemons that answer and of those that hang. Returns the names of those that are killed."""
    servers, kill = [], Mock()
    monkeypatch.setattr(daemons, "ANSWER_SECONDS", 0.5)
    monkeypatch.setattr(daemons, "os", Mock(kill=kill))
    monkeypatch.setattr(daemons, "log", Mock())

    def run(answering, hung, of_other_user=()):
        names, lines = [*answering, *hung], []
        for number, name in enumerate(names):
            address, server = f"@test-{os.getpid()}-{number}@@", socket.socket(socket.AF_UNIX)
            servers.append(server)
            server.bind(address.replace("@", "\0"))
            server.listen()
            lines.append(f'u_str LISTEN 0 128 {address} 1 * 0 users:(("{name}",pid={number},fd=7))')
            if name in answering:
                threading.Thread(target=lambda one: one.accept()[0].close(), args=[server], daemon=True).start()
        owners = {line: [Process(number, names[number], 1, False)] for number, line in enumerate(lines)}
        monkeypatch.setattr(daemons, "output_of", lambda *_: lines)
        monkeypatch.setattr(daemons, "owners_in", owners.get)
        users = {f"/proc/{pid}/status": 54321 if name in of_other_user else 0 for pid, name in enumerate(names)}
        monkeypatch.setattr(daemons, "read_text", lambda path: f"Uid:\t{users[path]}\t0\t0\t0\n", raising=False)
        daemons.kill_hung_daemons()
        return sorted(names[arguments[0]] for arguments, _ in kill.call_args_list)

    yield run
    for server in servers:
        server.close()


def test_only_the_daemons_of_pacemaker_that_do_not_answer_are_killed(node):
    assert node(["corosync", "pacemaker-based"], ["pacemakerd", "pacemaker-contr", "dbus"]) == [
        "pacemaker-contr",
        "pacemakerd",
    ]


def test_nothing_is_killed_while_corosync_hangs(node):
    assert node([], ["corosync", "pacemaker-based"]) == []


def test_a_process_of_another_user_is_no_daemon_whatever_its_name(node):
    assert node([], ["corosync", "pacemaker-based"], of_other_user=["corosync"]) == ["pacemaker-based"]
