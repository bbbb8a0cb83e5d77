"""A busy server is told from a hung one, with real processes and sockets."""

import contextlib
import os
import pwd
import signal
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path
from unittest.mock import Mock

import pytest

from pulumi_pacemaker.check import comparison, unblock
from pulumi_pacemaker.check.attempts import Attempts
from pulumi_pacemaker.check.probe import Problem
from pulumi_pacemaker.delivery.hops import Hop
from pulumi_pacemaker.intake.parts import Defect, Inspection, server_part
from pulumi_pacemaker.postfix.reach import Origin
from pulumi_pacemaker.postfix.servers import Server

PROGRAM = Path(__file__).resolve().parents[2] / "harness/intake/oneWorker.py"
SECONDS = 1.5
KINDS = ["milter", "policy", "filter", "content filter"]
FAMILIES = ["tcp", "unix"]


class Site:
    """A server with one worker, and the connections that Postfix would have to it."""

    def __init__(self, stack, folder, kind, family, style):
        self.stack, self.folder, self.kind, self.family = stack, folder, kind, family
        flag = folder / "flag"
        flag.touch()
        # Like Postfix's master, the server binds to a relative path.
        arguments = [kind.split()[-1], "0" if family == "tcp" else "socket", style, str(flag)]
        argv = [sys.executable, "-IS", str(PROGRAM), *arguments]
        self.process = stack.enter_context(subprocess.Popen(argv, stdout=subprocess.PIPE, cwd=str(folder), env={}))
        stack.callback(self.process.kill)
        place = self.process.stdout.readline()
        self.address = ("127.0.0.1", int(place)) if family == "tcp" else str(folder / "socket")

    def connect(self):
        client = self.stack.enter_context(socket.socket(socket.AF_INET if self.family == "tcp" else socket.AF_UNIX))
        client.settimeout(60)
        client.connect(self.address)
        return client

    def request(self, word):
        requests = {"milter": struct.pack("!I", len(word) + 1) + b"H" + word, "policy": b"sender=" + word + b"\n\n"}
        return requests.get(self.kind, b"NOOP " + word + b"\r\n")

    def arrive(self):
        """A client that does not wait for an answer."""
        client = self.connect()
        if "filter" not in self.kind:
            client.sendall(self.request(b"hello"))
        return client

    def open_session(self):
        client = self.arrive()
        assert client.recv(100)
        return client

    def occupy(self, client, word):
        client.sendall(self.request(word))
        assert self.process.stdout.readline() == b"working\n"

    def verdict(self):
        if self.kind == "content filter":
            hop = Hop("", self.address) if isinstance(self.address, str) else Hop("", *self.address)
            return "hung" if unblock.hangs(hop, str(self.folder), SECONDS) else "busy"
        endpoint = f"inet:localhost:{self.address[1]}" if self.family == "tcp" else f"unix:{self.address}"
        origin = Origin(pwd.getpwuid(os.geteuid()).pw_name, str(self.folder), "", [])
        inspection = Inspection([server_part(Server(self.kind, endpoint), origin)], SECONDS, time.monotonic())
        # A proxy filter is blamed only once a dialogue has timed out.
        failed = inspection.refusing() or inspection.blocking()
        return "hung" if failed else ",".join(one.problem for one in inspection.defects() if one.warns)


@pytest.fixture
def start(tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda kind, family, style="serial": Site(stack, tmp_path, kind, family, style)


@pytest.mark.parametrize("family", FAMILIES)
@pytest.mark.parametrize("kind", KINDS)
def test_a_worker_that_waits_for_its_client_or_works_is_busy_until_a_signal_stops_it(start, kind, family):
    site = start(kind, family)
    client = site.open_session()
    assert site.verdict() == "busy"
    site.occupy(client, b"slow")
    # Postfix may send the next command before it has the reply.
    client.sendall(site.request(b"next"))
    assert site.verdict() == "busy"
    site.process.send_signal(signal.SIGSTOP)
    os.waitpid(site.process.pid, os.WUNTRACED)
    assert site.verdict() == "hung"


@pytest.mark.parametrize("family", FAMILIES)
def test_the_first_request_of_a_session_may_be_the_slow_one(start, family):
    site = start("policy", family)
    site.occupy(site.connect(), b"slow")
    assert site.verdict() == "busy"


@pytest.mark.parametrize("kind, family", [("milter", "unix"), ("milter", "tcp"), ("content filter", "tcp")])
def test_a_server_may_accept_connections_before_it_has_a_worker(start, kind, family):
    site = start(kind, family, "queued")
    site.open_session()
    assert site.verdict() == "busy"


@pytest.mark.parametrize("family", FAMILIES)
@pytest.mark.parametrize("kind", ["milter", "content filter"])
def test_a_request_that_postfix_has_given_up_is_a_hang_although_clients_arrive(start, kind, family):
    site = start(kind, family)
    client = site.open_session()
    site.occupy(client, b"slow")
    client.close()
    site.arrive()
    assert site.verdict() == "hung"


@pytest.mark.parametrize("family", FAMILIES)
@pytest.mark.parametrize("kind", ["policy", "filter"])
def test_a_server_that_takes_every_connection_and_answers_none_is_hung(start, kind, family):
    site = start(kind, family, "mute")
    site.arrive()
    assert site.verdict() == "hung"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root is sure to see what a thread waits for")
def test_a_deadlock_is_found_while_its_session_is_open(start):
    site = start("milter", "tcp")
    site.occupy(site.open_session(), b"deadlock")
    assert site.verdict() == "hung"


@pytest.mark.parametrize("style, expected", [("serial", "busy"), ("mute", "hung")])
def test_of_a_remote_server_only_the_ends_of_its_clients_are_seen(start, tmp_path, monkeypatch, style, expected):
    site = start("milter", "tcp", style)
    (site.open_session if style == "serial" else site.arrive)()
    # This ss leaves out the server's own sockets.
    path = os.environ["PATH"]
    (tmp_path / "ss").write_text(f"#!/bin/sh\nPATH='{path}' exec ss \"$1\" 'dport = :{site.address[1]}'\n")
    (tmp_path / "ss").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    assert site.verdict() == expected


def test_a_node_whose_clients_have_the_workers_of_a_shared_server_is_no_better_than_one_that_finds_it_hung():
    hung = Defect("milter", "inet:scanner:8891", "hung", True, "")
    digests = [comparison.digest_of_defect(hung._replace(problem=one)) for one in ("hung", "busy", "down")]
    assert digests[0] == digests[1] != digests[2]
    # In hot standby, the findings are compared only where a dialogue that passes is no proof.
    attempts = Mock(resources_of=list, **{"stepper.status.is_cloned": True})
    problems = [Problem("", "", shareable=[hung._replace(problem=one)]) for one in ("hung", "down")]
    assert [Attempts.may_be_shared(attempts, one) for one in problems] == [True, False]
