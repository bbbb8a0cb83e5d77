"""Applies the connection's timeoutFactor to the time limits."""

import math

# program.ts appends the real values to this source.
FACTOR = 1.0
ADVICE = ""


def scaled(seconds: int) -> int:
    return math.ceil(round(seconds * FACTOR, 6))
