"""The values of the node attribute that has the name of the check."""

from enum import Enum


class Verdict(str, Enum):
    # The attribute is not set: Postfix has not been tested, or another node has asked for a new test.
    NONE = ""
    # Postfix has answered on this node. With acceptsMail, the node takes mail.
    PASSED = "passed"
    # A part fails on this cold standby, but may work once Postfix starts.
    SUSPECTED = "suspected"
    # An attempt has failed, and it is still open whether the address moves.
    FAILING = "failing"
    # The failure is proven, and no other node is better.
    FAILED = "failed"
    # Another node is better, and a location rule keeps the address off this one.
    BANNED = "banned"
    # Somebody has set the attribute to another value. The decision never publishes this.
    UNKNOWN = "unknown"


def read_verdict(attribute: str) -> Verdict:
    try:
        return Verdict(attribute)
    except ValueError:
        return Verdict.UNKNOWN
