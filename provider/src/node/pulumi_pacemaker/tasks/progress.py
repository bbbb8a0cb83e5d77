"""Follows one session through a pause, and decides when it can be ended without harm to a message.

A session is ended in two steps. First it is held: the node drops what its client sends. It is reset only if it then
still owes the client no reply, so a reset never comes between the acceptance of a message and the reply to it.
"""

import enum
from typing import Optional, Set

from pulumi_pacemaker.tasks.smtpd import Session

# How long a session must have been silent outside of a transaction. A new one may be on its way to its first message,
# and one that has sent a message may be about to say QUIT.
NEW_SECONDS = 6
USED_SECONDS = 1
REUSED_SECONDS = 0.3
# The greeting, STARTTLS, AUTH and the first message need fewer segments from the server.
REUSED_SEGMENTS = 30
# A client gets this time to read the last reply. Some systems discard unread data upon a reset.
READING_SECONDS = 0.1
# A hold that comes too early makes the client repeat a segment, so there are only a few for each transaction.
MAX_HOLDS = 2


class Step(enum.Enum):
    PASS = enum.auto()
    HOLD = enum.auto()
    RESET = enum.auto()


def is_settled(session: Session) -> bool:
    """Whether the client has received a reply to all that smtpd has received."""
    return session.is_waiting and not session.connection.unacknowledged


class Progress:
    def __init__(self) -> None:
        self.transactions: Set[str] = set()
        self.holds = 0
        # The bytes received at the last look inside of a transaction. If none follow, the client's next command is the
        # first one after that transaction.
        self.received_in_transaction: Optional[int] = None
        # The bytes received at the last hold. A client whose segment was dropped seems silent until it repeats it.
        self.received_at_hold: Optional[int] = None
        self.last: Optional[Session] = None

    def seconds_until_idle(self, session: Session) -> float:
        connection = session.connection
        if connection.bytes_received == self.received_at_hold:
            needed: float = NEW_SECONDS
        elif len(self.transactions) > 1 or connection.segments_sent >= REUSED_SEGMENTS:
            needed = REUSED_SECONDS
        else:
            needed = USED_SECONDS if self.transactions else NEW_SECONDS
        return needed + 2 * connection.round_trip_seconds - connection.silent_seconds

    def has_stayed_settled(self, session: Session) -> bool:
        """One look is not atomic, so two in a row must agree."""
        last, self.last = self.last, session
        return (
            last is not None
            and is_settled(last)
            and is_settled(session)
            and last.connection.bytes_received == session.connection.bytes_received
            and session.connection.silent_seconds >= READING_SECONDS
        )

    def next_step(self, session: Session, is_held: bool, may_interrupt: bool) -> Step:
        """`is_held` tells whether the hold was in force before this look."""
        has_stayed_settled = self.has_stayed_settled(session)
        is_reused = may_interrupt and len(self.transactions) > 1
        if session.transaction:
            step = self.step_in_transaction(session, is_held, may_interrupt)
        elif (is_reused and session.connection.bytes_received == self.received_in_transaction) or (
            is_settled(session) and self.seconds_until_idle(session) <= 0
        ):
            step = Step.RESET if is_held and has_stayed_settled else Step.HOLD
        else:
            step = Step.PASS
        if is_held and step is Step.PASS:
            self.received_at_hold = session.connection.bytes_received
        return step

    def step_in_transaction(self, session: Session, is_held: bool, may_interrupt: bool) -> Step:
        """Holds a session that is reused while smtpd works, in case that is on the end of the message.

        The next command is then the one with which a sending Postfix tests the connection. A reset at any later point
        would make it defer mail.
        """
        self.received_in_transaction = session.connection.bytes_received
        if session.transaction not in self.transactions:
            self.transactions.add(session.transaction)
            self.holds = 0
        if session.is_waiting:
            return Step.PASS
        if is_held:
            return Step.HOLD
        if not may_interrupt or len(self.transactions) < 2 or self.holds >= MAX_HOLDS:
            return Step.PASS
        self.holds += 1
        return Step.HOLD
