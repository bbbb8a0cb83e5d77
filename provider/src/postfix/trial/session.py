"""One SMTP session up to RCPT. It never sends DATA."""

import re
import socket
import ssl
from typing import List, NamedTuple, Optional, Tuple, Union

from configuration import Service
from limits import ADVICE, scaled

# This includes the delay of postscreen's greeting, which is 6 s by default.
REPLY_SECONDS = scaled(20)
MOST_REPLY_LINES = 100

# The replies by which Postfix reports a problem of its own: a table, a restriction, the disk or a milter. Any other 4xx
# is policy, such as greylisting, an unknown domain or defer_unauth_destination.
SERVER_PROBLEM = re.compile(
    r"4(21|51|52)[ -]4\.3\.[015] |4(21|51)[ -].*(Service unavailable - try again later|Server closing connection)"
)

Address = Union[str, Tuple[str, int]]


class Fault(NamedTuple):
    step: str
    text: str


class Session:
    """After `run`, `passed` has the steps that got a proper reply, also a refusal by policy, and `faults` the rest."""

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
            self.connection.sendall(b"QUIT\r\n")
        except OSError:
            pass
        self.stream.close()
        self.connection.close()

    def fault_of(self, error: OSError) -> Fault:
        advice = f". {ADVICE}" if isinstance(error, socket.timeout) else ""
        return Fault(self.step, f"{self.step}: {error}{advice}")

    def is_on(self, parameter: str) -> bool:
        return self.service.settings[parameter].lower() == "yes"

    def connect(self) -> None:
        if isinstance(self.address, str):
            self.connection = socket.socket(socket.AF_UNIX)
            self.connection.settimeout(REPLY_SECONDS)
            self.connection.connect(self.address)
        else:
            source = (self.source, 0) if self.source else None
            self.connection = socket.create_connection(self.address, REPLY_SECONDS, source)
        self.stream = self.connection.makefile("rb")

    def converse(self) -> None:
        if self.service.settings[self.service.program + "_upstream_proxy_protocol"]:
            self.send_proxy_header()
        is_wrapped = self.service.program == "smtpd" and self.is_on("smtpd_tls_wrappermode")
        if is_wrapped:
            self.encrypt()
        greeting = self.reply()
        self.greeting = greeting[-1]
        if not self.is_accepted(greeting):
            return
        host = self.service.settings["myhostname"]
        hello = "EHLO trial.example.invalid"
        offered = self.ask(hello)
        if not self.is_accepted(offered):
            return
        if not is_wrapped and any(line[4:].upper() == "STARTTLS" for line in offered):
            if self.is_accepted(self.ask("STARTTLS")):
                self.encrypt()
                if not self.is_accepted(self.ask(hello)):
                    return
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
        self.stream.close()
        self.connection = context.wrap_socket(self.connection)
        self.stream = self.connection.makefile("rb")

    def ask(self, command: str) -> List[str]:
        self.step = command.split(" ")[0]
        self.connection.sendall(command.encode("utf-8", "surrogateescape") + b"\r\n")
        return self.reply()

    def reply(self) -> List[str]:
        lines: List[str] = []
        while len(lines) < MOST_REPLY_LINES:
            line = self.stream.readline(2000)
            if not line:
                raise OSError("the connection was closed")
            lines.append(line.decode("utf-8", "replace").rstrip("\r\n"))
            if lines[-1][3:4] != "-":
                self.is_encrypting = False
                return lines
        raise OSError("the reply has no end")

    def is_accepted(self, reply: List[str]) -> bool:
        """Records the reply to the current step, and returns whether it is positive."""
        last = reply[-1]
        if SERVER_PROBLEM.match(last) or (self.step == "STARTTLS" and last.startswith("454")):
            self.faults.append(Fault(self.step, f"{self.step}: {last}"))
        else:
            self.passed.append(self.step)
        return last.startswith("2")
