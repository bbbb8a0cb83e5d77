"""Applies the connection's timeoutFactor to the time limits, and names the place for temporary files."""

import math

# Pacemaker needs free space here too, whereas it goes on with a full /run or a full disk.
SCRATCH = "/dev/shm"
# program.ts appends the real values to this source.
FACTOR = 1.0
ADVICE = ""


def scaled(seconds: int) -> int:
    return math.ceil(round(seconds * FACTOR, 6))
