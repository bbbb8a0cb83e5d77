"""Asks the throw-away Postfix what it does with an envelope from a given client. The node's Postfix is never asked.

Each smtpd gets a twin, which lets us name the client and its login with XCLIENT. Each delivery agent is replaced by
discard(8), which logs the next hop.
"""

import contextlib
import copy
import os
import re
import socket
import subprocess
import threading
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    Service,
    items,
    label,
    port_number,
    postconf,
    with_helpers,
)
from pulumi_pacemaker.postfix.servers import named_servers
from pulumi_pacemaker.postfix.session import REPLY_SECONDS, SERVER_PROBLEM, Address, Session
from pulumi_pacemaker.trial.dependencies import BYPASSES
from pulumi_pacemaker.trial.throwaway import ThrowawayPostfix

OF_TWIN = {
    **BYPASSES["milter"],
    **BYPASSES["policy"],
    **BYPASSES["filter"],
    "smtpd_authorized_xclient_hosts": "static:all",
    "smtpd_upstream_proxy_protocol": "",
    # Otherwise our own address would be judged before XCLIENT.
    "smtpd_delay_reject": "yes",
    # With these, smtpd needs no certificate, and `greet_as_dovecot` can be its SASL server.
    "smtpd_tls_security_level": "none",
    "smtpd_tls_wrappermode": "no",
    "smtpd_tls_req_ccert": "no",
    "smtpd_tls_auth_only": "no",
    "smtpd_sasl_security_options": "noanonymous",
    "smtpd_sasl_type": "dovecot",
    # The next hop is the one after the filter.
    "content_filter": "",
    "receive_override_options": "no_milters",
    # These only slow a client down.
    "smtpd_client_event_limit_exceptions": "static:all",
    "smtpd_error_sleep_time": "0",
    "in_flow_delay": "0",
}
# The restrictions that need DNS, a next hop or TLS. A twin has none of these, and takes them to have no objection.
UNANSWERABLE = re.compile(
    r"(?<![^\s,])(reject_unknown_\w+|reject_unverified_\w+|reject_plaintext_session|check_\w+_(a|mx|ns)_access)\b"
)
# The socket of a policy server may be within reach. It would count our envelopes, or greylist them.
POLICY_SERVER = re.compile(r"(warn_if_reject[\s,]+)?\bcheck_policy_service[\s,]+(\{([^{}]|\{[^{}]*\})*\}|[^\s,]+)")
DELIVERY_AGENTS = ("discard", "error", "lmtp", "local", "pipe", "smtp", "virtual")
# A longer mynetworks is no default, so main.cf has it.
MOST_OPTION_BYTES = 10000
LOOPBACK = re.compile(r"loopback-only|localhost|127\.[\d.]+|\[?::1\]?")


class Envelope(NamedTuple):
    client: str
    sender: str
    recipient: str
    login: str = ""


class Answer(NamedTuple):
    # The last reply, or why there is none.
    reply: str
    # Each as "transport:next hop". An alias may lead to several.
    routes: List[str] = []

    def is_accepted(self) -> bool:
        return self.reply.startswith("2")

    def is_fault(self) -> bool:
        return SERVER_PROBLEM.match(self.reply) is not None


class Listener(NamedTuple):
    service: Service
    port: Optional[int]
    is_public: bool
    twin: Service


class Dialogue(Session):
    """After `run`, `last` has the reply to the recipient or to the message, or the refusal that came before."""

    def __init__(self, twin: Service, address: Address, envelope: Envelope, sends_message: bool) -> None:
        super().__init__(twin, address)
        self.envelope = envelope
        self.sends_message = sends_message
        self.last = ""

    def commands(self) -> List[str]:
        client, sender, recipient, login = self.envelope
        attributes = f"NAME=[UNAVAILABLE] ADDR={'IPV6:' * (':' in client)}{client}"
        if login:
            attributes += " LOGIN=" + "".join(f"+{byte:02X}" for byte in login.encode())
        commands = [f"XCLIENT {attributes}", self.hello]
        if login and self.service.settings.get("smtpd_sasl_auth_enable", "").lower() != "yes":
            # Postfix answers that this service has no logins.
            return [*commands, "AUTH PLAIN"]
        extension = " SMTPUTF8" if max(sender + recipient) > "~" else ""
        commands += [f"MAIL FROM:<{sender}>{extension}", f"RCPT TO:<{recipient}>"]
        message = f"From: <{sender}>\r\nTo: <{recipient}>\r\nSubject: Trial\r\n\r\n."
        return [*commands, "DATA", message] if self.sends_message else commands

    def converse(self) -> None:
        self.last = self.greeting = self.reply()[-1]
        for command in self.commands():
            if self.last[0] not in "23":
                return
            self.last = self.ask(command)[-1]


def greet_as_dovecot(path: str) -> None:
    """permit_sasl_authenticated ignores the login of XCLIENT unless smtpd has a SASL server. That is asked nothing."""
    server = socket.socket(socket.AF_UNIX)
    server.bind(path)
    os.chmod(path, 0o666)
    server.listen()

    def greet() -> None:
        connections = []
        while True:
            with contextlib.suppress(ConnectionError):
                connections.append(server.accept()[0])
                connections[-1].sendall(b"VERSION\t1\t0\nMECH\tPLAIN\tplaintext\nSPID\t1\nCUID\t1\nDONE\n")

    threading.Thread(target=greet, daemon=True).start()


def networks_of(folder: str) -> str:
    """Returns mynetworks. Call it outside of the sandbox, because the default depends on the node's interfaces."""
    try:
        return " ".join(postconf(folder, "-nhx", "mynetworks") or postconf(folder, "-hx", "mynetworks"))
    except subprocess.CalledProcessError:
        # inet_interfaces names an address that is on another node now.
        return ""


class Questions:
    def __init__(self, postfix: ThrowawayPostfix, configuration: Configuration, networks: str) -> None:
        """Adds the twins, so Postfix must not have started yet. `networks` is the result of `networks_of`."""
        self.postfix = postfix
        self.configuration = configuration
        self.networks = networks
        self.databases = [server.endpoint for server in named_servers(configuration) if server.kind == "database"]
        self.sasl_socket = postfix.scratch + "/sasl"
        greet_as_dovecot(self.sasl_socket)
        self.listeners: List[Listener] = []
        for service in configuration.services:
            smtpd = with_helpers(service, configuration.services)[-1]
            if service.type == "inet" and smtpd.program == "smtpd":
                host, _, port = service.name.rpartition(":")
                hosts = [host] if host else items(configuration.settings["inet_interfaces"])
                is_public = not all(map(LOOPBACK.fullmatch, hosts))
                self.listeners.append(Listener(service, port_number(port), is_public, self.add_twin(smtpd)))
        self.options = copy.deepcopy(postfix.options)

    def add_twin(self, smtpd: Service) -> Service:
        options: Dict[str, str] = {
            name: UNANSWERABLE.sub(r"warn_if_reject \1", POLICY_SERVER.sub("", value)).replace("$", "$$")
            for name, value in smtpd.settings.items()
            if UNANSWERABLE.search(value) or POLICY_SERVER.search(value)
        }
        if "mynetworks" not in smtpd.options and len(self.networks) < MOST_OPTION_BYTES:
            options["mynetworks"] = self.networks
        twin = smtpd._replace(name=f"twin{len(self.listeners)}:25", type="inet", columns=["n", "-", "n", "-", "-"])
        self.postfix.add_service(twin, {**options, **OF_TWIN, "smtpd_sasl_path": self.sasl_socket})
        return twin

    def add_deliveries(self) -> None:
        """`ask` needs them to find a route. Postfix must not have started yet."""
        for service in self.configuration.services:
            if service.program == "qmgr":
                delays = {name: "0s" for name in service.settings if name.endswith("_rate_delay")}
                self.postfix.options[label(service)].update(delays, defer_transports="")
            elif service.type == "unix" and service.program in DELIVERY_AGENTS:
                agent = service._replace(program="discard", arguments="", columns=["-", "-", "n", "-", "-"])
                self.postfix.add_service(agent, {"syslog_name": f"route/{service.name}"})
        self.options = copy.deepcopy(self.postfix.options)

    def start(self, has_databases: bool) -> None:
        """Starts Postfix, unless it runs as needed. A database cannot be reached: it either fails, or is empty."""
        if self.postfix.master and not self.databases:
            return
        self.postfix.options = copy.deepcopy(self.options)
        for table in [] if has_databases else self.databases:
            self.postfix.replace_table(table)
        if not self.postfix.start():
            raise ChildProcessError("Postfix does not start")

    def ask(self, listener: Listener, envelope: Envelope, finds_route: bool = False) -> Answer:
        dialogue = Dialogue(listener.twin, self.postfix.address_of(listener.twin), envelope, finds_route)
        if not self.postfix.run_client(dialogue.run) or dialogue.faults:
            raise ChildProcessError(f"{label(listener.service)} has not answered")
        queued = re.search(r"^250 .* queued as (\w+)$", dialogue.last)
        return Answer(dialogue.last, self.routes_of(queued.group(1)) if queued else [])

    def routes_of(self, queue_id: str) -> List[str]:
        """A message that a rule holds or discards has none."""
        end = re.compile(rf" {queue_id}: (removed$|hold: |discard: )|NOQUEUE: (hold|discard): |connect to transport ")
        begin = max(index for index, line in enumerate(self.postfix.log) if ": connect from " in line)
        self.postfix.wait_until(lambda: any(map(end.search, self.postfix.log[begin:])), REPLY_SECONDS)
        delivery = re.compile(rf"route/(\S+)/discard\S* {queue_id}: to=.* status=sent \((.*)\)$")
        return sorted({":".join(found.groups()) for found in map(delivery.match, self.postfix.log[begin:]) if found})
