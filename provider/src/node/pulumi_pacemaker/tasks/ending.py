"""Ends the sessions at the addresses that leave this node, so that their clients connect again."""

import collections
import contextlib
import subprocess
import syslog
import time
from typing import Dict, Iterator, List, Optional, Set

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.postfix import instance
from pulumi_pacemaker.tasks import pause, resets, smtpd, sockets
from pulumi_pacemaker.tasks.progress import NEW_SECONDS, Progress, Step, is_settled
from pulumi_pacemaker.tasks.sockets import Client
from pulumi_pacemaker.tasks.stack import Stack, ports

# A look at all sessions costs more than a count of them.
LOOK_SECONDS = 0.05
# Before the pause, no client waits for the next look.
UNHURRIED_LOOK_SECONDS = 0.2
# After the period, smtpd gets this time for the replies that it owes. A client sends a message twice without its reply.
REPLY_SECONDS = 2
# The time for the clients' answers to `resets.provoke`.
ANSWER_SECONDS = 0.5


class Ending:
    """No method fails if the system refuses something. The sessions then stay open, as they would without it."""

    def __init__(self, addresses: Set[str], unit: str) -> None:
        self.addresses = addresses
        self.unit = unit
        self.filters: Optional[Set[str]] = None
        self.progress: Dict[Client, Progress] = collections.defaultdict(Progress)
        self.next_look = 0.0
        self.has_warned = False

    @contextlib.contextmanager
    def tolerating_errors(self) -> Iterator[None]:
        try:
            yield
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            if not self.has_warned:
                log(syslog.LOG_WARNING, f"sessions may stay open: {error}")
            self.has_warned = True

    def connections(self) -> List[sockets.Connection]:
        return sockets.connections(ports(), self.addresses)

    def look(self) -> Dict[Client, smtpd.Session]:
        connections = self.connections()
        if connections and self.filters is None:
            folder = instance.folder_of(self.unit, Cache())
            self.filters = smtpd.proxy_filters(folder) if folder else None
        # Without the configuration, a transaction with a proxy filter would look like an idle session.
        return {} if self.filters is None else smtpd.sessions(connections, self.filters)

    def await_silent(self) -> bool:
        """Waits until each session that is outside of a transaction now has spoken, or has proved idle.

        Returns False if the planned stop is off meanwhile, as after a fault.
        """
        deadline, next_question = time.monotonic() + NEW_SECONDS, time.monotonic() + pause.RENEWAL_SECONDS

        def undecided() -> Set[object]:
            return {
                (client, one.connection.bytes_received)
                for client, one in self.look().items()
                if is_settled(one) and not one.transaction and self.progress[client].seconds_until_idle(one) > 0
            }

        with self.tolerating_errors():
            watched = undecided()
            while watched and time.monotonic() < deadline:
                if time.monotonic() >= next_question:
                    if not Stack().is_leaving_as_planned():
                        return False
                    next_question = time.monotonic() + pause.RENEWAL_SECONDS
                time.sleep(UNHURRIED_LOOK_SECONDS)
                watched &= undecided()
        return True

    def end_unneeded(self, sessions: pause.Sessions) -> None:
        """Takes each session a step towards its end, if it is outside of a transaction or is being reused."""
        if time.monotonic() < self.next_look:
            return
        marks = sessions.marks
        found: Dict[Client, smtpd.Session] = {}
        steps: Dict[Client, Step] = {}
        served: Set[Client] = set()
        with self.tolerating_errors():
            found = {client: one for client, one in self.look().items() if client not in sessions.gone()}
            steps = {
                client: self.progress[client].next_step(one, client in marks.held, sessions.is_resetting)
                for client, one in found.items()
            }
            # The rule for RSET is older than this look, so it meets a sending Postfix before the one for MAIL can.
            served = {client for client, one in found.items() if one.transaction and sessions.is_resetting}
        # A failed look lifts all holds.
        held = {client for client, step in steps.items() if step is not Step.PASS}
        with self.tolerating_errors():
            sessions.mark(marks._replace(held=held, served=marks.served | served))
            self.reset(sessions, [found[client].connection for client, step in steps.items() if step is Step.RESET])
        # A new hold delays its client, so it is confirmed or lifted at once.
        self.next_look = time.monotonic() + (0 if sessions.marks.held - marks.held else LOOK_SECONDS)

    def end_all(self, sessions: pause.Sessions) -> None:
        """A client that waits for a reply sends nothing, so it would never learn that the address has left."""
        with self.tolerating_errors():
            connections = self.connections()
            with self.tolerating_errors():
                self.await_replies(sessions, {one.client for one in connections} - sessions.gone())
            self.reset(sessions, connections)

    def await_replies(self, sessions: pause.Sessions, clients: Set[Client]) -> None:
        deadline = time.monotonic() + REPLY_SECONDS
        if clients:
            sessions.mark(sessions.marks._replace(held=clients))
        while clients and time.monotonic() < deadline:
            found = [(client, one) for client, one in self.look().items() if client in clients]
            if not [client for client, one in found if not self.progress[client].has_stayed_settled(one)]:
                return
            time.sleep(LOOK_SECONDS)

    def reset(self, sessions: pause.Sessions, connections: List[sockets.Connection]) -> None:
        if not connections:
            return
        resets.destroy(connections)
        clients = {one.client for one in connections} - sessions.gone()
        left = [one for one in self.connections() if one.client in clients]
        if not left:
            return
        sessions.mark(sessions.marks._replace(cut=sessions.marks.cut | {one.client for one in left}))
        for one in left:
            resets.provoke(one)
        deadline = time.monotonic() + ANSWER_SECONDS
        while any(one.client not in sessions.ended for one in left) and time.monotonic() < deadline:
            time.sleep(LOOK_SECONDS)
            sessions.end_reused()
