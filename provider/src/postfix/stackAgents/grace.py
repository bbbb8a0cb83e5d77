"""The task "grace". Its resource starts after Postfix and the address, and so Pacemaker stops it before them.

In a planned stop, it pauses new connections, and waits for the open sessions and for the delivery of their mail. A
child process then keeps up the pause until the address has left, or Postfix serves here again.
"""

import contextlib
import os
import syslog
import time
from pathlib import Path
from typing import Optional, Set

import companions
import instance
import ocf
import pause
import queued
import sockets
from stack import Stack, ports

POLL_SECONDS = 0.05
# How long the pause may outlast the stop of this resource.
MAX_LINGER_SECONDS = 120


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
    current = pause.Pause(stack.service, addresses, ports())
    current.assign_to(os.getpid())
    try:
        current.renew_if_due()
        queue = own_queue(stack) if stack.service in stopping else None
        if await_quiet(current, addresses, queue, deadline):
            linger_in_child(current, addresses)
    finally:
        current.release()


def own_queue(stack: Stack) -> Optional[str]:
    """The queue directory, unless it is on a spool, whose mail moves with Postfix."""
    folder = instance.folder_of(stack.status.unit_of(stack.service))
    if folder is None:
        return None
    queue = instance.setting(folder, "queue_directory")
    mounts = companions.mounts(stack.status, stack.service)
    return None if any((queue + "/").startswith(one.rstrip("/") + "/") for one in mounts) else queue


def await_quiet(current: pause.Pause, addresses: Set[str], queue: Optional[str], deadline: float) -> bool:
    """Returns whether the planned stop goes on. A fault, maintenance mode or a lifted ban may end it meanwhile."""
    quiet_polls = 0
    while True:
        sessions = sockets.count_sessions(ports(), addresses)
        is_delivering = queue is not None and any(queued.messages(queue, *queued.FLOWING))
        # One look at the queue can miss a message that a content filter is handing back.
        quiet_polls = 0 if sessions or is_delivering else quiet_polls + 1
        if quiet_polls >= (2 if queue else 1):
            return True
        if time.monotonic() >= deadline:
            rest = f"{sessions} sessions are open" + (", and mail is being delivered" if is_delivering else "")
            syslog.syslog(syslog.LOG_WARNING, f"the grace period of {current.service} has ended: {rest}")
            return True
        time.sleep(POLL_SECONDS)
        if current.renew_if_due():
            stack = Stack()
            if stack.has_fault() or not stack.stopping():
                return False


def linger_in_child(current: pause.Pause, addresses: Set[str]) -> None:
    """Pacemaker goes on as soon as this process has ended and its output is closed."""
    reader, writer = os.pipe()
    child = os.fork()
    if child != 0:
        current.assign_to(child)
        os.close(writer)
        return
    try:
        os.setsid()
        nothing = os.open(os.devnull, os.O_RDWR)
        for descriptor in (0, 1, 2):
            os.dup2(nothing, descriptor)
        os.close(writer)
        # This returns once the parent has assigned the pause.
        os.read(reader, 1)
        try:
            linger(current, addresses)
        finally:
            current.release()
    finally:
        os._exit(0)


def linger(current: pause.Pause, addresses: Set[str]) -> None:
    deadline = time.monotonic() + MAX_LINGER_SECONDS
    has_stopped = False
    while current.is_mine() and time.monotonic() < deadline and addresses & sockets.local_addresses():
        is_listening = sockets.is_listening(ports(), addresses)
        if is_listening and has_stopped:
            return
        has_stopped = not is_listening
        if current.renew_if_due() and is_listening and Stack().stays():
            return
        time.sleep(4 * POLL_SECONDS)
