"""Observes, decides and acts once. The monitor and the watcher take turns, and share one memory.

They are two processes because an attempt can take many seconds, during which a cable may be pulled.
"""

import contextlib
import fcntl
import pickle
import sys
import time
from typing import Callable, NamedTuple, Optional

from pulumi_pacemaker.base.cache import Cache, stamp_of
from pulumi_pacemaker.check.acting import carry_out
from pulumi_pacemaker.check.observing import read_facts, read_settings
from pulumi_pacemaker.decision.decide import Decision, Memory, decide
from pulumi_pacemaker.decision.facts import Facts
from pulumi_pacemaker.network.attachment import Report
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option, state_folder


class Shared(NamedTuple):
    memory: Memory = Memory()
    # What each of the two sensors has said last.
    role: str = ""
    report: Optional[Report] = None


class Stepper:
    def __init__(self, check: str, cache: Cache) -> None:
        self.check = check
        self.cache = cache
        self.node = option("CRM_meta_on_node")
        self.settings = read_settings()
        self.file = state_folder() / f"{check}.decision"
        # Another version of the program has other classes, and starts with an empty memory.
        self.version = repr(stamp_of(sys.argv[0])).encode()
        self.saved = b""

    def observe(self) -> None:
        self.status = cluster.current_status(self.cache, self.check, self.settings.service)
        facts, self.brief = self.cache.get(
            "facts", self.status, lambda: read_facts(self.status, self.check, self.node, self.settings, self.cache)
        )
        self.facts = facts._replace(read_at=time.monotonic())

    def load(self, content: bytes) -> Shared:
        """Only root can write the file. A process that was killed may have left a part of it."""
        shared = Shared()
        if content.startswith(self.version):
            with contextlib.suppress(Exception):
                shared = pickle.loads(content[len(self.version) :])
        return shared

    def step(self, sense: Callable[[Facts], Facts], may_reuse_status: bool = False) -> Decision:
        """`sense` adds the news of the caller. This raises an error, and does nothing, if Pacemaker does not answer."""
        self.file.touch(0o600)
        with self.file.open("r+b") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            content = file.read()
            shared = self.load(content)
            if not may_reuse_status or content != self.saved:
                self.observe()
            role = shared.role if (shared.role == "running") == self.facts.own.runs_postfix else ""
            facts = self.facts = sense(self.facts._replace(role=role, report=shared.report))
            decision = decide(facts, shared.memory, time.monotonic())
            self.saved = self.version + pickle.dumps(Shared(decision.memory, facts.role, facts.report))
            file.seek(0)
            file.write(self.saved)
            file.truncate()
            for action in decision.actions:
                carry_out(action, self.check, facts)
        return decision
