"""Prints the messages that a query finds on this node as NodeTrace (cli/trace/model.ts).

Arguments: the instance of Postfix, the time limit in seconds, and the fields of a Query as JSON.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from typing import Dict, Iterator, List, Optional, Set

from pulumi_pacemaker.base.library import shell_library
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.maillog import SYSLOG_FILES, facility_of, journal_matches
from pulumi_pacemaker.trace.entries import Entry
from pulumi_pacemaker.trace.legs import Leg, has_ended, message_id_of, values
from pulumi_pacemaker.trace.log import Log
from pulumi_pacemaker.trace.pieces import Piece, find_pieces
from pulumi_pacemaker.trace.search import Query, Search, address_conditions

PARAMETERS = ("maillog_file", "mail_owner", "queue_directory", "syslog_facility", "syslog_name")
QUEUES = ("maildrop", "incoming", "active", "deferred", "hold", "corrupt")
MOST_EVENTS = 100
MOST_CHARACTERS = 1000
# The transport takes twice as much.
MOST_BYTES = 8 << 20

Json = Dict[str, object]


def read_settings(instance: str) -> Dict[str, str]:
    """Has the values of syslog_name in master.cf too, under names such as submission/inet/syslog_name."""
    script = shell_library("instance.sh") + (
        'folder=$(configOf "$0") && postconf -c "$folder" -omynetworks= -x "$@" &&'
        ' postconf -c "$folder" -omynetworks= -Px "*/*/syslog_name"'
    )
    argv, pipe = ["sh", "-c", script, instance, *PARAMETERS], subprocess.PIPE
    result = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, timeout=scaled(20))
    if result.returncode != 0:
        sys.exit(os.fsdecode(result.stderr))
    pairs = (line.partition("=") for line in os.fsdecode(result.stdout).splitlines())
    return {name.strip(): value.strip() for name, _, value in pairs}


def with_hashed_folders(folder: str, depth: int = 3) -> Iterator[str]:
    """The names are tried instead of listed, because a queue can have very many files."""
    if os.path.isdir(folder) and not os.path.islink(folder):
        yield folder
        for digit in "0123456789ABCDEF" if depth else "":
            yield from with_hashed_folders(os.path.join(folder, digit), depth - 1)


def find_queues(directory: str, ids: Set[str]) -> Dict[str, str]:
    """The queue of each message that has a file. It looks twice, because Postfix may be moving the file."""
    found: Dict[str, str] = {}
    for queue in QUEUES * 2:
        missing = ids - set(found)
        for folder in with_hashed_folders(os.path.join(directory, queue)) if missing else []:
            found.update((one, queue) for one in missing if os.path.lexists(os.path.join(folder, one)))
    return found


def count_results(leg: Leg) -> Dict[str, int]:
    """How many recipients have each status, by their last attempt or their refusal."""
    last = {
        (entry.fields.get("to"), entry.fields.get("originalTo")): entry.fields.get("status", entry.kind)
        for entry in leg
        if entry.kind in ("attempt", "refused")
    }
    return {status: list(last.values()).count(status) for status in set(last.values())}


def choose_events(events: List[Entry], query: Query) -> List[Entry]:
    """Prefers the first ones, the last ones, and those of the recipient that was asked for."""
    conditions = address_conditions(query._replace(sender=None))

    def rank(at: int) -> object:
        is_of_another = "to" in events[at].fields and not all(one.is_met_by(events[at]) for one in conditions)
        return is_of_another, min(at, len(events) - 1 - at)

    return [events[at] for at in sorted(sorted(range(len(events)), key=rank)[:MOST_EVENTS])]  # type: ignore


def describe(leg: Leg, queue: Optional[str], query: Query) -> Json:
    events = [entry for entry in leg if entry.kind not in ("identified", "activated")]
    shown = choose_events(events, query)
    active = [entry for entry in leg if entry.kind == "activated"]
    texts = {
        "queueId": leg[0].queue_id or None,
        "messageId": message_id_of(leg) or None,
        "from": next(iter(values(active + leg, "from")), None),
        "queue": queue,
    }
    return {
        **{name: text[:MOST_CHARACTERS] for name, text in texts.items() if text is not None},
        **({"size": int(active[0].fields["size"])} if active else {}),
        "first": leg[0].time,
        "last": leg[-1].time,
        "hasBeginning": leg[0].kind in ("received", "identified") or not leg[0].queue_id,
        "hasEnd": has_ended(leg),
        "results": count_results(leg),
        "omittedEvents": len(events) - len(shown),
        "events": [
            {"time": one.time, "kind": one.kind, **{name: text[:MOST_CHARACTERS] for name, text in one.fields.items()}}
            for one in shown
        ],
    }


def describe_all(messages: List[List[Leg]], search: Search, directory: str) -> List[List[Json]]:
    firsts = [leg[0] for legs in messages for leg in legs if leg[0].place in search.open]
    queues = find_queues(directory, {first.queue_id for first in firsts})
    by_place = {first.place: queues.get(first.queue_id) for first in firsts}
    return [[describe(leg, by_place.get(leg[0].place), search.query) for leg in legs] for legs in messages]


def describe_logs(pieces: List[Piece]) -> Json:
    sources = list({piece.source: None for piece in pieces})
    return {"sources": sources, **({"logsSince": min(piece.start for piece in pieces)} if pieces else {})}


def trace(
    settings: Dict[str, str], logs: List[str], journal: Optional[List[str]], query: Query, seconds: float
) -> Json:
    deadline = time.monotonic() + seconds
    unreadable: Dict[str, str] = {}

    def report(source: str, error: Exception) -> None:
        unreadable.setdefault(source, str(error))

    with contextlib.ExitStack() as stack:
        names = [value for name, value in settings.items() if name.endswith("syslog_name")]
        log = Log(find_pieces(logs, journal, stack, report), names, report)
        log.deadline = deadline
        search = Search(log, query)
        found = search.run()
    messages, size = [], 0
    for message in describe_all(found[: query.limit], search, settings["queue_directory"]):
        size += len(json.dumps(message))
        if size <= MOST_BYTES:
            messages.append(message)
    return {
        "messages": messages,
        "hasMore": len(found) > len(messages),
        "isOutOfTime": search.is_out_of_time,
        "unreadable": [{"source": source, "reason": reason} for source, reason in unreadable.items()],
        **describe_logs(log.pieces),
    }


def main() -> None:
    instance, seconds, fields = sys.argv[1:]
    if os.geteuid() != 0:
        # journalctl would show another user an empty journal.
        sys.exit(f"only root can read all logs and queues. Let this user run {sys.executable} -I - with sudo")
    os.nice(5)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    settings = read_settings(instance)
    own = settings.get("maillog_file", "")
    logs = [own] if own.startswith("/") and not own.startswith("/dev/") else []
    logs += [path for path in SYSLOG_FILES if path != own]
    journal = journal_matches(facility_of(settings), settings["mail_owner"]) if shutil.which("journalctl") else None
    print(json.dumps(trace(settings, logs, journal, Query(**json.loads(fields)), float(seconds))))
