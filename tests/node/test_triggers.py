"""When the daemon looks for the tasks "noreset" and "grace"."""

import socket

import pytest

from pulumi_pacemaker.daemon.triggers import Triggers
from pulumi_pacemaker.pacemaker import changes


@pytest.mark.parametrize("source", ["the CIB", "the firewall"])
def test_two_looks_follow_each_change_and_one_a_long_pause(tmp_path, source):
    header, triggers = tmp_path / "header", Triggers()
    header.write_bytes(b"0000")
    triggers.firewall, kernel = socket.socketpair(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    mark, looks = changes.sample([str(header)]), []
    for now in range(0, 200, 5):
        if now == 30 and source == "the CIB":
            header.write_bytes(b"0001")
        elif now == 30:
            kernel.send(b"a new table")
        if triggers.is_due(mark, now):
            mark = changes.sample(mark)
            looks.append(now)
    assert looks == [0, 5, 30, 35, 155]


def test_each_monitor_looks_where_no_change_of_the_cib_can_be_noticed():
    triggers = Triggers()
    assert all(triggers.is_due({}, now) for now in range(10))
