"""Ends the sessions of the smtpd processes that keep the old configuration, with nft and with "ss --kill".

No process is killed: the master would take that for a failed start, and close the service for a minute.
"""

import contextlib
import os
import re
import subprocess
import time
from typing import Dict, Iterator, List, Set

from pulumi_pacemaker.base.owners import Process, output_of, sockets_on
from pulumi_pacemaker.pacemaker import background
from pulumi_pacemaker.rollout.daemons import await_rest, children_of, progress_of
from pulumi_pacemaker.rollout.table import session_table
from pulumi_pacemaker.tasks import resets, rules, smtpd, sockets
from pulumi_pacemaker.tasks.progress import is_settled
from pulumi_pacemaker.tasks.sockets import Client, Connection

# How long the open sessions may take to end by themselves.
PAUSE_SECONDS = 2
REST_SECONDS = 0.2
RENEWAL_SECONDS = 1
# How long a client may go on with the message that it is sending.
MESSAGE_SECONDS = 3600
# The node may lack nft.
TOOL_ERRORS = (OSError, subprocess.SubprocessError)


def sessions_of(daemons: List[Process], ports: List[int]) -> List[Connection]:
    output = "\n".join(
        output_of("ss", "-Htnpi", "state", "established", "state", "syn-recv", sockets.port_filter(ports))
    )
    # The figures of a socket are on a second line, which is indented.
    found = [sockets.parse_connection(one) for one in re.split(r"\n(?=\S)", output) if one.strip()]
    pids = {one.pid for one in daemons if one.name == "smtpd"}
    return [one for one in found if one.pid in pids]


def addresses_of(master: Process, ports: List[int]) -> Set[str]:
    listeners = [one for port in ports for one in sockets_on(port) if one.is_listening]
    hosts = {one.local_host for one in listeners if any(owner.pid == master.pid for owner in one.owners)}
    return sockets.local_addresses() if hosts & {"*", "0.0.0.0", "::"} else hosts


@contextlib.contextmanager
def paused(master: Process, ports: List[int]) -> Iterator[None]:
    """Makes new clients wait, and gives the open sessions time to end. The pause has a lease."""
    table = f"pulumi-pacemaker-rollout-{master.pid}-pause"
    with contextlib.suppress(*TOOL_ERRORS):
        rules.replace(table, rules.pause_table(addresses_of(master, ports), ports))
    try:
        deadline = time.monotonic() + PAUSE_SECONDS
        while sessions_of(children_of(master), ports) and time.monotonic() < deadline:
            time.sleep(0.05)
        yield
    finally:
        with contextlib.suppress(*TOOL_ERRORS):
            rules.replace(table)


def awaits_text_or_queue(one: Connection, links: Set[str]) -> bool:
    """Whether smtpd waits for its client, or for the cleanup or the proxy filter that has its message."""
    descriptors = [one.descriptor]
    with contextlib.suppress(OSError):
        folder = f"/proc/{one.pid}/fd"
        descriptors += [int(name) for name in os.listdir(folder) if os.readlink(f"{folder}/{name}") in links]
    return any(smtpd.is_waiting(one._replace(descriptor=number, unread=0)) for number in descriptors)


def stuck_in_command(sessions: List[Connection], filters: Set[str]) -> Set[Client]:
    """The clients whose smtpd sleeps on something else, such as a new daemon or the pause before it asks one again."""
    before = [progress_of(one.pid) for one in sessions]
    links = smtpd.transaction_links(filters)
    return {
        one.client
        for one, progress in zip(sessions, before)
        if not awaits_text_or_queue(one, links) and "S" in progress and progress == progress_of(one.pid)
    }


def is_owed_reply(session: smtpd.Session) -> bool:
    """Whether the client is sending its text, or smtpd is working on what it has sent.

    The times alone cannot tell: the text may have come before the 354, or within the same tick of the kernel's clock.
    """
    return not session.is_waiting or session.connection.seconds_since_received < session.connection.seconds_since_sent


class OldSessions:
    def __init__(self, daemons: List[Process], ports: List[int]) -> None:
        self.daemons = daemons
        self.ports = ports
        self.filters: Set[str] = set()
        self.table = f"pulumi-pacemaker-rollout-{os.getpid()}-sessions"
        self.open: Dict[Client, smtpd.Session] = {}
        # The clients that may go on until their next reply, each with the number of segments that it has got.
        self.sending: Dict[Client, int] = {}
        # The reply that these wait for may depend on a new daemon.
        self.broken: Set[Client] = set()
        # So may that of these, unless it is the reply to a message, which they would send again after a reset. It is
        # kept back until smtpd has sent it. The transaction, which is recorded here, has then ended or not.
        self.withheld: Dict[Client, str] = {}

    def look(self) -> Dict[Client, smtpd.Session]:
        return smtpd.sessions(sessions_of(self.daemons, self.ports), self.filters)

    def end(self, filters: Set[str]) -> None:
        """No daemon of the new configuration may be at work yet. A process stays until the sessions are gone."""
        self.filters = filters
        self.open = self.look()
        if not self.open:
            return
        self.sending = {client: one.connection.segments_sent for client, one in self.open.items() if is_owed_reply(one)}
        has_table = self.renew_table()
        await_rest([one for one in self.daemons if one.name == "smtpd"], REST_SECONDS)
        self.open = self.look()
        stuck = stuck_in_command([one.connection for one in self.open.values()], self.filters)
        self.withheld = {one: self.open[one].transaction for one in stuck if has_table and self.open[one].transaction}
        self.broken = stuck - set(self.withheld)
        self.step()
        background.spawn(lambda: None, self.keep_up)

    def renew_table(self) -> bool:
        """Returns whether the table is in force."""
        finished = set(self.open) - set(self.sending)
        table = session_table(self.ports, set(self.sending), finished, self.broken, set(self.withheld))
        try:
            rules.renew(self.table, table)
        except TOOL_ERRORS:
            return False
        return True

    def judge_withheld(self) -> None:
        for client, transaction in list(self.withheld.items()):
            session = self.open.get(client)
            if session is None or session.transaction != transaction:
                del self.withheld[client]
            elif session.is_waiting:
                del self.withheld[client]
                self.broken.add(client)

    def step(self) -> None:
        self.open = self.look()
        self.sending = {
            client: one.connection.segments_sent
            for client, one in self.open.items()
            if self.sending.get(client) == one.connection.segments_sent and is_owed_reply(one)
        }
        self.judge_withheld()
        self.broken &= set(self.open)
        has_table = self.renew_table()
        broken = [self.open[client].connection for client in self.broken]
        idle = [
            one.connection
            for one in self.open.values()
            if is_settled(one) and not is_owed_reply(one) and one.connection.silent_seconds >= RENEWAL_SECONDS
            # The table ends a transaction at its next command, which cannot meet a message that is being queued.
            if not (has_table and one.transaction)
        ]
        with contextlib.suppress(*TOOL_ERRORS):
            resets.destroy(broken + idle)
            for one in broken:
                resets.provoke(one)

    def keep_up(self) -> None:
        deadline = time.monotonic() + MESSAGE_SECONDS
        try:
            while self.open and time.monotonic() < deadline:
                time.sleep(RENEWAL_SECONDS)
                self.step()
        finally:
            rules.replace(self.table)
