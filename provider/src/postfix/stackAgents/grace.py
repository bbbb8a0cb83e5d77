"""The task "grace". Its resource starts after Postfix and the address, and so Pacemaker stops it before them.

In a planned stop, it pauses new connections, and waits for the open sessions and for the delivery of their mail.
"""

import contextlib
import syslog
import time
from pathlib import Path
from typing import Optional, Set

import companions
import instance
import ocf
import pause
import pauses
import queued
import sockets
from stack import Stack, ports

# New clients wait for each millisecond after the last session, and a late end can cost them a whole second more.
POLL_SECONDS = 0.002


def addresses_file(resource: str) -> Path:
    """If a change of an address causes the stop, the CIB no longer has the one to which the clients are connected."""
    return ocf.state_folder() / f"{resource}.addresses"


def start(resource: str) -> None:
    pause.end(ocf.option("service"))
    monitor(resource)


def monitor(resource: str) -> None:
    addresses_file(resource).write_text(" ".join(Stack().addresses.values()))


def stop(resource: str) -> None:
    deadline = time.monotonic() + int(ocf.option("seconds"))
    remembered = []
    with contextlib.suppress(FileNotFoundError):
        remembered = addresses_file(resource).read_text().split()
        addresses_file(resource).unlink()
    stack = Stack()
    stopping = set() if stack.has_fault() else stack.stopping()
    if not stopping:
        return
    addresses = {*remembered, *stack.addresses.values()}
    pause.begin(stack.service, addresses, deadline)
    await_quiet(stack.service, addresses, own_queue(stack) if stack.service in stopping else None, deadline)


def own_queue(stack: Stack) -> Optional[str]:
    """The queue directory, unless it is on a spool, whose mail moves with Postfix."""
    folder = instance.folder_of(stack.status.unit_of(stack.service))
    if folder is None:
        return None
    queue = instance.setting(folder, "queue_directory")
    mounts = companions.mounts(stack.status, stack.service)
    return None if any((queue + "/").startswith(one.rstrip("/") + "/") for one in mounts) else queue


def is_delivering(queue: Optional[str]) -> bool:
    # One look can miss a message that a content filter is handing back.
    return queue is not None and any(queued.messages(queue, *queued.FLOWING, *queued.FLOWING))


def await_quiet(service: str, addresses: Set[str], queue: Optional[str], deadline: float) -> None:
    """Also returns when the pause has ended, because of a fault, maintenance mode or a lifted ban."""
    while not pauses.is_abandoned(service):
        sessions = sockets.count_sessions(ports(), addresses)
        if sessions == 0 and not is_delivering(queue):
            return
        if time.monotonic() >= deadline:
            rest = f"{sessions} sessions are open" if sessions else "mail is still being delivered"
            syslog.syslog(syslog.LOG_WARNING, f"the grace period of {service} has ended: {rest}")
            return
        time.sleep(POLL_SECONDS)
