"""Observes, decides and acts once. The monitor and the watcher take turns, and share one memory.

They are two processes because an attempt can take many seconds, during which a cable may be pulled.
"""

import contextlib
import pickle
import sys
import time
from typing import Callable, NamedTuple, Optional

from pulumi_pacemaker.base.cache import Cache, stamp_of
from pulumi_pacemaker.base.locks import lock
from pulumi_pacemaker.check.acting import carry_out
from pulumi_pacemaker.check.observing import read_facts, read_settings
from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.decide import Decision, Memory, decide
from pulumi_pacemaker.decision.facts import Facts, Role
from pulumi_pacemaker.network.attachment import Report
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option, state_folder

# The other process may be waiting for several commands.
LOCK_SECONDS = 4 * cluster.COMMAND_TIMEOUT_SECONDS


class Shared(NamedTuple):
    memory: Memory = Memory()
    # What each of the two sensors has said last.
    role: Role = Role.NONE
    report: Optional[Report] = None
    # Pacemaker's last answer to either of them. The version is empty after a write.
    cib_version: str = ""
    read_at: float = 0


class Stepper:
    def __init__(self, check: str, cache: Cache) -> None:
        self.check = check
        self.cache = cache
        self.node = option("CRM_meta_on_node")
        self.settings = read_settings()
        self.file = state_folder() / f"{check}.decision"
        # Another version of the program has other classes, and starts with an empty memory.
        self.version = repr(stamp_of(sys.argv[0])).encode()
        self.cib_version: Optional[str] = None

    def observe(self) -> None:
        self.status = cluster.current_status(self.cache, self.check, self.settings.service)
        facts, self.brief = self.cache.get(
            "facts", self.status, lambda: read_facts(self.status, self.check, self.node, self.settings, self.cache)
        )
        self.facts = facts._replace(read_at=time.monotonic())
        self.cib_version = repr(self.status.cib.attrib)

    def load(self, content: bytes) -> Shared:
        """Only root can write the file. A process that was killed may have left a part of it."""
        shared = Shared()
        if content.startswith(self.version):
            with contextlib.suppress(Exception):
                shared = pickle.loads(content[len(self.version) :])
        return shared

    def step(self, sense: Callable[[Facts], Facts], status_seconds: float = 0) -> Decision:
        """`sense` adds the news of the caller. This raises an error, and does nothing, if Pacemaker does not answer.

        Pacemaker is not asked if either process has found the CIB unchanged within `status_seconds`.
        """
        self.file.touch(0o600)
        with self.file.open("r+b") as file:
            lock(file, LOCK_SECONDS)
            shared = self.load(file.read())
            if shared.cib_version == self.cib_version and time.monotonic() < shared.read_at + status_seconds:
                self.facts = self.facts._replace(read_at=shared.read_at)
            else:
                self.observe()
            role = shared.role if (shared.role is Role.RUNNING) == self.facts.own.runs_postfix else Role.NONE
            facts = self.facts = sense(self.facts._replace(role=role, report=shared.report))
            decision = decide(facts, shared.memory, time.monotonic())
            is_current = all(one.kind is Do.ANNOUNCE for one in decision.actions)
            version = (is_current and self.cib_version) or ""
            shared = Shared(decision.memory, facts.role, facts.report, version, facts.read_at)
            file.seek(0)
            file.write(self.version + pickle.dumps(shared))
            file.truncate()
            for action in decision.actions:
                carry_out(action, self.check, facts)
        return decision
