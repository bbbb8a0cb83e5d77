"""Runs work that can block in a child process, so that the daemon's loop never waits for it."""

import asyncio
import contextlib
import copy
import math
import os
import pickle
import signal
import time
from typing import Any, Callable, Dict, NamedTuple, Optional, TypeVar

from pulumi_pacemaker.base.bounded import detach
from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import describe_exception

Result = TypeVar("Result")
LENGTH_BYTES = 8


class Failure(Exception):
    """A child has raised an exception, or has been killed."""


class Overdue(Failure):
    """A child has not ended in time."""


class Outcome(NamedTuple):
    result: Any
    error: str
    # What the child has changed. A note that it has removed is None.
    entries: Dict[str, Any]
    notes: Dict[str, Any]


class Children:
    """What a child changes in the cache and in the notes comes back with its result. Nothing else does."""

    def __init__(self) -> None:
        self.cache = Cache()
        self.notes: Dict[str, Any] = {}

    def start(self, work: Callable[[], Result], seconds: float) -> "asyncio.Future[Result]":
        """The daemon ignores SIGCHLD, so no child is waited for. One on a frozen file system ends after the thaw."""
        loop, (reader, writer), received = asyncio.get_event_loop(), os.pipe(), bytearray()
        child = os.fork()
        if child == 0:
            try:
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                detach(seconds)
                data = pickle.dumps(self.outcome_of(work))
                with os.fdopen(writer, "wb") as pipe:
                    # The end of the pipe may come late, because the child's own children have it too.
                    pipe.write(len(data).to_bytes(LENGTH_BYTES, "big") + data)
            finally:
                os._exit(0)
        os.close(writer)
        future: asyncio.Future[Result] = loop.create_future()

        def finish(failure: Optional[Failure], result: Any = None) -> None:
            timer.cancel()
            loop.remove_reader(reader)
            os.close(reader)
            if failure:
                future.set_exception(failure)
            else:
                future.set_result(result)

        def expire() -> None:
            with contextlib.suppress(OSError):
                os.killpg(child, signal.SIGKILL)
            finish(Overdue(f"no result within {seconds:g} s"))

        def receive() -> None:
            part = os.read(reader, 65536)
            received.extend(part)
            if len(received) == LENGTH_BYTES + int.from_bytes(received[:LENGTH_BYTES], "big"):
                outcome: Outcome = pickle.loads(received[LENGTH_BYTES:])
                self.take_over(outcome)
                finish(Failure(outcome.error) if outcome.error else None, outcome.result)
            elif not part:
                finish(Failure("a child process has ended without a result"))

        timer = loop.call_later(seconds, expire)
        loop.add_reader(reader, receive)
        return future

    def outcome_of(self, work: Callable[[], object]) -> Outcome:
        entries, notes, result, error = dict(self.cache.entries), copy.deepcopy(self.notes), None, ""
        try:
            result = work()
        except Exception:
            error = describe_exception()
        new_entries = {name: one for name, one in self.cache.entries.items() if one is not entries.get(name)}
        changed = [name for name in {*notes, *self.notes} if notes.get(name) != self.notes.get(name)]
        return Outcome(result, error, new_entries, {name: self.notes.get(name) for name in changed})

    def take_over(self, outcome: Outcome) -> None:
        self.cache.entries.update(outcome.entries)
        self.notes.update(outcome.notes)
        for name in (name for name, value in outcome.notes.items() if value is None):
            del self.notes[name]


class Errand:
    """Work that is repeated in the background. At most one child runs at a time."""

    def __init__(self, children: Children, seconds: float, on_end: Callable[[], object] = object) -> None:
        self.children = children
        self.seconds = seconds
        self.on_end = on_end
        self.is_running = self.is_wanted = False
        self.began = -math.inf
        self.outcome: Any = None

    def repeat(self, work: Callable[[], object], pause: float = 0) -> None:
        """Starts the work, unless it runs or has begun within the pause."""
        if not self.is_running and time.monotonic() >= self.began + pause:
            self.began, self.is_running, self.is_wanted = time.monotonic(), True, True
            self.children.start(work, self.seconds).add_done_callback(self.end)

    def end(self, future: "asyncio.Future[Any]") -> None:
        outcome = future.exception() or future.result()
        self.is_running, self.outcome = False, outcome if self.is_wanted else None
        self.on_end()

    def discard(self) -> None:
        """The result of a child that runs is dropped, and the next one starts without a pause."""
        self.began, self.is_wanted, self.outcome = -math.inf, False, None

    def result(self) -> Any:
        """Returns None unless a child has ended since the last call. The result may be a Failure."""
        outcome, self.outcome = self.outcome, None
        return outcome
