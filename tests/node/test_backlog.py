import select
import socket

from pulumi_pacemaker.base.backlog import backlogs_on


def test_the_backlog_counts_the_connections_that_nobody_has_accepted():
    with socket.socket() as server, socket.socket() as other:
        for one in (server, other):
            one.bind(("127.0.0.1", 0))
        other.listen()
        port = server.getsockname()[1]
        assert list(backlogs_on(port)) == []
        server.listen()
        assert list(backlogs_on(port)) == [0]
        with socket.create_connection(server.getsockname()):
            select.select([server], [], [])
            assert list(backlogs_on(port)) == [1]
            with server.accept()[0]:
                assert list(backlogs_on(port)) == [0]
