"""Parses a line of Postfix's log.

A client chooses its HELO name, its addresses and its headers, and a server its reply. So a field is read only at the
place where Postfix writes it, and only in a line of a program that writes that field.
"""

import re
from typing import Dict, NamedTuple, Optional, Sequence, Tuple

from pulumi_pacemaker.postfix.maillog import time_of

# A short one, or a long one, which has no vowels.
QUEUE_ID = r"(?:[0-9A-F]{6,}|[0-9B-DF-HJ-NP-TV-Zb-df-hj-np-tv-z]{10,})"
# Postfix quotes a local part that has special characters.
ADDRESS = r'(?:"(?:[^"\\]|\\.)*"|[^"\\<>])*'
LINE = re.compile(
    r"(?:\d\S+|\w{3} [ \d]\d [\d:.]+) \S+ (?P<process>(?P<name>[^\s\[]+)/(?P<program>[\w-]+)\[\d+\]): "
    rf"(?:(?P<id>{QUEUE_ID}): |NOQUEUE: |(?=proxy-reject: ))(?P<text>.*)"
)
# The programs that write a line, its kind, and its form. No programs means any.
FORMS = [
    (programs.split(), kind, re.compile(form))
    for programs, kind, form in [
        (
            "smtpd qmqpd",
            "received",
            r"client=(?P<client>[^\s,]+)(?:, sasl_method=[^,]*)?(?:, sasl_username=(?P<login>[^,]*))?"
            rf".*?(?:, orig_queue_id=(?P<formerId>{QUEUE_ID})(?:, orig_client=\S+)?)?",
        ),
        ("pickup", "received", rf"uid=(?P<uid>\d+) from=<(?P<from>.*)>(?: orig_id=(?P<formerId>{QUEUE_ID}))?"),
        ("cleanup", "identified", r"message-id=(?:<(?P<messageId>[^>]*)>.*|(?P<bareId>.*))"),
        ("qmgr oqmgr", "activated", r"from=<(?P<from>.*)>, size=(?P<size>\d+), nrcpt=\d+ \(queue active\)"),
        ("qmgr oqmgr", "expired", r"from=<(?P<from>.*)>, status=(?:force-)?expired, returned to sender"),
        ("qmgr oqmgr", "removed", r"removed(?: \(.*\))?"),
        ("postsuper", "deleted", r"removed"),
        ("postsuper", "requeued", r"requeued"),
        ("postsuper", "held", r"placed on hold"),
        ("postsuper", "released", r"released from hold"),
        ("bounce", "notice", rf"(?P<text>[a-z -]+ notification): (?P<noticeId>{QUEUE_ID})"),
        (
            "",
            "attempt",
            rf"to=<(?P<to>{ADDRESS})>, (?:orig_to=<(?P<originalTo>{ADDRESS})>, )?relay=(?P<relay>[^\s,]+), "
            r"(?:[a-z_]+=[^\s,]+, )*?dsn=(?P<dsn>[\d.]+), status=(?P<status>[a-z]+) \((?P<reply>.*?)\)?",
        ),
    ]
]
ACTION = re.compile(r"(?:milter-|proxy-)?(reject|discard|hold): (.*)")
KIND_OF_ACTION = {"reject": "refused", "discard": "discarded", "hold": "held"}
STAGE = re.compile(r"(?P<stage>[A-Z-]+)(?: from (?P<client>[^\s\[]*\[[^\s\]]*\](?::\d+)?))?: (?P<reply>.*)")
# postscreen separates the fields with commas. After a header's fields, cleanup adds the text of its rule.
ENVELOPE = re.compile(
    rf";(?= (?:from|to|proto)=)(?: from=<(?P<from>{ADDRESS})>,?)?(?: to=<(?P<to>{ADDRESS})>,?)?(?: proto=\w+,?)?"
    r"(?: helo=<(?P<helo>\S*)>)?(?: sasl_\w+=\S*)*(?=$|: )"
)


class Entry(NamedTuple):
    # The number of its piece, and its offset there.
    place: Tuple[int, float]
    time: float
    # Such as postfix/smtpd[123].
    process: str
    program: str
    # It is empty if the client was refused before a queue file was made.
    queue_id: str
    kind: str
    fields: Dict[str, str]


def parse(line: str, place: Tuple[int, float], names: Sequence[str], changed: float) -> Optional[Entry]:
    """Returns None unless the line is about a message of the instance whose values of syslog_name are `names`."""
    found = LINE.match(line)
    if not found or not any(f"{found.group('name')}/".startswith(f"{name}/") for name in names):
        return None
    process, program, queue_id, text = found.group("process", "program", "id", "text")
    kind, fields = interpret(program, text)
    time = time_of(line, changed)
    if time is None or not (queue_id or kind in KIND_OF_ACTION.values()):
        return None
    return Entry(place, time, process, program, queue_id or "", kind, fields)


def given(fields: Dict[str, Optional[str]]) -> Dict[str, str]:
    return {name.replace("bareId", "messageId"): value for name, value in fields.items() if value is not None}


def interpret(program: str, text: str) -> Tuple[str, Dict[str, str]]:
    for programs, kind, form in FORMS:
        found = form.fullmatch(text) if not programs or program in programs else None
        if found:
            return kind, given(found.groupdict())
    action = ACTION.fullmatch(text) if program in ("smtpd", "postscreen", "cleanup") else None
    if not action:
        return "note", {"text": text}
    reason, envelope = split_envelope(action.group(2))
    stage = STAGE.fullmatch(reason)
    return KIND_OF_ACTION[action.group(1)], {**(given(stage.groupdict()) if stage else {"reply": reason}), **envelope}


def split_envelope(text: str) -> Tuple[str, Dict[str, str]]:
    """Returns the text without the sender, the recipient and the HELO name, and those fields.

    A header or a reply before them can imitate them, so the last ones count. An imitation inside one of the addresses
    has an odd number of quotes, and does not match. If the last ones are there twice, a rule's text may have repeated a
    header, and none count.
    """
    matches = (ENVELOPE.match(text, semicolon.start()) for semicolon in re.finditer(";", text))
    candidates = [one for one in matches if one]
    if not candidates or text.count(candidates[-1].group()) > 1:
        return text, {}
    last = candidates[-1]
    return text[: last.start()] + text[last.end() :], given(last.groupdict())
