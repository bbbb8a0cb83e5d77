"""Reads from Postfix's log what an SMTP service has told its real clients."""

import re
import time
from typing import Dict, List, NamedTuple, Optional, Set

from pulumi_pacemaker.intake.replies import is_server_fault, needs_dns
from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.postfix.maillog import Line, read_log

LOG_SECONDS = 600
# Faults have lasted if there were a few of them in this time. A flood of them can fill all of the log that is read.
LASTING_SECONDS = 60
FEW_FAULTS = 3
FLOOD_OF_FAULTS = 1000

# A client chooses parts of many lines, so each pattern starts where Postfix's own words do.
ENTRY = re.compile(r"[^\[]*?(\S+)/([^/\s]+)\[(\d+)\]: (.*)")
CLIENT = r"[^\[\s]*\[([^\]]*)\](?::\d+)?"
REFUSAL = re.compile(rf"\w+: (?:milter-|proxy-)?reject: [A-Z-]+(?: from {CLIENT})?: (.*?)(?:; (?:from|to|proto)=.*)?$")
# The reasons of Cyrus SASL and of Dovecot for which smtpd answers a login with 454. A wrong password has another.
FAILED_LOGIN = re.compile(
    rf"warning: {CLIENT}: (SASL [\w-]+ authentication failed: (?:generic failure|no memory available|transient failure"
    r"|remote authentication server unavailable|Connection lost to authentication server|Temporary authentication \w+))"
)
COMPLAINT = re.compile(r"(warning|error|fatal|panic): ")
LOOPBACK = re.compile(r"127\.|::1$")


class Refusal(NamedTuple):
    time: float
    client: str
    reply: str


class Connection:
    def __init__(self, client: str, began: float) -> None:
        self.client = client
        self.began = began
        self.complaints: List[str] = []

    def is_remote(self) -> bool:
        return not LOOPBACK.match(self.client)


class Clients:
    """The refusals and complaints are those since the last accepted message, or since Postfix's start or reload."""

    def __init__(self, lines: List[Line], service: Service, configuration: Configuration) -> None:
        self.own_name = service.settings["syslog_name"]
        self.instance_name = configuration.settings["syslog_name"]
        self.daemons = {one.program for one in configuration.services}
        self.accepted: Optional[Line] = None
        self.faults: List[Refusal] = []
        self.unresolved: List[Refusal] = []
        self.complaints: List[str] = []
        self.loopback_times: List[float] = []
        self.by_process: Dict[str, Connection] = {}
        self.by_queue_id: Dict[str, Connection] = {}
        for line in lines:
            entry = ENTRY.match(line.text)
            if entry and entry.group(1) in (self.own_name, self.instance_name):
                self.read(line, *entry.groups())

    def read(self, line: Line, name: str, program: str, process: str, text: str) -> None:
        if program == "smtpd" and name != self.own_name:
            return
        if program == "master" and re.match("reload|daemon started", text):
            self.forget()
            self.by_process.clear()
        elif COMPLAINT.match(text) and program in self.daemons:
            self.read_complaint(line, process, text)
        elif program == "smtpd":
            self.read_session(line, process, text)
        queued = re.match(r"(\w+): from=<.*, nrcpt=\d+ \(queue active\)$", text)
        if queued and queued.group(1) in self.by_queue_id:
            self.accept(line, self.by_queue_id.pop(queued.group(1)))
        self.read_refusal(line, process, text)

    def read_session(self, line: Line, process: str, text: str) -> None:
        opened = re.match(rf"(?:connect from |(\w+): client=){CLIENT}", text)
        closed = re.match(rf"disconnect from {CLIENT}(.*)", text)
        if opened and opened.group(1):
            self.by_queue_id[opened.group(1)] = self.by_process.get(process) or Connection(opened.group(2), line.time)
        elif opened:
            self.by_process[process] = Connection(opened.group(2), line.time)
            if not self.by_process[process].is_remote():
                self.loopback_times.append(line.time)
        elif closed:
            connection = self.by_process.pop(process, None)
            # "data=1" counts the messages that were accepted, also onto the hold queue or by a proxy filter.
            if connection and re.search(r" data=[1-9]\d*( |$)| bdat=\d+( |$)", closed.group(2)):
                self.accept(line, connection)

    def read_complaint(self, line: Line, process: str, text: str) -> None:
        self.complaints.append(text)
        # cleanup has no line for a session, so its complaints are kept by its process id too.
        self.by_process.setdefault(process, Connection("::1", line.time)).complaints.append(text)
        lost = re.match(r"warning: (\w+): (write queue file: .*|.* -- message not accepted, try again later)$", text)
        connection = self.by_queue_id.get(lost.group(1)) if lost else None
        if lost and connection and connection.is_remote():
            self.faults.append(Refusal(line.time, connection.client, lost.group(2)))
        login = FAILED_LOGIN.match(text)
        if login and not LOOPBACK.match(login.group(1)):
            self.faults.append(Refusal(line.time, *login.groups()))

    def read_refusal(self, line: Line, process: str, text: str) -> None:
        found = REFUSAL.match(text)
        connection = self.by_process.get(process)
        client = found and (found.group(1) or (connection and connection.client))
        if not found or not client or LOOPBACK.match(client):
            return
        refusal = Refusal(line.time, client, found.group(2))
        if is_server_fault(refusal.reply, connection.complaints if connection else []):
            self.faults.append(refusal)
        elif needs_dns(refusal.reply):
            self.unresolved.append(refusal)

    def accept(self, line: Line, connection: Connection) -> None:
        if connection.is_remote():
            self.accepted = line
            self.forget()

    def forget(self) -> None:
        self.faults, self.unresolved, self.complaints = [], [], []

    def has_accepted_within(self, seconds: float) -> bool:
        return self.accepted is not None and is_within(self.accepted.time, seconds)

    def waiting(self, seconds: float) -> Set[str]:
        """The clients who came after the last accepted message, and whose sessions have lasted this long."""
        last = self.accepted.time if self.accepted else 0
        sessions = [one for one in self.by_process.values() if one.is_remote()]
        return {one.client for one in sessions if last <= one.began < time.time() - seconds}

    def has_lasting_faults(self) -> bool:
        if len(self.faults) < FEW_FAULTS:
            return False
        first, last = self.faults[0].time, self.faults[-1].time
        end = time.time() if is_within(last, LASTING_SECONDS / 2) else last
        return end - first >= LASTING_SECONDS or len(self.faults) >= FLOOD_OF_FAULTS


def is_within(moment: float, seconds: float) -> bool:
    # A log file has its times in whole seconds.
    return time.time() - moment <= seconds + 1


def read_recent_log(configuration: Configuration) -> List[Line]:
    return read_log(configuration.settings, time.time() - LOG_SECONDS)
