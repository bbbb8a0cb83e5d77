"""Reads entries from the pieces of a log, and collects the legs that they belong to."""

import collections
import contextlib
import math
import time
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Callable, Deque, Dict, Generator, Iterable, Iterator, List, Optional, Sequence, Set, Tuple

from pulumi_pacemaker.trace.entries import Entry, parse
from pulumi_pacemaker.trace.legs import Leg, has_ended, split
from pulumi_pacemaker.trace.pieces import Piece, Unreadable, grep

# A piece with more hits is read again for the earlier ones.
MOST_HITS = 200000
# How long a client may take from its first recipient to its headers.
SESSION_SECONDS = 3600


class OutOfTime(Exception):
    pass


class Log:
    def __init__(self, pieces: List[Piece], names: Sequence[str], report: Callable[[str, Exception], None]) -> None:
        self.pieces, self.names, self.report = pieces, names, report
        # By the monotonic clock.
        self.deadline = math.inf

    def check_time(self) -> None:
        if time.monotonic() > self.deadline:
            raise OutOfTime()

    def hits(self, number: int, texts: Iterable[str]) -> Generator[bytes, None, None]:
        self.check_time()
        try:
            yield from grep(self.pieces[number], texts, self.deadline - time.monotonic())
        except (OSError, Unreadable) as error:
            self.check_time()
            self.report(self.pieces[number].source, error)

    def entry_of(self, number: int, hit: bytes) -> Optional[Entry]:
        piece = self.pieces[number]
        offset, _, line = hit.decode("utf-8", "replace").partition(":")
        # A power cut leaves zeros before the next line.
        entry = parse(line.lstrip("\0").rstrip("\n"), (number, int(offset)), self.names, piece.changed)
        return entry if entry and piece.counts[0] <= entry.time < piece.counts[1] else None

    def entries(self, number: int, texts: Iterable[str]) -> Iterator[Entry]:
        return filter(None, (self.entry_of(number, hit) for hit in self.hits(number, texts)))

    def last_hits(self, number: int, texts: Sequence[str], before: Optional[bytes] = None) -> Deque[bytes]:
        with contextlib.closing(self.hits(number, texts)) as hits:
            return collections.deque(iter(hits.__next__, before), MOST_HITS)

    def newest_first(self, numbers: Sequence[int], texts: Sequence[str]) -> Iterator[Entry]:
        """Takes the pieces newest first. A second grep reads ahead in a plain file, where a piece takes little time."""
        with ThreadPoolExecutor(2) as pool:
            ahead: Dict[int, "Future[Deque[bytes]]"] = {}
            for at, number in enumerate(numbers):
                for one in numbers[at : at + 3]:
                    if one not in ahead and not self.pieces[one].command:
                        ahead[one] = pool.submit(self.last_hits, one, texts)
                hits = ahead.pop(number).result() if number in ahead else self.last_hits(number, texts)
                while hits:
                    for hit in reversed(hits):
                        self.check_time()
                        yield from filter(None, [self.entry_of(number, hit)])
                    hits = self.last_hits(number, texts, hits[0]) if len(hits) == MOST_HITS else collections.deque()

    def around(self, entry: Entry, seconds: float) -> List[int]:
        """The entry's piece, and its neighbours if they are that near in time."""
        own = entry.place[0]
        neighbours = [one for one in (own - 1, own + 1) if 0 <= one < len(self.pieces)]
        near = [one for one in neighbours if self.pieces[one].overlaps(entry.time - seconds, entry.time + seconds)]
        return sorted([own, *near])


class Collector:
    """Reads on from each entry until its leg has an end, and back until it has a beginning.

    All entries share one pass in each direction. Most legs lie in one piece, and then no other one is read.
    """

    def __init__(self, log: Log, anchors: List[Entry]) -> None:
        self.log, self.anchors = log, anchors
        self.known: Dict[str, Dict[Tuple[int, float], Entry]] = collections.defaultdict(dict)
        self.legs: Dict[Tuple[int, float], Leg] = {}
        self.add(anchors)

    def add(self, entries: Iterable[Entry]) -> None:
        changed: Set[str] = set()
        for entry in entries:
            if entry.queue_id:
                self.known[entry.queue_id][entry.place] = entry
                changed.add(entry.queue_id)
            else:
                self.legs[entry.place] = [entry]
        for queue_id in changed:
            self.legs.update((entry.place, leg) for leg in split(self.known[queue_id].values()) for entry in leg)

    def read(self, number: int, anchors: Iterable[Entry]) -> None:
        ids = {anchor.queue_id for anchor in anchors} - {""}
        entries = list(self.log.entries(number, ids)) if ids else []
        self.add(entry for entry in entries if entry.queue_id in ids)
        for entry in entries:
            if entry.program == "pickup" and entry.fields.get("formerId") in ids:
                self.add_requeue(entry)

    def add_requeue(self, pickup: Entry) -> None:
        """The command "postsuper -r ALL" logs no queue ids, so only the pickup shows that the former leg has ended."""
        queue_id, place = pickup.fields["formerId"], (pickup.place[0], pickup.place[1] - 0.5)
        before = [one for one in self.known[queue_id] if one < place]
        if before and not has_ended(self.legs[max(before)]):
            self.add([pickup._replace(place=place, queue_id=queue_id, kind="requeued", fields={})])

    def is_open(self, anchor: Entry) -> bool:
        leg = self.legs[anchor.place]
        return not has_ended(leg) and leg[-1].place == max(self.known[anchor.queue_id], default=None)

    def may_begin_in(self, number: int, anchor: Entry) -> bool:
        first = self.legs[anchor.place][0]
        if first.kind == "received" or first.place != min(self.known[anchor.queue_id], default=None):
            return False
        # A notice or a forwarded message has no client, and begins with its message id.
        return first.kind != "identified" or number in self.log.around(first, SESSION_SECONDS)

    def collect(self) -> None:
        numbers = range(len(self.log.pieces))
        following: List[Entry] = []
        for number in numbers:
            following += [one for one in self.anchors if one.place[0] == number]
            self.read(number, following)
            following = [one for one in following if self.is_open(one)]
        following = []
        for number in reversed(numbers):
            following = [one for one in following if self.may_begin_in(number, one)]
            self.read(number, following)
            following += [one for one in self.anchors if one.place[0] == number]

    def result(self) -> List[Leg]:
        return list({self.legs[anchor.place][0].place: self.legs[anchor.place] for anchor in self.anchors}.values())
