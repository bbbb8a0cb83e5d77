"""Tells a refusal that is a fault of the server from one by policy. It serves both our dialogue and Postfix's log."""

import re
from typing import List

from pulumi_pacemaker.intake.parts import Defect

# Postfix's log has no reply code for a refusal after DATA.
SYSTEM_STATUS = re.compile(r"(4\d\d[ -])?4\.3\.[015] ")
# Postfix uses these texts for a milter that has failed, and for one that refuses a message without a text of its own.
MILTER_REFUSAL = re.compile(
    r"(\d{3}[ -])?[45]\.\d\.\d (Service unavailable( - try again later)?|(\S+ )?Server closing connection)$"
)
NAME_NOT_FOUND = re.compile(r"4\d\d[ -]4\.(1\.[28] |7\.\d+ .*rejected: (Host not found|cannot find your))")


def is_server_fault(reply: str, complaints: List[str]) -> bool:
    """`complaints` has the warnings and errors that Postfix has logged in the same session."""
    has_milter_failed = any(re.match(r"\w+: (milter |connect to Milter)", one) for one in complaints)
    return bool(SYSTEM_STATUS.match(reply) or (has_milter_failed and MILTER_REFUSAL.match(reply)))


def needs_dns(reply: str) -> bool:
    """Whether Postfix has not found a name. That is a fault of the server only if its resolver answers nobody."""
    return NAME_NOT_FOUND.match(reply) is not None


def blamed(defects: List[Defect], complaints: List[str]) -> List[Defect]:
    """The defects that keep mail out by our reading of the configuration, and of which Postfix has complained too."""
    return [one for one in named_in(complaints, defects) if one.refuses]


def named_in(complaints: List[str], defects: List[Defect]) -> List[Defect]:
    def is_named(defect: Defect) -> bool:
        # Postfix names a socket or a file without its type.
        name = re.sub(r"^((inet|unix|local|tcp|socketmap):)+|^\w+:(?=/)", "", defect.name)
        words = "queue file|queue space|create file" if defect.part == "queue" else re.escape(name) + r"(?![\w-])"
        return any(re.search(words, one) for one in complaints)

    return list(filter(is_named, defects))


def failed_resolver(defects: List[Defect]) -> List[Defect]:
    return [one._replace(refuses=True) for one in defects if one.part == "resolver"]
