"""The request and the result of the intake test."""

from typing import Any, Dict, List, NamedTuple

# An `Intake` of mail/intake/model/intake.ts, whose defects are still of the class Defect.
Result = Dict[str, Any]


class Request(NamedTuple):
    """`IntakeRequest` in mail/intake/model/intake.ts describes the fields."""

    address: str
    port: int
    role: str
    mounts: List[str]
    units: List[str]
    # How long Postfix may take to accept the connection.
    accept_seconds: float
    # How long each reply up to EHLO may take after that, and the test of each part.
    reply_seconds: float
    # Without this, Postfix only has to greet.
    needs_mail: bool = True
    # Whether the test goes on after RCPT, and connects to the port although nothing suggests a fault there.
    is_thorough: bool = True
    # Whether the previous test has failed.
    is_retry: bool = False
    # Whether another test follows a failure, so that this one need not wait for a suspended Postfix to go on.
    is_repeated: bool = False
    # Further ports that must be open.
    ports: List[int] = []
    # Whether the dialogue up to RCPT does without a queue file, whose removal Postfix 3.10 would log.
    is_quiet: bool = False
    # The file in which the health check keeps the master.cf that Postfix has loaded.
    master_copy: str = ""
