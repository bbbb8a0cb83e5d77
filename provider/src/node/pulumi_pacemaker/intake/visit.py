"""Holds an SMTP session at the port of a Postfix that serves clients, and judges how it went."""

import ipaddress
import socket
import subprocess
import time
from typing import Any, Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.owners import output_of
from pulumi_pacemaker.intake.parts import Defect, Inspection, reverse_lookup_part
from pulumi_pacemaker.intake.recipients import recipients
from pulumi_pacemaker.intake.silence import Waiting, explain_silence
from pulumi_pacemaker.postfix.configuration import Service, is_chrooted, seconds_of
from pulumi_pacemaker.postfix.needs import port_of
from pulumi_pacemaker.postfix.session import REPLY_SECONDS, Fault, Session

# An `Intake` of mail/intake/model/intake.ts, whose defects are still of the class Defect.
Result = Dict[str, Any]


class Request(NamedTuple):
    """`IntakeRequest` in mail/intake/model/intake.ts describes the fields."""

    address: str
    port: int
    role: str
    mounts: List[str]
    units: List[str]
    # How long Postfix may take to accept the connection.
    accept_seconds: float
    # How long each reply up to EHLO may take after that, and the test of each part.
    reply_seconds: float
    # Without this, Postfix only has to greet.
    needs_mail: bool = True
    # Whether the test goes on after RCPT, and visits the port although nothing suggests a fault there.
    is_thorough: bool = True
    # Whether the previous test has failed.
    is_retry: bool = False
    # Whether another test follows a failure, so that this one need not wait for a suspended Postfix to go on.
    is_repeated: bool = False
    # Further ports that must be open.
    ports: List[int] = []
    # Whether the dialogue up to RCPT does without a queue file, whose removal Postfix 3.10 would log.
    is_quiet: bool = False
    # The file in which the health check keeps the master.cf that Postfix has loaded.
    master_copy: str = ""


def is_local(address: str) -> bool:
    try:
        return "%" in address or output_of("ip", "route", "get", address)[0].startswith("local ")
    except subprocess.CalledProcessError:
        return False


def dialogue_defect(fault: Fault) -> Defect:
    text = quotable([f"the SMTP dialogue fails at {fault.text.rstrip('.')}"])[0]
    return Defect("Postfix", fault.step, "dialogue", True, text)


class Visit(Session):
    def __init__(
        self, service: Service, request: Request, inspection: Inspection, sends_envelope: bool, accept_seconds: float
    ) -> None:
        address, percent, zone = request.address.partition("%")
        loopback = "::1" if ":" in address else "127.0.0.1"
        self.request = request
        self.inspection = inspection
        # No restriction refuses NOOP, and a refusal could send the postmaster a notice.
        self.hello = f"EHLO {service.settings['myhostname']}" if sends_envelope else "NOOP"
        self.sends_envelope = sends_envelope
        self.is_remote = request.role == "remote"
        # Postfix may listen at the floating address only. In hot standby it listens at all addresses.
        has_address = self.is_remote or is_local(request.address)
        self.host = str(ipaddress.ip_address(address)) if has_address else loopback
        self.port = port_of(service)
        # smtpd looks up the client's name before it greets, and that of the loopback address needs no DNS server.
        source = None if self.is_remote or zone else loopback
        super().__init__(service, (self.host + percent + zone, self.port), source)
        jail = service.settings["queue_directory"] if is_chrooted(service) else None
        self.name_lookup: Optional[Inspection] = None
        self.name_parts = [reverse_lookup_part(source, jail)] if source else []
        most = service.columns[4]
        self.limit = int(service.settings["default_process_limit"] if most == "-" else most)
        self.reply_seconds = accept_seconds
        self.waited = request.accept_seconds
        self.own_port = ""
        self.silence = "silent"

    def converse(self) -> None:
        self.own_port = str(self.connection.getsockname()[1])
        if self.sends_envelope:
            super().converse()
        else:
            self.introduce()

    def await_greeting(self) -> List[str]:
        try:
            return super().await_greeting()
        except socket.timeout:
            self.silence = self.why_silent()
            if self.silence not in ("accepted", "screened", "screened and busy"):
                raise
        self.inspection.start()
        self.name_lookup = Inspection(self.name_parts, self.request.reply_seconds, time.monotonic())
        self.name_lookup.start()
        # A busy Postfix may have accepted the connection only just now.
        is_screened = self.silence != "accepted" or self.service.program == "postscreen"
        screening = seconds_of(self.service.settings.get("postscreen_greet_wait", ""), 6) if is_screened else 0
        self.reply_seconds = self.request.reply_seconds + screening
        self.waited += self.reply_seconds
        self.silence = "silent"
        try:
            return super().await_greeting()
        except socket.timeout:
            if is_screened and self.why_silent() == "screened and busy":
                self.silence = "busy"
            raise

    def why_silent(self) -> str:
        waiting = Waiting(self.host, self.port, self.own_port, self.limit, self.request.units)
        # Another node cannot see whether the connection was accepted.
        return "accepted" if self.is_remote else explain_silence(waiting, self.request.accept_seconds)

    def ask(self, command: str) -> List[str]:
        # A healthy smtpd may wait here: for DNS, for an address verification, or because mail arrives too fast.
        least = REPLY_SECONDS if command.startswith(("MAIL", "RCPT")) else 0
        self.reply_seconds = max(self.request.reply_seconds, least)
        return super().ask(command)

    def send_envelope(self) -> None:
        if self.is_accepted(self.ask("MAIL FROM:<>")):
            for recipient in recipients(self.service.settings):
                reply = self.ask(f"RCPT TO:<{recipient}>")
                self.is_accepted(reply)
                if self.faults or reply[-1][1:3] == "21":
                    return

    def quit(self) -> None:
        if not any(fault.error for fault in self.faults):
            self.ask("QUIT")

    def judge(self) -> Result:
        self.run()
        return {"port": self.port, **(self.judge_replies() if self.greeting else self.judge_silence())}

    def judge_silence(self) -> Result:
        if not self.faults:
            return {"outcome": "unknown", "error": "it requires a client certificate"}
        error = self.faults[0].error
        has_timed_out = isinstance(error, socket.timeout)
        if not self.own_port:
            if has_timed_out and not self.is_remote:
                self.silence = self.why_silent()
            if self.silence == "silent":
                # Between two nodes, a firewall may be the reason.
                reason = (error and error.strerror) or str(error)
                return {"outcome": "unknown" if self.is_remote else "unreachable", "error": reason}
        if not has_timed_out:
            return {"outcome": "closed"}
        # smtpd greets once its own limit for the lookup or for an optional milter has passed.
        if self.name_lookup and (self.name_lookup.explains_delay() or self.inspection.explains_delay()):
            delays = self.name_lookup.defects() + self.inspection.defects()
            if not self.inspection.refusing():
                return {"outcome": "answered", "defects": delays}
        results: Dict[str, Result] = {
            "busy": {"outcome": "busy", "limit": self.limit},
            "suspended": {"outcome": "suspended"},
            "silent": {"outcome": "silent", "seconds": self.waited},
        }
        return results[self.silence]

    def judge_replies(self) -> Result:
        for fault in filter(self.is_defect, self.faults):
            return {"outcome": "refusing", "defects": [dialogue_defect(fault)]}
        # A 5xx is a policy about this client, and shows that Postfix works.
        return {"outcome": "answered" if self.greeting.startswith(("2", "5")) else "declined", "reply": self.greeting}

    def is_defect(self, fault: Fault) -> bool:
        # A milter that greylists causes the same reply with 4.7.1 as one that is down.
        return fault.error is not None or (self.sends_envelope and " 4.7.1 " not in fault.reply)
