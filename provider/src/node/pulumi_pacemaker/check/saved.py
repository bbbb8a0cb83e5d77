"""Hands the memory of the decision to the next daemon, which would otherwise take each ban for a failure of Postfix."""

import contextlib
import pickle
import sys

from pulumi_pacemaker.base.cache import stamp_of
from pulumi_pacemaker.decision.decide import Memory
from pulumi_pacemaker.pacemaker.ocf import state_folder


class SavedMemory:
    def __init__(self, check: str) -> None:
        self.file = state_folder() / f"{check}.decision"
        # Another version of the program has other classes, and starts with an empty memory.
        self.version = repr(stamp_of(sys.argv[0])).encode()

    def load(self) -> Memory:
        """Only root can write the file. A process that was killed may have left a part of it."""
        memory = Memory()
        with contextlib.suppress(Exception):
            content = self.file.read_bytes()
            if content.startswith(self.version):
                memory = pickle.loads(content[len(self.version) :])
        return memory

    def save(self, memory: Memory) -> None:
        """The daemon goes on without free space."""
        with contextlib.suppress(OSError):
            self.file.write_bytes(self.version + pickle.dumps(memory))
