"""One SMTP session up to RCPT. It never sends DATA."""

import re
import socket
import ssl
import time
from typing import List, NamedTuple, Optional, Tuple, Union

from pulumi_pacemaker.base.limits import ADVICE, scaled
from pulumi_pacemaker.postfix.configuration import Service

# This includes the delay of postscreen's greeting, which is 6 s by default.
REPLY_SECONDS = scaled(20)
MOST_REPLY_BYTES = 65536

# The replies by which Postfix reports a problem of its own: a table, a restriction, the disk or a milter. Any other 4xx
# is policy, such as greylisting, an unknown domain or defer_unauth_destination.
SERVER_PROBLEM = re.compile(
    r"4(21|51|52)[ -]4\.3\.[015] |4(21|51)[ -].*(Service unavailable - try again later|Server closing connection)"
)

Address = Union[str, Tuple[str, int]]


class Fault(NamedTuple):
    step: str
    text: str
    # A fault has one of these two.
    error: Optional[OSError] = None
    reply: str = ""


class Session:
    """After `run`, `passed` has the steps that got a proper reply, also a refusal by policy, and `faults` the rest."""

    hello = "EHLO trial.example.invalid"

    def __init__(self, service: Service, address: Address, source: Optional[str] = None) -> None:
        self.service = service
        self.address = address
        self.source = source
        self.passed: List[str] = []
        self.faults: List[Fault] = []
        # The last line of the greeting, if there was one.
        self.greeting = ""
        self.step = "greeting"
        self.is_encrypting = False
        self.received = b""
        self.reply_seconds: float = REPLY_SECONDS

    def run(self) -> None:
        try:
            self.connect()
        except OSError as error:
            self.faults.append(self.fault_of(error))
            return
        try:
            self.converse()
        except OSError as error:
            # We have no certificate to show to a service that requires one.
            if not (self.is_encrypting and self.is_on("smtpd_tls_req_ccert")):
                self.faults.append(self.fault_of(error))
        try:
            # postscreen takes a command before the end of the greeting for the mark of a spammer.
            if self.greeting:
                self.quit()
        except OSError:
            pass
        self.connection.close()

    def quit(self) -> None:
        self.connection.sendall(b"QUIT\r\n")

    def fault_of(self, error: OSError) -> Fault:
        advice = f". {ADVICE}" if ADVICE and isinstance(error, socket.timeout) else ""
        return Fault(self.step, f"{self.step}: {error}{advice}", error)

    def is_on(self, parameter: str) -> bool:
        return self.service.settings[parameter].lower() == "yes"

    def connect(self) -> None:
        if isinstance(self.address, str):
            self.connection = socket.socket(socket.AF_UNIX)
            self.connection.settimeout(self.reply_seconds)
            self.connection.connect(self.address)
        else:
            source = (self.source, 0) if self.source else None
            self.connection = socket.create_connection(self.address, self.reply_seconds, source)

    def converse(self) -> None:
        offered = self.introduce()
        if offered and self.secure(offered):
            self.send_envelope()

    def introduce(self) -> List[str]:
        """Reads the greeting and sends EHLO. Returns the reply, or nothing if one of the two is a refusal."""
        if self.service.settings[self.service.program + "_upstream_proxy_protocol"]:
            self.send_proxy_header()
        if self.service.program == "smtpd" and self.is_on("smtpd_tls_wrappermode"):
            self.encrypt()
        greeting = self.await_greeting()
        self.greeting = greeting[-1]
        if not self.is_accepted(greeting):
            return []
        offered = self.ask(self.hello)
        return offered if self.is_accepted(offered) else []

    def await_greeting(self) -> List[str]:
        """After a timeout, this can be called again to go on waiting."""
        self.shake_hands()
        return self.reply()

    def secure(self, offered: List[str]) -> bool:
        """Starts TLS if it is offered. Returns whether the session can go on."""
        if isinstance(self.connection, ssl.SSLSocket) or not any(line[4:].upper() == "STARTTLS" for line in offered):
            return True
        if not self.is_accepted(self.ask("STARTTLS")):
            return True
        self.encrypt()
        self.shake_hands()
        return self.is_accepted(self.ask(self.hello))

    def send_envelope(self) -> None:
        host = self.service.settings["myhostname"]
        if not self.is_accepted(self.ask(f"MAIL FROM:<postmaster@{host}>")):
            return
        # A local and a remote recipient pass through different tables and restrictions.
        for domain in (host, "example.invalid"):
            reply = self.ask(f"RCPT TO:<postmaster@{domain}>")
            self.is_accepted(reply)
            if reply[-1][1:3] == "21":
                return

    def send_proxy_header(self) -> None:
        if isinstance(self.address, str):
            client, server = ("127.0.0.1", 1024), ("127.0.0.1", 25)
        else:
            client, server = self.connection.getsockname(), self.connection.getpeername()
        family = "TCP6" if ":" in client[0] else "TCP4"
        self.connection.sendall(f"PROXY {family} {client[0]} {server[0]} {client[1]} {server[1]}\r\n".encode())

    def encrypt(self) -> None:
        self.is_encrypting = True
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        # Whether the server's keys and ciphers are strong enough is not our question.
        context.set_ciphers("ALL:@SECLEVEL=0")
        self.connection = context.wrap_socket(self.connection, do_handshake_on_connect=False)

    def shake_hands(self) -> None:
        if isinstance(self.connection, ssl.SSLSocket):
            self.connection.settimeout(self.reply_seconds)
            self.connection.do_handshake()

    def ask(self, command: str) -> List[str]:
        self.step = command.split(" ")[0]
        self.connection.sendall(command.encode("utf-8", "surrogateescape") + b"\r\n")
        return self.reply()

    def reply(self) -> List[str]:
        """Reads a reply up to its last line. The time limit is for the whole reply."""
        deadline = time.monotonic() + self.reply_seconds
        while len(self.received) < MOST_REPLY_BYTES:
            last_line = re.search(rb"^\d{3}(?: .*|\r?)\n", self.received, re.MULTILINE)
            if last_line:
                text, self.received = self.received[: last_line.end()], self.received[last_line.end() :]
                self.is_encrypting = False
                return [line.decode("utf-8", "replace") for line in text.splitlines()]
            self.connection.settimeout(max(deadline - time.monotonic(), 0.001))
            data = self.connection.recv(4096)
            if not data:
                raise OSError("the connection was closed")
            self.received += data
        raise OSError("the reply has no end")

    def is_accepted(self, reply: List[str]) -> bool:
        """Records the reply to the current step, and returns whether it is positive."""
        last = reply[-1]
        if SERVER_PROBLEM.match(last) or (self.step == "STARTTLS" and last.startswith("454")):
            self.faults.append(Fault(self.step, f"{self.step}: {last}", reply=last))
        else:
            self.passed.append(self.step)
        return last.startswith("2")
