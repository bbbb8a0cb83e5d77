"""The dialogue with the running Postfix. Arguments: FOLDER [STATE].

Without STATE, it records how each service answers and prints that as its state. With the state from before a rollout,
it reports the services that fail now.
"""

import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.findings import Finding, is_complaint, print_findings
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    Service,
    has_ipv4,
    items,
    label,
    port_number,
    read_configuration,
    socket_path,
    speaks_smtp,
    with_helpers,
)
from pulumi_pacemaker.postfix.reach import Origin, Outcome, reach_all
from pulumi_pacemaker.postfix.servers import sasl_servers
from pulumi_pacemaker.postfix.session import Address, Fault, Session

MOST_LOG_BYTES = 1000000
MOST_LOG_LINES = 8


class Record(NamedTuple):
    service: str
    port: Optional[int]
    passed: List[str]
    is_healthy: bool
    is_welcoming: bool


def address_of(service: Service, settings: Dict[str, str]) -> Address:
    if service.type == "unix":
        return os.path.join(settings["queue_directory"], socket_path(service))
    host, _, port = service.name.rpartition(":")
    host = (host or (items(settings["inet_interfaces"]) + ["all"])[0]).strip("[]")
    if host in ("all", "loopback-only"):
        host = "127.0.0.1" if has_ipv4(settings) else "::1"
    return (host, port_number(port) or 0)


def record_of(session: Session) -> Record:
    port = None if isinstance(session.address, str) else session.address[1]
    failed = {fault.step for fault in session.faults}
    passed = sorted(set(session.passed) - failed)
    return Record(label(session.service), port, passed, not failed, session.greeting.startswith("2"))


def earlier_records(session: Session, before: List[Record]) -> List[Record]:
    now = record_of(session)
    # A service that is bound to another address has another name.
    same = [one for one in before if one.service == now.service]
    return same or [one for one in before if now.port is not None and one.port == now.port]


def has_stopped_welcoming(session: Session, before: List[Record]) -> bool:
    """Whether a greeting has turned into a refusal. It looks like policy, but a milter that fails has this effect."""
    return session.greeting[:1] in ("4", "5") and any(one.is_welcoming for one in earlier_records(session, before))


def is_worse(session: Session, before: List[Record]) -> bool:
    same = earlier_records(session, before)
    return any(one.is_healthy or fault.step in one.passed for one in same for fault in session.faults)


def log_size(path: str) -> int:
    return os.path.getsize(path) if os.path.isfile(path) else 0


def complaints_since(since: float, path: str, offset: int) -> List[str]:
    """The last problems in Postfix's own log file, or else in the journal."""
    try:
        if os.path.isfile(path):
            with open_regular(path) as opened:
                opened.file.seek(max(offset, opened.status.st_size - MOST_LOG_BYTES))
                log = opened.read(MOST_LOG_BYTES)
        else:
            query = ["journalctl", "-q", f"--since=@{since:.6f}", "--priority=warning", "-n200", "SYSLOG_FACILITY=2"]
            log = subprocess.run(query, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=scaled(10)).stdout
    except (OSError, subprocess.TimeoutExpired):
        return []
    # The time and the host name come first.
    lines = [line.split(None, 4)[-1] for line in log.decode("utf-8", "replace").splitlines() if is_complaint(line)]
    return lines[-MOST_LOG_LINES:]


def hold_sessions(configuration: Configuration, folder: str) -> List[Session]:
    settings, services = configuration.settings, configuration.services
    sessions = [Session(service, address_of(service, settings)) for service in services if speaks_smtp(service)]
    origin = Origin(settings["mail_owner"], settings["queue_directory"], folder, [])
    needs = [(one, server) for one in sessions for server in sasl_servers(with_helpers(one.service, services)[-1])]
    outcomes = reach_all([server for _, server in needs], origin)
    for session, server in needs:
        # A session would end the smtpd with a fatal error, and the master would then start no other for a minute.
        if outcomes[server] not in (Outcome.ANSWERS, Outcome.UNKNOWN):
            session.faults.append(Fault("SASL", f"SASL: {server.endpoint} cannot be reached"))
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(Session.run, [session for session in sessions if not session.faults]))
    return sessions


def main() -> None:
    folder, *state = sys.argv[1:]
    configuration = read_configuration(folder)
    sessions = hold_sessions(configuration, folder)
    log_file = configuration.settings["maillog_file"]
    if not state:
        records = [record_of(session) for session in sessions]
        print_findings([], {"time": time.time(), "offset": log_size(log_file), "records": records})
        return
    before = json.loads(state[0])
    records = [Record(*one) for one in before["records"]]
    for session in sessions:
        if not session.faults and has_stopped_welcoming(session, records):
            session.faults.append(Fault("greeting", f"greeting: {session.greeting}"))
    faulty = [session for session in sessions if session.faults]
    log = complaints_since(before["time"], log_file, before["offset"]) if faulty else []
    print_findings(
        [
            Finding(
                "worse" if is_worse(session, records) else "unwell",
                label(session.service),
                [fault.text for fault in session.faults] + log,
            )
            for session in faulty
        ]
    )
