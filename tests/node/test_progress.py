"""When a pause ends a session, for each sequence of looks at it."""

from typing import List

import pytest

from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.tasks import sockets
from pulumi_pacemaker.tasks.progress import Progress, Step
from pulumi_pacemaker.tasks.smtpd import Session

LISTING = """ESTAB 0      14     [2001:db8::25]:25 [2001:db8::1]:40000 users:(("smtpd",pid=812,fd=9))
\t cubic wscale:7,7 rto:204 rtt:30.5/0.02 bytes_received:25 data_segs_out:2 lastsnd:7000 lastrcv:7004 minrtt:1
SYN-RECV 0   0      192.0.2.25:25 192.0.2.1:40001
\t
ESTAB 0      0      192.0.2.25:25 127.0.0.1:40002 users:(("smtpd",pid=813,fd=9))
\t cubic
ESTAB 0      0      192.0.2.11:25 192.0.2.1:40003 users:(("smtpd",pid=814,fd=9))
\t cubic
"""


def test_only_the_connections_of_clients_at_the_addresses_are_listed(monkeypatch):
    monkeypatch.setattr(cluster, "run", lambda argv: LISTING.encode())
    assert sockets.connections([25], {"192.0.2.25", "2001:db8::25"}) == [
        (("2001:db8::25", 25), ("2001:db8::1", 40000), "smtpd", 812, 9, 0, 14, 25, 2, 7.004, 7, 0.03),
        (("192.0.2.25", 25), ("192.0.2.1", 40001), "", 0, 0, 0, 0, 0, 0, 0, 0, 0),
    ]


def look(silent=0.0, transaction="", waits=True, received=100, segments=5, unacknowledged=0):
    ends = ("192.0.2.25", 25), ("192.0.2.1", 40000)
    connection = sockets.Connection(*ends, "smtpd", 1, 9, 0, unacknowledged, received, segments, silent, silent, 0)
    return Session(connection, waits, transaction)


def steps(looks: List[Session], may_interrupt: bool = True) -> str:
    progress, taken = Progress(), [Step.PASS]
    for one in looks:
        taken.append(progress.next_step(one, taken[-1] is Step.HOLD, may_interrupt))
    return " ".join(one.name.lower() for one in taken[1:])


FIRST = look(transaction="a", waits=False)
SECOND = look(transaction="b", waits=False)


@pytest.mark.parametrize(
    "looks, expected",
    [
        pytest.param([look(7), look(7)], "hold reset", id="an idle session"),
        pytest.param([look(5), look(5)], "pass pass", id="a slow client before its first message"),
        pytest.param([look(0.5, segments=40)] * 2, "hold reset", id="a pool between two messages"),
        pytest.param([look(7), look(0, received=120)], "hold pass", id="a command just before the hold"),
        pytest.param([look(60, transaction="a")] * 2, "pass pass", id="a silent client in a transaction"),
        pytest.param([look(60, waits=False)] * 2, "pass pass", id="a slow lookup for the first recipient"),
        pytest.param([look(60, unacknowledged=30)] * 2, "pass pass", id="a reply that has not arrived"),
        pytest.param([FIRST, FIRST, look(0.5)], "pass pass pass", id="one message, and then time for QUIT"),
        pytest.param([FIRST, look(1.5), look(1.5)], "pass hold reset", id="one message, and then silence"),
        pytest.param(
            [FIRST, SECOND, SECOND, look(0.2, unacknowledged=30), look(0.2), look(0.2)],
            "pass hold hold hold hold reset",
            id="a busy pool gets the reply to its message first",
        ),
        pytest.param([FIRST, SECOND, look(0.2), look(0.2)], "pass hold hold reset", id="a quick end of the message"),
        pytest.param(
            [FIRST, SECOND, SECOND, look(transaction="b")], "pass hold hold pass", id="a hold before the message's end"
        ),
        pytest.param(
            [FIRST, SECOND, look(received=106), look(1, received=106), look(1, received=106)],
            "pass hold pass pass pass",
            id="a hold that may have come after RSET, whose client has yet to repeat MAIL",
        ),
        pytest.param(
            [FIRST, *[SECOND, look(transaction="b")] * 3],
            "pass hold pass hold pass pass pass",
            id="a long message is held twice at most",
        ),
    ],
)
def test_steps(looks, expected):
    assert steps(looks) == expected


def test_no_busy_session_is_held_during_the_head_start():
    assert steps([FIRST, SECOND, SECOND], may_interrupt=False) == "pass pass pass"
