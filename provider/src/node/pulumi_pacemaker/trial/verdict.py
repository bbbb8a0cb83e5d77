"""Decides what it means for a change that a server does not answer."""

import time
from typing import Callable, Dict, List, NamedTuple

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.postfix.configuration import Configuration
from pulumi_pacemaker.postfix.reach import Origin, Outcome, reach_all
from pulumi_pacemaker.postfix.servers import Server, is_own_service

POLL_SECONDS = 0.25


class Expectation(NamedTuple):
    """`ServerExpectation` in expectation.ts describes the fields."""

    servers: str
    serves: bool
    seconds: int
    addresses: List[str]


def judge_servers(
    servers: List[Server],
    is_new: Callable[[Server], bool],
    configuration: Configuration,
    origin: Origin,
    expectation: Expectation,
) -> List[Finding]:
    if expectation.servers == "none":
        return []
    # By the server and its fault. Several services may use one server, and the worst consequence counts.
    findings: Dict[object, Finding] = {}
    for server, outcome in await_servers(servers, configuration, origin, expectation.seconds).items():
        if outcome == Outcome.DOWN_HERE and expectation.servers == "remote":
            continue
        reason = {
            Outcome.DENIED: f"The user {origin.owner} may not open this socket. Check its mode, group and folders.",
            Outcome.OUTSIDE_CHROOT: "This socket is outside of the queue directory, and its client runs in a chroot.",
        }.get(outcome)
        lines = [server.endpoint] + ([OWN_WORDS + reason] if reason else [])
        key = (server.kind, *lines)
        if outcome == Outcome.UNKNOWN:
            findings[key] = Finding("incomplete", "", [server.endpoint, OWN_WORDS + "This server could not be tried."])
        # A socket that Postfix cannot open stays so when the node becomes active.
        elif (expectation.serves or reason) and is_new(server):
            findings[key] = Finding("new-server", server.kind, lines)
        else:
            findings.setdefault(key, Finding("server", server.kind, lines))
    return list(findings.values())


def await_servers(
    servers: List[Server], configuration: Configuration, origin: Origin, seconds: int
) -> Dict[Server, Outcome]:
    """Returns the servers that do not answer. Those on this node get the given time to start listening."""
    end = time.monotonic() + seconds
    outcomes: Dict[Server, Outcome] = {}
    waiting = [server for server in servers if not is_own_service(server, configuration, is_local=False)]
    while True:
        for server, outcome in reach_all(waiting, origin).items():
            is_own = is_own_service(server, configuration, is_local=outcome == Outcome.DOWN_HERE)
            outcomes[server] = Outcome.ANSWERS if is_own else outcome
        waiting = [server for server in waiting if outcomes[server] == Outcome.DOWN_HERE]
        if not waiting or time.monotonic() >= end:
            return {server: outcome for server, outcome in outcomes.items() if outcome != Outcome.ANSWERS}
        time.sleep(POLL_SECONDS)
