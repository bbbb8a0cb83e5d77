"""Finds the newest messages that a query asks for, each with all of its legs."""

import collections
import itertools
import math
from typing import Dict, Generator, Iterator, List, NamedTuple, Optional, Sequence, Set, Tuple

from pulumi_pacemaker.trace.entries import Entry
from pulumi_pacemaker.trace.legs import (
    HANDOVER_SECONDS,
    Leg,
    continues,
    hands_over,
    ids_in_reply,
    is_on_this_node,
    is_piped,
    message_id_of,
    values,
)
from pulumi_pacemaker.trace.log import Collector, Log, OutOfTime

# The most entries whose legs are collected in one pass.
MOST_ANCHORS = 4000
# How many filters, forwards and requeues in a row are followed.
MOST_HANDOVERS = 5
# The clock goes back by this much when summer time ends.
CLOCK_SLACK_SECONDS = 3600
# The time that is left for the legs of what has been found when the time is up.
CLOSING_SECONDS = 20

Place = Tuple[int, float]


class Query(NamedTuple):
    """A message must meet all conditions. An address that begins with "@" stands for all of that domain."""

    sender: Optional[str] = None
    recipient: Optional[str] = None
    message_id: Optional[str] = None
    queue_ids: Sequence[str] = ()
    since: float = -math.inf
    until: float = math.inf
    limit: int = 20


class Condition(NamedTuple):
    # Each line that meets the condition contains one of these.
    texts: Sequence[str]
    # The fields of which one must have the value. Without any, the queue id must be among the texts.
    names: Sequence[str] = ()
    value: str = ""

    def is_met_by(self, entry: Entry) -> bool:
        if not self.names:
            return entry.queue_id in self.texts
        found = values([entry], *self.names)
        if "messageId" in self.names:
            return self.value in found
        wanted = self.value.lower()
        return any(one.lower().endswith(wanted) if wanted[:1] == "@" else one.lower() == wanted for one in found)


def address_condition(address: str, *names: str) -> Condition:
    return Condition([f"{address}>" if address[:1] == "@" else f"{names[0]}=<{address}>"], names, address)


def id_conditions(query: Query) -> List[Condition]:
    by_queue_id = [Condition(query.queue_ids)] if query.queue_ids else []
    return by_queue_id + ([Condition([query.message_id], ["messageId"], query.message_id)] if query.message_id else [])


def address_conditions(query: Query) -> List[Condition]:
    wanted = [(query.recipient, ["to", "originalTo"]), (query.sender, ["from"])]
    return [address_condition(address, *names) for address, names in wanted if address is not None]


class Search:
    def __init__(self, log: Log, query: Query) -> None:
        self.log, self.query = log, query
        self.conditions = id_conditions(query) + address_conditions(query)
        self.is_out_of_time = False
        # Where the entries of the legs are that have been collected.
        self.seen: Set[Place] = set()
        # Where the legs begin that have neither ended nor lost their queue id to another message.
        self.open: Set[Place] = set()

    def is_in_period(self, entry: Entry) -> bool:
        return self.query.since <= entry.time <= self.query.until

    def matches(self, leg: Leg) -> bool:
        return any(map(self.is_in_period, leg)) and all(any(map(one.is_met_by, leg)) for one in self.conditions)

    def anchors(self) -> Generator[Entry, None, None]:
        """The entries that meet the rarest condition, newest first."""
        numbers = list(reversed(range(len(self.log.pieces))))
        # The line with a message's id may be days older than its attempts in the period.
        is_by_id = bool(id_conditions(self.query))
        if not is_by_id:
            period = self.query.since - CLOCK_SLACK_SECONDS, self.query.until + CLOCK_SLACK_SECONDS
            numbers = [one for one in numbers if self.log.pieces[one].overlaps(*period)]
        try:
            leading = self.conditions[0] if self.conditions else None
            if not is_by_id and len(self.conditions) > 1:
                leading = min(self.conditions, key=lambda one: self.count_hits(numbers[:2], one))
            for entry in self.log.newest_first(numbers, leading.texts if leading else ["]: "]):
                is_met = leading.is_met_by(entry) if leading else entry.kind not in ("received", "note")
                if is_met and (is_by_id or self.is_in_period(entry)) and entry.place not in self.seen:
                    yield self.with_queue_id(entry)
        except OutOfTime:
            self.run_out_of_time()

    def count_hits(self, numbers: List[int], condition: Condition) -> int:
        return sum(1 for number in numbers for _ in self.log.hits(number, condition.texts))

    def run_out_of_time(self) -> None:
        if not self.is_out_of_time:
            self.log.deadline += CLOSING_SECONDS
        self.is_out_of_time = True

    def with_queue_id(self, entry: Entry) -> Entry:
        """smtpd decides to hold a message before it has a queue id, which the same process logs next."""
        if entry.queue_id or entry.kind != "held":
            return entry
        for later in self.log.entries(entry.place[0], [f"{entry.process}: "]):
            if later.place > entry.place and later.process == entry.process and later.kind != "held":
                if later.kind == "received" and later.fields["client"] == entry.fields.get("client"):
                    # The entry is put right after the beginning of that leg.
                    return entry._replace(queue_id=later.queue_id, place=(later.place[0], later.place[1] + 0.5))
                break
        return entry

    def legs_of(self, anchors: List[Entry]) -> List[Leg]:
        collector = Collector(self.log, anchors)
        try:
            collector.collect()
        except OutOfTime:
            self.run_out_of_time()
        self.open.update(collector.legs[one.place][0].place for one in anchors if collector.is_open(one))
        return collector.result()

    def take(self, legs: List[Leg]) -> List[Leg]:
        """Returns those that are new."""
        new = [leg for leg in legs if leg[0].place not in self.seen]
        self.seen.update(entry.place for leg in new for entry in leg)
        return new

    def clues_of(self, leg: Leg) -> Iterator[Tuple[Sequence[int], Set[str]]]:
        """Gives the pieces that may have a former or a later leg, and texts of which it has one."""
        first, own = leg[0], {leg[0].queue_id}
        message_id = {one for one in [message_id_of(leg)] if one and "\0" not in one}
        if "formerId" in first.fields:
            everywhere = range(first.place[0] + 1)
            is_requeued = first.program == "pickup"
            yield everywhere if is_requeued else self.log.around(first, HANDOVER_SECONDS), {first.fields["formerId"]}
        elif first.kind in ("received", "identified") and is_on_this_node(first.fields.get("client", "")):
            yield self.log.around(first, HANDOVER_SECONDS), message_id if first.program == "pickup" else own
        for entry in leg:
            if entry.kind == "requeued":
                yield range(entry.place[0], len(self.log.pieces)), own
            elif hands_over(entry):
                yield self.log.around(entry, HANDOVER_SECONDS), message_id if is_piped(entry) else ids_in_reply(entry)

    def related(self, legs: List[Leg]) -> List[Leg]:
        """The legs that directly precede or continue these."""
        wanted: Dict[int, Set[str]] = collections.defaultdict(set)
        for numbers, texts in (clue for leg in legs for clue in self.clues_of(leg) if clue[1]):
            for number in numbers:
                wanted[number] |= texts
        entries = (entry for number, texts in wanted.items() for entry in self.log.entries(number, texts))
        unknown = (entry for entry in entries if entry.queue_id and entry.place not in self.seen)
        try:
            found = self.legs_of(list(itertools.islice(unknown, MOST_ANCHORS)))
        except OutOfTime:
            self.run_out_of_time()
            return []
        by_message_id: Dict[Optional[str], List[Leg]] = collections.defaultdict(list)
        for leg in legs:
            by_message_id[message_id_of(leg)].append(leg)
        return self.take([one for one in found if is_linked(one, by_message_id)])

    def run(self) -> List[List[Leg]]:
        """Returns the messages, newest first. There are more than the limit if the log has more."""
        anchors = self.anchors()
        found: List[Leg] = []
        messages: List[List[Leg]] = []
        size = self.query.limit + 1
        while len(messages) <= self.query.limit and not self.is_out_of_time:
            batch = next_batch(anchors, size)
            if not batch:
                break
            new = self.take([leg for leg in self.legs_of(batch) if self.matches(leg)])
            found += new
            for _ in range(MOST_HANDOVERS):
                new = self.related(new)
                found += new
            messages = group(found)
            size = min(size * 2, MOST_ANCHORS)
        anchors.close()
        return messages


def next_batch(anchors: Iterator[Entry], size: int) -> List[Entry]:
    """Takes entries until they have that many queue ids, or are too many."""
    batch: List[Entry] = []
    ids: Set[object] = set()
    for entry in anchors:
        batch.append(entry)
        ids.add(entry.queue_id or entry.place)
        if len(ids) >= size or len(batch) >= 10 * MOST_ANCHORS:
            break
    return batch


def is_linked(leg: Leg, by_message_id: Dict[Optional[str], List[Leg]]) -> bool:
    own = message_id_of(leg)
    keys = list(by_message_id) if own is None else [own, None]
    return any(continues(leg, other) or continues(other, leg) for key in keys for other in by_message_id[key])


def group(legs: List[Leg]) -> List[List[Leg]]:
    """Joins the legs of each message. The messages are in the order of their last entries, newest first."""
    by_message_id: Dict[Optional[str], List[List[Leg]]] = collections.defaultdict(list)
    messages: List[List[Leg]] = []
    for leg in sorted(legs, key=lambda one: one[0].place):
        candidates = by_message_id[message_id_of(leg)] + by_message_id[None] if leg[0].queue_id else []
        message = next((one for one in reversed(candidates) if any(continues(former, leg) for former in one)), None)
        if message is None:
            message = []
            messages.append(message)
            if leg[0].queue_id:
                by_message_id[message_id_of(leg)].append(message)
        message.append(leg)
    return sorted(messages, key=lambda message: max(leg[-1].place for leg in message), reverse=True)
