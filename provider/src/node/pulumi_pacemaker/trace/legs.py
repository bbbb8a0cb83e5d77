"""A leg is what happens to a message under one queue id. A content filter, a forward or a requeue begins another."""

import re
from typing import Iterable, List, Optional, Set

from pulumi_pacemaker.trace.entries import QUEUE_ID, Entry

Leg = List[Entry]
# How long before or after its own line a filter may hand a message back.
HANDOVER_SECONDS = 600


def is_end(entry: Entry) -> bool:
    """Whether the queue file is gone. After the refusal of one recipient, the message goes on to the others."""
    if entry.kind in ("refused", "discarded"):
        is_final = entry.program == "cleanup" or entry.fields.get("stage") in ("DATA", "BDAT", "END-OF-MESSAGE")
        return is_final or not entry.queue_id
    return entry.kind in ("removed", "deleted", "requeued")


def has_ended(leg: Leg) -> bool:
    return any(map(is_end, leg))


def split(entries: Iterable[Entry]) -> List[Leg]:
    """Divides the entries of a queue id, which Postfix may have given to several messages in turn."""
    legs: List[Leg] = []
    is_over, was_queued = True, False
    for entry in sorted(entries, key=lambda one: one.place):
        # A delivery that was under way is still logged after the message has been deleted.
        is_late = bool(legs) and entry.kind not in ("identified", "activated")
        if entry.kind == "received" or (is_over and not is_late) or (entry.kind == "identified" and was_queued):
            legs.append([])
            is_over = was_queued = False
        legs[-1].append(entry)
        is_over, was_queued = is_over or is_end(entry), was_queued or entry.kind == "activated"
    return legs


def values(leg: Leg, *names: str) -> List[str]:
    return [entry.fields[name] for entry in leg for name in names if name in entry.fields]


def message_id_of(leg: Leg) -> Optional[str]:
    return next(iter(values(leg, "messageId")), None)


def ids_in_reply(entry: Entry) -> Set[str]:
    is_sent = entry.fields.get("status") == "sent"
    return set(re.findall(rf"(?:queued|forwarded) as ({QUEUE_ID})\b", entry.fields["reply"])) if is_sent else set()


def is_piped(entry: Entry) -> bool:
    return entry.program == "pipe" and entry.fields.get("status") == "sent"


def is_on_this_node(peer: str) -> bool:
    """Takes a client or a relay. A socket file or a transport has no address."""
    return bool(re.search(r"\[(127\.[\d.]+|::1|[^\]]*/[^\]]*)\]", peer)) or "[" not in peer


def hands_over(entry: Entry) -> bool:
    """Whether the message may go on under another queue id of this node."""
    return is_piped(entry) or (bool(ids_in_reply(entry)) and is_on_this_node(entry.fields["relay"]))


def continues(former: Leg, later: Leg) -> bool:
    """A server can name any queue id in its reply, so the message id and the time must agree too."""
    first = later[0]
    known = {message_id_of(former), message_id_of(later)} - {None}
    if len(known) > 1 or first.place <= former[0].place:
        return False
    if first.fields.get("formerId") == former[0].queue_id:
        return True
    near = [entry for entry in former if abs(entry.time - first.time) <= HANDOVER_SECONDS]
    if any(first.queue_id in ids_in_reply(entry) for entry in near):
        return True
    # A filter that calls sendmail does not learn the new queue id.
    is_same = bool(message_id_of(later)) and message_id_of(later) == message_id_of(former)
    return is_same and first.program == "pickup" and any(map(is_piped, near))
