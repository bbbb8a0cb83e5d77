"""Tests the queue, the servers and the tables that a message needs, all at the same time and each within a limit."""

import re
import time
from functools import partial
from typing import Callable, Dict, List, NamedTuple, Optional, Tuple, Union

from pulumi_pacemaker.base.bounded import HUNG, UNTESTED, Step
from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.owners import listeners_at, listeners_of_path, sockets_on, unit_of
from pulumi_pacemaker.intake.keys import test_keys
from pulumi_pacemaker.intake.load import BUSY, KINDS_WITH_WORKERS, ping_under_load
from pulumi_pacemaker.intake.lookups import (
    DEGRADED,
    hosts_of,
    look_up_name,
    test_database,
    test_file_table,
    test_resolver,
)
from pulumi_pacemaker.intake.pings import UNGREETED, path_on_node, ping
from pulumi_pacemaker.intake.storage import test_queue
from pulumi_pacemaker.postfix.needs import addresses_of
from pulumi_pacemaker.postfix.reach import Origin, is_this_node
from pulumi_pacemaker.postfix.servers import Server, parse_socket, sockets_of

NAMES = {"sasl": "SASL server", "policy": "policy server", "filter": "proxy filter", "database": "table"}
PARTS_WITH_WORKERS = [NAMES.get(one, one) for one in KINDS_WITH_WORKERS]

# The test of such a part keeps its own time limit. On a loaded node, listing the sockets may add this much.
LISTING_SECONDS = scaled(10)

PREDICATES = {
    HUNG: "does not respond within {seconds:g} s",
    UNGREETED: "does not greet within {seconds:g} s",
    BUSY: "is busy: all its workers have a session",
    UNTESTED: "could not be tested",
    DEGRADED: "has a host that does not answer",
    "down": "cannot be reached",
    "closed": "closes the connection without a reply",
    "denied": "has a socket that Postfix may not open",
    "missing": "has no file",
    "damaged": "cannot be read",
    "unsupported": "has a type for which Postfix has no plugin",
    "mismatched": "does not match its key",
    "full": "is full",
    "read-only": "is read-only",
    "unwritable": "cannot be written",
}


class Defect(NamedTuple):
    """`IntakeDefect` in mail/intake/model/intake.ts describes the fields."""

    part: str
    name: str
    problem: str
    refuses: bool
    text: str
    unit: Optional[str] = None
    warns: bool = False


class Part(NamedTuple):
    kind: str
    name: str
    # It runs in a child process, is given its time limit, and returns a key of PREDICATES or None.
    test: Callable[[float], Optional[str]]
    # Whether Postfix accepts mail without the part, once its own time limit for it has passed.
    is_optional: bool = False
    find_unit: Optional[Callable[[], Optional[str]]] = None
    # Whether the part is a server on this node, which the cluster may start together with Postfix.
    is_local: Callable[[], bool] = bool


def queue_part(settings: Dict[str, str]) -> Part:
    return Part("queue", settings["queue_directory"], lambda _: test_queue(settings))


def table_part(table: str, origin: Origin, lists_recipients: bool) -> Part:
    def test(seconds: float) -> Optional[str]:
        problem: Optional[str] = Step(partial(test_file_table, table, origin, lists_recipients), 0.9 * seconds).result()
        # A large table takes long to load on a busy node.
        return None if problem == HUNG else problem

    return Part("table", table, test)


def certificate_part(paths: List[str], is_chain: bool) -> Part:
    return Part("certificate", paths[-1], lambda _: test_keys(paths, is_chain))


def resolver_part(names: List[str], jail: Optional[str]) -> Part:
    """Only Postfix's replies show whether a client's message needs the resolver."""
    return Part("resolver", f"{jail or ''}/etc/resolv.conf", lambda _: test_resolver(names, jail), is_optional=True)


def reverse_lookup_part(address: str, jail: Optional[str]) -> Part:
    return Part("reverse lookup", f"of {address}", lambda _: look_up_name(address, jail), is_optional=True)


def server_part(server: Server, origin: Origin) -> Part:
    def test(seconds: float) -> Optional[str]:
        if server.kind in KINDS_WITH_WORKERS:
            return ping_under_load(server, origin, seconds)
        return ping(server, origin) if sockets_of(server) else test_database(server.endpoint, origin, seconds)

    kind, name = NAMES.get(server.kind, server.kind), quotable([server.endpoint])[0]
    find_unit, is_local = partial(serving_unit, server, origin), partial(is_on_this_node, server, origin)
    return Part(kind, name, test, server.is_optional, find_unit, is_local)


def is_on_this_node(server: Server, origin: Origin) -> bool:
    def place_of(host: str) -> Union[str, Tuple[str, int]]:
        """A database's host may be a URI, and may lack the port."""
        name = re.sub(r"^\w+://([^/]*@)?([^/?]*).*", r"\2", host) or "localhost"
        return parse_socket(name if re.search(r"/|:\d+$", name) else name + ":0")

    places = sockets_of(server) or [place_of(one) for one in hosts_of(server.endpoint) or ["localhost"]]
    return any(isinstance(one, str) or is_this_node(one[0], origin) for one in places)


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


def time_left(seconds: float, began: float) -> float:
    """A wait that starts a little after its test has begun still ends on time, so that the cluster acts no later."""
    return max(began + seconds - time.monotonic(), 0.75 * seconds)


class Inspection:
    """The tests of some parts. They start only when they are needed, and run once."""

    def __init__(self, parts: List[Part], seconds: float, began: float) -> None:
        self.parts = parts
        self.seconds = seconds
        self.began = began
        self.deadline = began + seconds
        self.steps: Optional[List[Step]] = None
        self.found: Optional[Dict[Defect, Part]] = None

    def only(self, kind: str) -> "Inspection":
        """A separate inspection, which does not wait for the other parts."""
        return Inspection([one for one in self.parts if one.kind == kind], self.seconds, self.began)

    def anew(self, has_workers: bool) -> "Inspection":
        """A separate inspection with its own time limit, of the servers with workers or of the other parts."""
        parts = [one for one in self.parts if (one.kind in PARTS_WITH_WORKERS) == has_workers]
        return Inspection(parts, self.seconds, time.monotonic())

    def start(self) -> None:
        if self.steps is None:
            limit = time_left(self.seconds, self.began)
            self.deadline = time.monotonic() + limit
            self.steps = [
                Step(partial(part.test, limit), limit + (LISTING_SECONDS if part.kind in PARTS_WITH_WORKERS else 0))
                for part in self.parts
            ]

    def results(self) -> Dict[Defect, Part]:
        self.start()
        if self.found is None:
            problems = zip(self.parts, [step.result() for step in self.steps or []])
            self.found = {self.defect_of(part, problem): part for part, problem in problems if problem}
        return self.found

    def defects(self) -> List[Defect]:
        return list(self.results())

    def refusing(self) -> List[Defect]:
        return [one for one in self.results() if one.refuses]

    def busy(self) -> List[Defect]:
        return [one for one in self.results() if one.problem == BUSY]

    def blocking(self) -> List[Defect]:
        """The parts for which Postfix may wait without end. That includes one host of a database that has others."""
        waited_for = [one for one in self.results() if one.problem == DEGRADED or (one.refuses and one.problem == HUNG)]
        waited_for += [one._replace(problem=HUNG) for one in self.results() if one.problem == UNGREETED]
        return [one._replace(refuses=True) for one in waited_for]

    def defects_without_postfix(self) -> List[Defect]:
        """Leaves out the servers that do not run on this node, because they may start together with Postfix."""
        return [
            defect
            for defect, part in self.results().items()
            if defect.problem not in ("down", UNTESTED) or Step(part.is_local, self.seconds).result() is not True
        ]

    def explains_delay(self) -> bool:
        """Whether Postfix waits for a part that is busy, or that it will then go on without."""
        optional = [one for one in self.results() if one.problem == HUNG and not one.refuses and one.part != "resolver"]
        return bool(optional or self.busy())

    def defect_of(self, part: Part, problem: str) -> Defect:
        found = Step(part.find_unit, self.seconds).result() if part.find_unit and problem != UNTESTED else None
        unit = None if found in (HUNG, UNTESTED) else found
        subject = f"the {part.kind} {unit} ({part.name})" if unit else f"the {part.kind} {part.name}"
        text = f"{subject} {PREDICATES[problem].format(seconds=self.seconds)}"
        refuses = not part.is_optional and problem not in (UNTESTED, DEGRADED, UNGREETED, BUSY)
        return Defect(part.kind, part.name, problem, refuses, text, unit, warns=problem == BUSY)
