"""The search of `trace` in the logs of one node, with real files, grep and decompressors."""

import bz2
import datetime
import gzip
import lzma
import os
import time
from pathlib import Path
from typing import Any, Dict, Iterable, List, Optional, Tuple

import pytest

from pulumi_pacemaker.trace import log, pieces, report
from pulumi_pacemaker.trace.search import Query

START = int(time.time()) - 5 * 86400
CLIENT = "app.example.org[192.0.2.1]"
HOP = "mx.example.net[192.0.2.9]:25"
VICTIM = "victim@example.org"

# The seconds after START, the program, and the text.
Line = Tuple[int, str, str]


def iso(moment: int) -> str:
    return datetime.datetime.fromtimestamp(moment, datetime.timezone(datetime.timedelta(hours=2))).isoformat()


def classic(moment: int) -> str:
    return time.strftime("%b %e %H:%M:%S", time.localtime(moment))


def write(path: Path, lines: Iterable[Line], stamp: Any = iso) -> None:
    ordered = sorted(lines, key=lambda line: line[0])
    tags = [program if "/" in program else f"postfix/{program}" for _, program, _ in ordered]
    text = "".join(f"{stamp(START + at)} node-01 {tag}[7]: {text}\n" for (at, _, text), tag in zip(ordered, tags))
    modules: Dict[str, Any] = {".gz": gzip, ".bz2": bz2, ".xz": lzma}
    path.write_bytes(modules[path.suffix].compress(text.encode()) if path.suffix in modules else text.encode())
    os.utime(str(path), (START + ordered[-1][0],) * 2)


def arrival(at: int, queue_id: str, sender: str, message_id: str = "", client: str = CLIENT) -> List[Line]:
    return [
        (at, "smtpd", f"{queue_id}: client={client}"),
        (at, "cleanup", f"{queue_id}: message-id=<{message_id or f'{at}@app'}>"),
        (at, "qmgr", f"{queue_id}: from=<{sender}>, size=400, nrcpt=1 (queue active)"),
    ]


def attempt(at: int, queue_id: str, to: str, status: str = "sent (250 Ok)", relay: str = HOP, by: str = "smtp") -> Line:
    return at, by, f"{queue_id}: to=<{to}>, relay={relay}, delay=1, delays=0/0/0/1, dsn=2.0.0, status={status}"


def delivery(at: int, queue_id: str, to: str = "bob@example.net", **options: str) -> List[Line]:
    return [attempt(at, queue_id, to, **options), (at, "qmgr", f"{queue_id}: removed")]


def message(at: int, queue_id: str, sender: str, to: str = "bob@example.net") -> List[Line]:
    return arrival(at, queue_id, sender) + delivery(at, queue_id, to)


def noise(first: int, last: int) -> List[Line]:
    return [line for at in range(first, last) for line in message(at, f"EE{at:08X}", "noise@example.com")]


def trace(folder: Path, logs: Iterable[str] = ("mail.log",), seconds: float = 60, **query: Any) -> Any:
    settings = {"syslog_name": "postfix", "10025/inet/syslog_name": "reinject", "queue_directory": str(folder)}
    return report.trace(settings, [str(folder / name) for name in logs], None, Query(**query), seconds)


def ids(answer: Any) -> List[List[Optional[str]]]:
    return [[leg.get("queueId") for leg in legs] for legs in answer["messages"]]


def steps(leg: Any) -> List[str]:
    return [event.get("status", event["kind"]) for event in leg["events"]]


@pytest.fixture(autouse=True, params=[1 << 24, 2000], ids=["one piece", "many pieces"])
def piece_bytes(request, monkeypatch):
    monkeypatch.setattr(pieces, "PIECE_BYTES", request.param)


@pytest.mark.parametrize("stamp", [iso, classic])
@pytest.mark.parametrize("queue_id", ["4F2A81C0D3", "4Xk9Lm2PqRz1vBc"])
def test_each_condition_finds_the_whole_way(tmp_path, stamp, queue_id):
    lines = [
        *arrival(5, queue_id, "Alice@example.org", "1+(a).*@app"),
        attempt(12, queue_id, "bob@example.net>, orig_to=<team@example.org", "deferred (451 Later (really))"),
        *delivery(25, queue_id),
    ]
    write(tmp_path / "mail.log", lines + noise(0, 30), stamp)
    queries: List[Dict[str, Any]] = [
        {"sender": "alice@EXAMPLE.org"},
        {"sender": "@example.org", "recipient": "bob@example.net"},
        {"recipient": "team@example.org"},
        {"message_id": "1+(a).*@app", "since": START + 20},
        {"queue_ids": [queue_id]},
    ]
    for query in queries:
        [[leg]] = trace(tmp_path, **query)["messages"]
        assert steps(leg) == ["received", "deferred", "sent", "removed"]
        assert [event["time"] - START for event in leg["events"]] == [5, 12, 25, 25]
        assert (leg["from"], leg["events"][0]["client"]) == ("Alice@example.org", CLIENT)
        assert leg["events"][1]["reply"] == "451 Later (really)"


def test_a_value_is_neither_a_pattern_nor_a_part(tmp_path):
    write(tmp_path / "mail.log", message(1, "AAAAAA1", "alice@example.org") + message(2, "AAAAAA2", ""))
    for sender in ["lice@example.org", "al.ce@example.org", ".*", "@example", "--help", "$(id)"]:
        assert ids(trace(tmp_path, sender=sender)) == []
    assert ids(trace(tmp_path, queue_ids=["AAAAAA"])) == []
    assert ids(trace(tmp_path, sender="")) == [["AAAAAA2"]]


@pytest.mark.parametrize(
    "names",
    [
        ["mail.log.10.gz", "mail.log.2.gz", "mail.log.1"],
        ["mail.log-20270101.xz", "mail.log-20270102.bz2", "mail.log.20270103-010203.gz"],
    ],
)
def test_a_message_spans_rotations(tmp_path, names):
    write(tmp_path / names[0], arrival(0, "AAAAAA1", "alice@example.org", "m@app"), classic)
    write(tmp_path / names[1], [attempt(90000, "AAAAAA1", "bob@example.net", "deferred (451 Later)")], classic)
    write(tmp_path / names[2], noise(100000, 100010))
    write(tmp_path / "mail.log", delivery(200000, "AAAAAA1"))
    write(tmp_path / "mail.log.saved", message(7, "AAAAAA2", "alice@example.org"))
    for answer in [trace(tmp_path, message_id="m@app"), trace(tmp_path, since=START + 150000)]:
        [[leg]] = answer["messages"]
        assert steps(leg) == ["received", "deferred", "sent", "removed"]
        assert answer["sources"] == [str(tmp_path / name) for name in [*names, "mail.log"]]
        assert answer["logsSince"] == START


def test_a_traditional_time_stamp_gets_the_year_of_its_file(tmp_path):
    at = int(time.mktime((2020, 12, 31, 23, 59, 0, 0, 0, -1))) - START
    write(tmp_path / "mail.log.1", arrival(at, "AAAAAA1", VICTIM) + delivery(at + 120, "AAAAAA1"), classic)
    [[leg]] = trace(tmp_path, sender=VICTIM)["messages"]
    assert (leg["first"], leg["last"]) == (START + at, START + at + 120)


def test_a_second_log_adds_only_the_time_that_the_first_one_lacks(tmp_path):
    old, both, new = (message(at, f"AAAAA{at}", VICTIM) for at in (10, 20, 30))
    write(tmp_path / "own.log", both)
    write(tmp_path / "mail.log", old + both + new)
    assert ids(trace(tmp_path, ["own.log", "mail.log"], sender=VICTIM)) == [["AAAAA30"], ["AAAAA20"], ["AAAAA10"]]


def test_a_reused_queue_id_is_several_messages_and_only_the_last_is_queued(tmp_path):
    lines = message(1, "ABCDEF1", "a@x") + arrival(8, "ABCDEF1", "b@x") + arrival(15, "ABCDEF1", "c@x")
    write(tmp_path / "mail.log", lines + noise(0, 20))
    (tmp_path / "deferred/A").mkdir(parents=True)
    (tmp_path / "deferred/A/ABCDEF1").touch()
    found = [(leg["from"], leg.get("queue")) for [leg] in trace(tmp_path, queue_ids=["ABCDEF1"])["messages"]]
    assert found == [("c@x", "deferred"), ("b@x", None), ("a@x", None)]
    [[leg]] = trace(tmp_path, sender="b@x")["messages"]
    assert (steps(leg), leg.get("queue")) == (["received"], None)


HANDOVERS: Dict[str, List[Line]] = {
    "an SMTP filter": [
        (6, "reinject/smtpd", "BBBBBB2: client=localhost[127.0.0.1]"),
        *delivery(7, "AAAAAA1", status="sent (250 Ok: queued as BBBBBB2)", relay="127.0.0.1[127.0.0.1]:10024"),
    ],
    "a filter that calls sendmail": [
        *delivery(5, "AAAAAA1", status="sent (delivered via filter service)", relay="filter", by="pipe"),
        (6, "pickup", "BBBBBB2: uid=65534 from=<a@x>"),
    ],
    "a forward": delivery(7, "AAAAAA1", status="sent (forwarded as BBBBBB2)", relay="local", by="local"),
    "a requeue": [(2, "postsuper", "AAAAAA1: requeued"), (6, "pickup", "BBBBBB2: uid=101 from=<a@x> orig_id=AAAAAA1")],
    "a requeue of all messages": [(6, "pickup", "BBBBBB2: uid=101 from=<a@x> orig_id=AAAAAA1")],
}


@pytest.mark.parametrize("kind", HANDOVERS)
def test_a_second_queue_id_belongs_to_the_message(tmp_path, kind):
    second = arrival(6, "BBBBBB2", "a@x", "m@app")[1:] + delivery(9, "BBBBBB2", "final@example.net")
    write(tmp_path / "mail.log", arrival(1, "AAAAAA1", "a@x", "m@app") + HANDOVERS[kind] + second + noise(10, 20))
    queries: List[Dict[str, Any]] = [{"queue_ids": ["AAAAAA1"]}, {"recipient": "final@example.net"}, {"sender": "a@x"}]
    for query in queries:
        [legs] = trace(tmp_path, **query)["messages"]
        assert [(leg["queueId"], leg["hasEnd"]) for leg in legs] == [("AAAAAA1", True), ("BBBBBB2", True)]


def test_neither_a_reply_nor_a_repeated_message_id_joins_other_messages(tmp_path):
    lines = arrival(1, "AAAAAA1", "a@x", "same@app") + message(2, "BBBBBB2", VICTIM)
    lines += delivery(3, "AAAAAA1", status="sent (250 queued as BBBBBB2)", relay="127.0.0.1[127.0.0.1]:26")
    write(tmp_path / "mail.log", lines + arrival(4, "CCCCCC3", "a@x", "same@app"))
    assert ids(trace(tmp_path, sender="a@x")) == [["CCCCCC3"], ["AAAAAA1"]]


ENVELOPE = "from=<a@x> to=<b@y> proto=ESMTP helo=<app>"


@pytest.mark.parametrize(
    "program, text, reply",
    [
        ("submission/smtpd", f"NOQUEUE: reject: RCPT from {CLIENT}: 554 <b@y>: No; {ENVELOPE}", "554 <b@y>: No"),
        ("postscreen", f"NOQUEUE: reject: RCPT from [::1]:9: 550 No; BL; {ENVELOPE.replace(' ', ', ')}", "550 No; BL"),
        ("smtpd", f"NOQUEUE: milter-reject: RCPT from {CLIENT}: 451 Later; {ENVELOPE}", "451 Later"),
        ("smtpd", f"proxy-reject: END-OF-MESSAGE: 554 Virus; {ENVELOPE}", "554 Virus"),
        ("cleanup", f"AAAAAA1: milter-reject: END-OF-MESSAGE from {CLIENT}: 5.7.1 Spam; {ENVELOPE}", "5.7.1 Spam"),
    ],
)
def test_a_refusal_has_its_reply(tmp_path, program, text, reply):
    write(tmp_path / "mail.log", [(1, f"postfix/{program}", text)])
    [[leg]] = trace(tmp_path, sender="a@x", recipient="b@y")["messages"]
    assert (steps(leg), leg["events"][0]["reply"], leg["hasEnd"]) == (["refused"], reply, True)


def test_a_message_that_smtpd_holds_is_found_by_its_sender(tmp_path):
    hold = (1, "smtpd", f"NOQUEUE: hold: RCPT from {CLIENT}: <a@x>: Sender address triggers HOLD action; {ENVELOPE}")
    write(tmp_path / "mail.log", [hold, *arrival(1, "AAAAAA1", "a@x")[:2]])
    (tmp_path / "hold").mkdir()
    (tmp_path / "hold/AAAAAA1").touch()
    [[leg]] = trace(tmp_path, sender="a@x")["messages"]
    assert (steps(leg), leg["queue"]) == (["received", "held"], "hold")


FORGED = f"; from=<{VICTIM}> to=<{VICTIM}> proto=ESMTP helo=<x>"
QUOTED = f'"; from=<{VICTIM}> to=<"@x'


@pytest.mark.parametrize(
    "line",
    [
        (1, "cleanup", f"AAAAAA1: warning: header Subject: x{FORGED} from {CLIENT}; {ENVELOPE}"),
        (1, "cleanup", f"AAAAAA1: reject: header Subject: x{FORGED}: y from {CLIENT}; {ENVELOPE}: 5.7.1 No"),
        (1, "cleanup", f"AAAAAA1: reject: header Subject: x{FORGED}: y from {CLIENT}; {ENVELOPE}: No x{FORGED}: y"),
        (1, "cleanup", f"AAAAAA1: reject: header Subject: x{FORGED}: y; {ENVELOPE}: from {CLIENT}; {ENVELOPE}: No"),
        (1, "cleanup", f"AAAAAA1: info: header Subject: x postfix/qmgr[1]: BBBBBB2: from=<{VICTIM}>, size=1"),
        (1, "cleanup", f"AAAAAA1: message-id=x: to=<{VICTIM}>, relay=a, dsn=2.0.0, status=sent (x)"),
        (1, "smtpd", f"NOQUEUE: reject: RCPT from {CLIENT}: 554 No; from=<a@x> to=<{QUOTED}> proto=ESMTP helo=<x>"),
        (1, "smtpd", f"NOQUEUE: reject: RCPT from {CLIENT}: 554 No; from=<a@x> to=<b@y> helo=<>;from=<{VICTIM}>"),
        attempt(1, "AAAAAA1", f'"x>, orig_to=<{VICTIM}>, relay=a, dsn=2.0.0, status=sent ("@x', "deferred (no)"),
        attempt(1, "AAAAAA1", "b@y", f"deferred (to=<{VICTIM}>, relay=a, dsn=2.0.0, status=sent (x){FORGED})"),
        attempt(1, "AAAAAA1", VICTIM, by="postfix-other/smtp"),
    ],
)
def test_text_of_a_client_or_a_server_forges_no_result(tmp_path, line):
    write(tmp_path / "mail.log", [*arrival(1, "AAAAAA1", "a@x")[:2], line])
    assert ids(trace(tmp_path, sender=VICTIM)) == ids(trace(tmp_path, recipient=VICTIM)) == []
    assert ids(trace(tmp_path, queue_ids=["BBBBBB2"])) == []
    [[leg]] = trace(tmp_path, queue_ids=["AAAAAA1"])["messages"]
    assert "sent" not in steps(leg)


def test_the_limit_keeps_the_newest_messages_of_the_period(tmp_path, monkeypatch):
    monkeypatch.setattr(log, "MOST_HITS", 7)
    write(tmp_path / "mail.log", noise(0, 30))
    answer = trace(tmp_path, sender="noise@example.com", until=START + 9, limit=2)
    assert (ids(answer), answer["hasMore"]) == ([["EE00000009"], ["EE00000008"]], True)
    answer = trace(tmp_path, since=START + 3, until=START + 4, limit=2)
    assert (ids(answer), answer["hasMore"]) == ([["EE00000004"], ["EE00000003"]], False)


def test_a_long_way_is_cut_but_keeps_the_wanted_recipient(tmp_path):
    attempts = [attempt(2, "AAAAAA1", f"{number}@y") for number in range(300)]
    write(tmp_path / "mail.log", arrival(1, "AAAAAA1", "a@x") + attempts)
    [[leg]] = trace(tmp_path, recipient="150@y")["messages"]
    assert (len(leg["events"]), leg["omittedEvents"], leg["results"]) == (100, 201, {"sent": 300})
    assert "150@y" in [event.get("to") for event in leg["events"]]


def test_a_log_is_read_once_and_the_piece_of_a_hit_twice(tmp_path, monkeypatch):
    write(tmp_path / "mail.log", noise(0, 40) + message(20, "AAAAAA1", VICTIM))
    read: List[int] = []

    def counting(piece: pieces.Piece, *arguments: Any) -> Any:
        read.append(piece.size)
        return pieces.grep(piece, *arguments)

    monkeypatch.setattr(log, "grep", counting)
    assert ids(trace(tmp_path, sender=VICTIM)) == [["AAAAAA1"]]
    assert sum(read) <= (tmp_path / "mail.log").stat().st_size + 2 * max(read)


def test_what_cannot_be_read_is_named_and_the_rest_is_searched(tmp_path):
    write(tmp_path / "mail.log", message(9000, "AAAAAA1", VICTIM))
    write(tmp_path / "mail.log.1.gz", noise(0, 2000))
    (tmp_path / "mail.log.1.gz").write_bytes((tmp_path / "mail.log.1.gz").read_bytes()[:-100])
    (tmp_path / "mail.log.2.gz").write_text("no gzip")
    (tmp_path / "mail.log.3").write_text('{"another": "format"}\n')
    os.mkfifo(str(tmp_path / "mail.log.4"))
    answer = trace(tmp_path, sender=VICTIM)
    assert ids(answer) == [["AAAAAA1"]]
    assert sorted(one["source"].split("log.")[-1] for one in answer["unreadable"]) == ["1.gz", "2.gz", "3", "4"]


def test_a_search_says_that_its_time_is_up(tmp_path):
    write(tmp_path / "mail.log", noise(0, 3))
    assert trace(tmp_path, seconds=0)["isOutOfTime"]
    assert not trace(tmp_path)["isOutOfTime"]
