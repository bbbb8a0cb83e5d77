"""Holds the trial's SMTP session with a Postfix that serves clients, and judges how it went."""

import ipaddress
import socket
import subprocess
from typing import Any, Dict, List, NamedTuple

from configuration import Service
from needs import port_of
from owners import output_of
from parts import Defect
from session import REPLY_SECONDS, Fault, Session
from silence import Waiting, explain_silence

# An `Intake` of index.ts.
Result = Dict[str, Any]


class Request(NamedTuple):
    """`IntakeRequest` in index.ts describes the fields."""

    address: str
    port: int
    role: str
    mounts: List[str]
    units: List[str]
    # How long Postfix may take to accept the connection.
    accept_seconds: float
    # How long each reply up to EHLO may take after that, and the test of each part.
    reply_seconds: float


def is_local(address: str) -> bool:
    try:
        return "%" in address or output_of("ip", "route", "get", address)[0].startswith("local ")
    except subprocess.CalledProcessError:
        return False


class Visit(Session):
    hello = "EHLO localhost"

    def __init__(self, service: Service, request: Request, sends_envelope: bool) -> None:
        address, percent, zone = request.address.partition("%")
        loopback = "::1" if ":" in address else "127.0.0.1"
        self.request = request
        self.sends_envelope = sends_envelope
        self.is_remote = request.role == "remote"
        # Postfix may listen at the floating address only. In hot standby it listens at all addresses.
        has_address = self.is_remote or is_local(request.address)
        self.host = str(ipaddress.ip_address(address)) if has_address else loopback
        self.port = port_of(service)
        # smtpd looks up the client's name before it greets, and that of the loopback address needs no DNS server.
        source = None if self.is_remote or zone else loopback
        super().__init__(service, (self.host + percent + zone, self.port), source)
        most = service.columns[4]
        self.limit = int(service.settings["default_process_limit"] if most == "-" else most)
        self.reply_seconds = self.waited = request.accept_seconds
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
            if self.silence != "accepted":
                raise
        finally:
            self.reply_seconds = self.request.reply_seconds
        # A busy Postfix may have accepted the connection only just now.
        self.silence = "silent"
        self.waited += self.reply_seconds
        return super().await_greeting()

    def why_silent(self) -> str:
        waiting = Waiting(self.host, self.port, self.own_port, self.limit, self.request.units)
        # Another node cannot see whether the connection was accepted.
        reason = "accepted" if self.is_remote else explain_silence(waiting, self.request.accept_seconds)
        has_teaser = self.service.program == "postscreen" and self.received.startswith(b"220-")
        return "screened" if reason == "accepted" and has_teaser else reason

    def send_envelope(self) -> None:
        # A healthy smtpd may wait here: for DNS, for an address verification, or because mail arrives too fast.
        self.reply_seconds = max(self.reply_seconds, REPLY_SECONDS)
        super().send_envelope()

    def quit(self) -> None:
        if not any(fault.error for fault in self.faults):
            self.reply_seconds = self.request.accept_seconds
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
        results: Dict[str, Result] = {
            "screened": {"outcome": "answered"},
            "busy": {"outcome": "busy", "limit": self.limit},
            "suspended": {"outcome": "suspended"},
            "silent": {"outcome": "silent", "seconds": self.waited},
        }
        return results[self.silence]

    def judge_replies(self) -> Result:
        for fault in filter(self.is_defect, self.faults):
            text = f"the SMTP dialogue fails at {fault.text.rstrip('.')}"
            defect = Defect("Postfix", fault.step, "dialogue", True, text)
            return {"outcome": "refusing", "defects": [defect._asdict()]}
        # A 5xx is a policy about this client, and shows that Postfix works.
        return {"outcome": "answered" if self.greeting.startswith(("2", "5")) else "declined", "reply": self.greeting}

    def is_defect(self, fault: Fault) -> bool:
        # A milter that greylists causes the same reply with 4.7.1 as one that is down. The milters are asked directly.
        return fault.error is not None or (self.sends_envelope and " 4.7.1 " not in fault.reply)
