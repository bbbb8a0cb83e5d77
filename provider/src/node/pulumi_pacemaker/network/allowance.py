"""Limits the frames that the tests and the announcements send together.

A switch that inspects ARP shuts a port that sends too many in a second, by default more than 15.
"""

import math
import time
from collections import deque
from typing import Deque

# IPaddr2 sends one more in each of the first seconds after its start.
MOST_FRAMES = 9


class Allowance:
    def __init__(self, frames: int = MOST_FRAMES) -> None:
        self.times: Deque[float] = deque([-math.inf] * frames, frames)
        # How many frames the test of the network must leave to the gate.
        self.reserved = 0

    def room(self) -> int:
        since = time.monotonic() - 1
        return sum(one <= since for one in self.times)

    def moment_for(self, frames: int) -> float:
        """From when there is room for this many frames."""
        return self.times[frames - 1] + 1

    def spend(self, frames: int) -> None:
        self.times.extend([time.monotonic()] * frames)
