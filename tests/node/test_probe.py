"""The dialogue of a health check without acceptsMail, against servers on the loopback address."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check.probe import probe
from pulumi_pacemaker.intake.visit import Request

BYE = b"221 Bye\r\n"


def serve(server, replies):
    """Sends the first reply as the greeting, and returns the client's commands. Without replies, it hangs up."""
    commands = []
    with server.accept()[0] as client, client.makefile() as lines:
        if replies:
            client.sendall(replies[0])
            for number, line in enumerate(lines, 1):
                commands.append(line.strip())
                client.sendall(b"".join(replies[number : number + 1]))
    return commands


def converse(replies, seconds):
    with socket.socket() as server, ThreadPoolExecutor() as pool:
        server.bind(("127.0.0.1", 0))
        server.listen()
        server.settimeout(60)
        commands = pool.submit(serve, server, replies)
        request = Request("127.0.0.1", server.getsockname()[1], "running", [], [], seconds, seconds, needs_mail=False)
        problem, _ = probe(request, "", [], Cache())
        return problem and problem.text, commands.result()


def test_replies_of_several_lines_pass():
    assert converse([b"220-a\r\n220 a\r\n", b"250-a\r\n250 Ok\r\n", BYE], 30) == (None, ["NOOP", "QUIT"])


@pytest.mark.parametrize("greeting", [b"554 No\r\n", b"421 4.3.0 Error\r\n"])
def test_a_refusal_passes(greeting):
    assert converse([greeting, BYE], 30) == (None, ["QUIT"])


@pytest.mark.parametrize("greeting", [b"", b"220-wait\r\n"])
def test_a_greeting_that_does_not_end_fails_and_gets_no_command(greeting):
    assert converse([greeting], 1) == ("no greeting within 2 s", [])


def test_no_reply_to_noop_fails():
    assert converse([b"220 a\r\n"], 1) == ("the SMTP dialogue fails at NOOP: timed out", ["NOOP"])


def test_a_connection_that_is_closed_at_once_fails():
    assert converse([], 30) == ("the connection was closed without a greeting", [])
