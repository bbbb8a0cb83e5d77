"""What the trial reports. engine/files/trial.ts describes the format, and mail/configuration/trial.ts has the wording."""

import json
import re
from typing import List, NamedTuple

MOST_LINES = 12
# Starts a line that has no content of a file, and is therefore not censored: `ownWords` in pacemaker/model/files.ts.
OWN_WORDS = "\x1e"
# The key of an account, as the first label of a DNS list: `keyedZone` in common/secrecy.ts.
KEY_OF_LIST = r"(?i)(?<![\w-])[\w-]+(?=\.\w+\.(?:dq\.spamhaus\.net|mail\.abusix\.zone))"


class Finding(NamedTuple):
    kind: str
    subject: str
    lines: List[str]


def is_complaint(line: str) -> bool:
    """Whether a line of Postfix's log reports a problem."""
    return re.search(r": (warning|error|fatal|panic): ", line) is not None


def print_findings(findings: List[Finding], state: object = None) -> None:
    printed = [dict(finding._asdict(), lines=quotable(finding.lines)) for finding in findings]
    print(json.dumps({"findings": printed, "state": state}), flush=True)


def quotable(lines: List[str]) -> List[str]:
    """Drops repeated lines, the passwords in the URIs of databases, and the keys of DNS lists."""
    kept: List[str] = []
    for line in lines:
        line = re.sub(r"(://[^\s:/@]*:)\S+@", r"\1[secret]@", re.sub(r"^(\S+)\[\d+\]:", r"\1:", line))
        line = re.sub(KEY_OF_LIST, "[secret]", line)
        if line not in kept:
            kept.append(line)
    return kept[:MOST_LINES]
