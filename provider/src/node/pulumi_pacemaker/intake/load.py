"""Tests a milter, a policy server or a proxy filter. Clients can take all the workers of such a server."""

import os
import time
from functools import partial
from typing import List, Optional

from pulumi_pacemaker.base.bounded import HUNG, Step
from pulumi_pacemaker.base.workers import Connection, sessions_at
from pulumi_pacemaker.intake.pings import UNGREETED, path_on_node, ping
from pulumi_pacemaker.postfix.needs import addresses_of
from pulumi_pacemaker.postfix.reach import Origin
from pulumi_pacemaker.postfix.servers import Server, sockets_of

BUSY = "busy"
KINDS_WITH_WORKERS = ("milter", "policy", "filter")

# At these shares of its time limit, the sessions of a server that is still silent are read. One look could fall between
# two sessions.
LOOKS = (0.4, 0.7)
GREETING_SHARE = 0.9


def ping_under_load(server: Server, origin: Origin, seconds: float) -> Optional[str]:
    """Returns the problem, if there is one. This runs in a child of the process that holds the dialogues."""
    began, tester = time.monotonic(), os.getppid()
    address = sockets_of(server)[0]
    step = Step(partial(ping, server, origin, GREETING_SHARE * seconds), seconds)
    sessions: List[Connection] = []
    for share in LOOKS:
        if not sessions and not step.ends_by(began + share * seconds):
            if isinstance(address, str):
                sessions = sessions_at(path_on_node(address, server, origin), server.kind == "filter")
            else:
                # A name server that does not answer must not delay the result.
                hosts = Step(partial(addresses_of, address[0]), seconds / 4).result()
                sessions = sessions_at((hosts if isinstance(hosts, list) else [], address[1]), server.kind == "filter")
    problem: Optional[str] = step.result()
    if problem not in (HUNG, UNGREETED) or not sessions:
        return problem
    # If our own smtpd has the only worker, its dialogue shows whether the server works.
    return None if all(is_dialogue_of(tester, one) for one in sessions) else BUSY


def is_dialogue_of(tester: int, session: Connection) -> bool:
    return any(one.name == "smtpd" and one.parent == tester for one in session.clients)
