"""Tests the queue, the servers and the tables that a message needs, all at the same time and each within a limit."""

import os
from functools import partial
from typing import Callable, Dict, List, NamedTuple, Optional

from bounded import HUNG, UNTESTED, Step
from findings import quotable
from needs import addresses_of, covers
from owners import listeners_at, listeners_of_path, sockets_on, unit_of
from pings import path_on_node, ping
from reach import Origin, is_this_node
from servers import Server, sockets_of
from storage import test_queue

NAMES = {"sasl": "SASL server", "policy": "policy server", "filter": "proxy filter", "database": "table"}

PREDICATES = {
    HUNG: "does not respond within {seconds:g} s",
    UNTESTED: "could not be tested",
    "down": "cannot be reached",
    "closed": "closes the connection without a reply",
    "denied": "has a socket that Postfix may not open",
    "missing": "has no file",
    "full": "is full",
    "read-only": "is read-only",
    "unwritable": "cannot be written",
}


class Defect(NamedTuple):
    """`IntakeDefect` in index.ts describes the fields."""

    part: str
    name: str
    problem: str
    refuses: bool
    text: str
    unit: Optional[str] = None


class Part(NamedTuple):
    kind: str
    name: str
    # It runs in a child process, and returns a key of PREDICATES or None.
    test: Callable[[], Optional[str]]
    is_optional: bool = False
    find_unit: Optional[Callable[[], Optional[str]]] = None


def queue_part(settings: Dict[str, str]) -> Part:
    return Part("queue", settings["queue_directory"], partial(test_queue, settings))


def table_part(name: str, path: str) -> Part:
    def test() -> Optional[str]:
        try:
            os.stat(path)
        except FileNotFoundError:
            return "missing"
        return None

    return Part("table", name, test)


def server_part(server: Server, origin: Origin, is_stopped: bool = False) -> Part:
    """If Postfix is stopped on this node, a server that the cluster may still start here is not tested."""

    def test() -> Optional[str]:
        return None if is_stopped and may_start_later(server, origin) else ping(server, origin)

    kind = NAMES.get(server.kind, server.kind)
    return Part(kind, quotable([server.endpoint])[0], test, server.is_optional, partial(serving_unit, server, origin))


def may_start_later(server: Server, origin: Origin) -> bool:
    for address in sockets_of(server):
        if not isinstance(address, str):
            if any(covers(address[0], floating) for floating in origin.addresses):
                return True
            if not is_this_node(address[0], origin):
                return False
    return serving_unit(server, origin) is None


def serving_unit(server: Server, origin: Origin) -> Optional[str]:
    """The systemd service that listens on the server's socket, if that is on this node."""
    processes = []
    for address in sockets_of(server):
        if isinstance(address, str):
            processes += listeners_of_path(path_on_node(address, server, origin))
        elif is_this_node(address[0], origin):
            processes += listeners_at(sockets_on(address[1]), addresses_of(address[0]))
    # systemd itself holds the socket of a service that it starts on demand.
    return next(filter(None, (unit_of(one) for one in processes if one.pid != 1)), None)


def start_tests(parts: List[Part], seconds: float) -> Callable[[], List[Defect]]:
    """Returns the function that waits for the results."""
    steps = [Step(part.test, seconds) for part in parts]

    def collect() -> List[Defect]:
        problems = [step.result() for step in steps]
        defects = [defect_of(part, problem, seconds) for part, problem in zip(parts, problems) if problem]
        return list(dict.fromkeys(defects))

    return collect


def defect_of(part: Part, problem: str, seconds: float) -> Defect:
    found = Step(part.find_unit, seconds).result() if part.find_unit and problem in (HUNG, "closed") else None
    unit = None if found in (HUNG, UNTESTED) else found
    subject = f"the {part.kind} {unit} ({part.name})" if unit else f"the {part.kind} {part.name}"
    # Postfix goes on at once without an optional server that is down, but lets each client wait for one that hangs.
    refuses = problem == HUNG or not (part.is_optional or problem == UNTESTED)
    text = f"{subject} {PREDICATES[problem].format(seconds=seconds)}"
    return Defect(part.kind, part.name, problem, refuses, text, unit)
