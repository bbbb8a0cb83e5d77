"""The task "grace". Its resource starts after Postfix and the address, and so Pacemaker stops it before them.

In a planned stop, it pauses new connections, and waits for the open sessions and for the delivery of their mail. No
session is left open when the address goes.
"""

import contextlib
import os
import re
import syslog
import time
from pathlib import Path
from typing import Optional, Set

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.delivery import pauses
from pulumi_pacemaker.pacemaker import companions, ocf
from pulumi_pacemaker.postfix import instance, queued
from pulumi_pacemaker.tasks import pause
from pulumi_pacemaker.tasks.ending import Ending
from pulumi_pacemaker.tasks.stack import Stack, declared_addresses

# New clients wait for each millisecond after the last session, and a late end can cost them a whole second more.
POLL_SECONDS = 0.002
# Some clients send RSET before their first message, and do not connect again. They get this time to pass that point.
HEAD_START_SECONDS = 1
# The pace at which the queue empties is measured over at least this time.
PACE_SECONDS = 1


def addresses_file(resource: str) -> Path:
    """If a change of an address causes the stop, the CIB no longer has the one to which the clients are connected."""
    return ocf.state_folder() / f"{resource}.addresses"


def start(resource: str) -> None:
    pause.end(ocf.option("service"))
    monitor(resource, Cache())


def monitor(resource: str, cache: Cache) -> None:
    addresses_file(resource).write_text(" ".join(declared_addresses(cache)))


def stop(resource: str) -> None:
    remembered = []
    with contextlib.suppress(FileNotFoundError):
        remembered = addresses_file(resource).read_text().split()
    stack = Stack()
    stopping = set() if stack.has_fault() else stack.stopping()
    if not stopping:
        return
    addresses = {*remembered, *stack.addresses.values()}
    # Sessions go on at an address that stays, unless Postfix stops.
    staying = {address for name, address in stack.addresses.items() if not stopping & {name, stack.service}}
    ending = Ending(addresses - staying, stack.status.unit_of(stack.service))
    if not ending.await_silent():
        return
    deadline = time.monotonic() + int(ocf.option("seconds"))
    pause.begin(stack.service, addresses, deadline)
    await_quiet(stack.service, ending, own_queue(stack) if stack.service in stopping else None, deadline)


def own_queue(stack: Stack) -> Optional[str]:
    """The queue directory, unless it is on a spool, whose mail moves with Postfix."""
    folder = instance.folder_of(stack.status.unit_of(stack.service), Cache())
    if folder is None:
        return None
    queue = instance.setting(folder, "queue_directory", Cache())
    mounts = companions.mounts(stack.status, stack.service)
    return None if any((queue + "/").startswith(one.rstrip("/") + "/") for one in mounts) else queue


def in_transfer() -> Set[str]:
    """The queue ids of the messages that are being delivered. A delivery agent keeps the file open and locked."""
    paths = []
    for pid in set(re.findall(r"(?:READ|WRITE) +(\d+) ", Path("/proc/locks").read_text())):
        with contextlib.suppress(OSError):
            for descriptor in Path(f"/proc/{pid}/fd").iterdir():
                with contextlib.suppress(OSError):
                    paths.append(os.readlink(str(descriptor)))
    return {os.path.basename(one) for one in paths if "/active/" in one}


class Deliveries:
    """Compares the queue with an earlier look at it, to tell mail that is leaving from a backlog."""

    def __init__(self, queue: str, deadline: float) -> None:
        self.queue = queue
        self.deadline = deadline
        self.looked = time.monotonic() - PACE_SECONDS
        self.sending: Set[str] = set()
        self.waiting: Set[str] = set()

    def are_worth_waiting_for(self) -> bool:
        """Whether mail is left, and at the present pace all of it will be tried before the deadline."""
        # One pass can miss a message that a content filter is handing back.
        ids = {os.path.basename(one.path) for one in queued.messages(self.queue, *queued.FLOWING, *queued.FLOWING)}
        now = time.monotonic()
        if not ids or now < self.looked + PACE_SECONDS:
            return bool(ids)
        sending = ids & in_transfer()
        if sending & self.sending:
            return True
        left = len(self.waiting & (ids - sending))
        pace = (len(self.waiting) - left) / (now - self.looked)
        self.looked, self.sending, self.waiting = now, sending, ids - sending
        return left <= pace * (self.deadline - now)


def await_quiet(service: str, ending: Ending, queue: Optional[str], deadline: float) -> None:
    """Also returns when the pause has ended, because of a fault, maintenance mode or a lifted ban."""
    now = time.monotonic()
    sessions = pause.Sessions(service, ending.addresses, now + min(HEAD_START_SECONDS, (deadline - now) / 4))
    deliveries = None if queue is None else Deliveries(queue, deadline)
    while not pauses.is_abandoned(service):
        count = sessions.count()
        if count == 0 and not (deliveries and deliveries.are_worth_waiting_for()):
            ending.end_all(sessions)
            return
        if time.monotonic() >= deadline:
            rest = f"{count} sessions are open" if count else "mail is still being delivered"
            log(syslog.LOG_WARNING, f"the grace period of {service} has ended: {rest}")
            ending.end_all(sessions)
            return
        if count:
            ending.end_unneeded(sessions)
        time.sleep(POLL_SECONDS)
    # The last count may have renewed its table after the end of the pause.
    pause.end(service)
