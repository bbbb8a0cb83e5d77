"""Holds a remote client's dialogue with an smtpd process of our own, which Postfix calls the stand-alone mode.

That process has the options, the chroot and the user of its service in master.cf, and uses the running Postfix's other
daemons. Unlike the service's port, it lets us be a client outside of mynetworks, and it keeps its log and its notices
to the postmaster to itself. The dialogue ends before DATA.
"""

import contextlib
import os
import re
import socket
import subprocess
import tempfile
import time
from typing import IO, Callable, Dict, List, TypeVar

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.base.owners import read_text
from pulumi_pacemaker.intake.parts import Defect, Inspection
from pulumi_pacemaker.intake.recipients import recipients, unreached_tables
from pulumi_pacemaker.intake.replies import blamed, failed_resolver, is_server_fault, needs_dns
from pulumi_pacemaker.postfix.configuration import Service, has_ipv4, is_chrooted, items
from pulumi_pacemaker.postfix.master import activity_of, has_spun, master_of
from pulumi_pacemaker.postfix.servers import restrictions
from pulumi_pacemaker.postfix.session import REPLY_SECONDS, Fault, Session

# These are reserved for documentation, so no real client has them.
CLIENT_ADDRESS = "203.0.113.25"
CLIENT_ADDRESS_IPV6 = "2001:db8::25"
CLIENT_DOMAIN = "example.org"
UNKNOWN_USER = "intake-test"

# After this wait for a reply, the parts are tested beside the dialogue.
PROMPT_SECONDS = 0.25

RATE_LIMITS = [f"smtpd_client_{one}_rate_limit" for one in ("connection", "message", "recipient", "new_tls_session")]

# With a log file and no socket to reach it by, a process logs to its standard error only.
PRIVATE_LOG = {"maillog_file": "/dev/null", "maillog_file_prefixes": "/dev/null", "postlog_service_name": "none"}

OVERRIDES = {
    **PRIVATE_LOG,
    **dict.fromkeys(RATE_LIMITS, "0"),
    "smtpd_authorized_xclient_hosts": "127.0.0.1 [::1]",
    "smtpd_upstream_proxy_protocol": "",
    "notify_classes": "",
    # A refusal by policy must not slow the dialogue down, end it, or keep it from opening a queue file.
    "smtpd_error_sleep_time": "0",
    "smtpd_hard_error_limit": "100",
    "smtpd_delay_open_until_valid_rcpt": "no",
    "address_verify_poll_count": "1",
    # A name that does not exist then differs from one that could not be looked up.
    "unknown_address_reject_code": "550",
    "unknown_hostname_reject_code": "550",
}

# With these, smtpd collects the envelope for a proxy filter, to which it would connect only after DATA.
WITHOUT_QUEUE_FILE = {
    "smtpd_proxy_filter": "unix:private/none",
    "smtpd_proxy_options": "speed_adjust",
    # It would demand more free space than Postfix's own smtpd does.
    "message_size_limit": "1024",
}

# The restrictions by which a site refuses particular clients, names and addresses.
SITE_POLICY = re.compile(r"(?<![^\s,])(?=check_\w+_access\b|reject_(rbl|rhsbl|non_fqdn|unverified)_)")

SPINNING_MASTER = Defect("Postfix", "master", "dialogue", True, "the master process is stuck in a loop")
STOPPED_MASTER = SPINNING_MASTER._replace(text="a signal has stopped the master process")

Value = TypeVar("Value")


def program_of(service: Service) -> str:
    return os.path.join(service.settings["daemon_directory"], service.program)


def can_start(service: Service) -> bool:
    """SELinux would give our process other rights than Postfix's own have."""
    is_confined = read_text("/sys/fs/selinux/enforce").startswith("1")
    return os.geteuid() == 0 and service.program == "smtpd" and os.path.isfile(program_of(service)) and not is_confined


def without_site_policy(service: Service) -> Service:
    """The service with warn_if_reject before these restrictions. A table that fails still causes a refusal."""
    lists = {name: value for name, value in service.settings.items() if re.fullmatch(r"smtpd_\w+_restrictions", name)}
    changed = {name: SITE_POLICY.sub("warn_if_reject ", value) for name, value in lists.items()}
    return service if changed == lists else with_options(service, changed)


def without_queue_file(service: Service) -> Service:
    return service if service.settings.get("smtpd_proxy_filter") else with_options(service, WITHOUT_QUEUE_FILE)


def with_options(service: Service, options: Dict[str, str]) -> Service:
    return service._replace(settings={**service.settings, **options}, options=[*service.options, *options])


def option_arguments(service: Service, overrides: Dict[str, str]) -> List[str]:
    options = {**{name: service.settings[name] for name in service.options}, **overrides}
    return [f"-o{name}={value.replace('$', '$$')}" for name, value in options.items()]


def command_of(service: Service) -> List[str]:
    settings, options = service.settings, dict(OVERRIDES)
    # smtpd looks every recipient up in these tables, so it also meets those of a class whose domains we do not know.
    options["recipient_canonical_maps"] = " ".join(
        [settings.get("recipient_canonical_maps", ""), *unreached_tables(settings)]
    )
    if not settings.get("mydestination"):
        options["local_recipient_maps"] = ""
    flags = ["-S", "-V", "-u", "-n", service.name] + (["-c"] if is_chrooted(service) else [])
    return [program_of(service), *flags, *option_arguments(service, options)]


def environment_of(service: Service, folder: str) -> Dict[str, str]:
    imported = [one.partition("=") for one in items(service.settings.get("import_environment", "")) if "=" in one]
    # A name server that does not answer would otherwise delay each lookup in a DNS list by ten seconds.
    return {
        **{name: value for name, _, value in imported},
        "MAIL_CONFIG": folder,
        "RES_OPTIONS": "timeout:2 attempts:1",
    }


def refill_flow_tokens(queue: str) -> None:
    """Wakes qmgr, as cleanup does after a message. Each queue file uses up a token that only a woken qmgr replaces.

    Without tokens, Postfix delays each message by in_flow_delay.
    """
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as qmgr:
        qmgr.setblocking(False)
        qmgr.connect(os.path.join(queue, "public/qmgr"))
        qmgr.send(b"I\0")


class StandAloneDialogue(Session):
    def __init__(self, service: Service, folder: str, inspection: Inspection, deadline: float) -> None:
        """No further recipient is tried after the deadline."""
        super().__init__(service, "")
        self.folder = folder
        self.inspection = inspection
        self.deadline = deadline
        self.client = CLIENT_ADDRESS if has_ipv4(service.settings) else f"IPV6:{CLIENT_ADDRESS_IPV6}"
        self.hello = f"EHLO [{self.client}]"
        # The parts that Postfix's refusal has confirmed.
        self.causes: List[Defect] = []
        self.complaints: List[str] = []
        # The reply to a STARTTLS that has failed, after which a client goes on without TLS.
        self.tls_refusal = ""
        self.is_closing = False
        # Whether a refusal by policy may have kept the dialogue from the restrictions that follow it.
        self.is_stopped_by_policy = False

    def hold(self) -> None:
        self.connection, theirs = socket.socketpair()
        argv, environment = command_of(self.service), environment_of(self.service, self.folder)
        with tempfile.TemporaryFile("a+b", dir=SCRATCH) as log:
            self.log: IO[bytes] = log
            with theirs:
                smtpd = subprocess.Popen(
                    argv, stdin=theirs.fileno(), stdout=theirs.fileno(), stderr=log, env=environment
                )
            try:
                self.run()
                self.read_complaints()
            finally:
                # A process that has got QUIT says goodbye to its milters and ends by itself.
                if any(fault.error for fault in self.faults):
                    smtpd.kill()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    smtpd.wait(PROMPT_SECONDS)
                smtpd.kill()
        if self.service.settings.get("smtpd_proxy_filter") != WITHOUT_QUEUE_FILE["smtpd_proxy_filter"]:
            refill_flow_tokens(self.service.settings["queue_directory"])

    def connect(self) -> None:
        """`hold` has made the connection."""

    def read_complaints(self) -> None:
        self.log.seek(0)
        text = self.log.read().decode("utf-8", "replace")
        self.complaints = quotable(re.findall(r"(?m)^\S+: ((?:warning|error|fatal|panic): .*)", text))

    def introduce(self) -> List[str]:
        if self.is_on("smtpd_tls_wrappermode"):
            self.encrypt()
        self.greeting = self.await_greeting()[-1]
        if not self.is_accepted([self.greeting]):
            return []
        name = self.client_name()
        greeting = self.ask(f"XCLIENT ADDR={self.client} NAME={name} REVERSE_NAME={name}")
        self.step = "greeting"
        offered = self.ask(self.hello) if self.is_accepted(greeting) else []
        return offered if offered and self.is_accepted(offered) else []

    def client_name(self) -> str:
        """smtpd does not look up a client that XCLIENT names, so we tell it if the lookup of any client would fail."""
        needs_name = re.search(r"reject_unknown_(reverse_)?client", " ".join(restrictions(self.service)))
        return "[TEMPUNAVAIL]" if needs_name and self.inspection.only("resolver").defects() else CLIENT_DOMAIN

    def send_envelope(self) -> None:
        addresses = recipients(self.service.settings)
        # No restriction needs DNS for the null sender and an address literal, so few of them stop this transaction.
        # Postfix does not look the local postmaster up in local_recipient_maps, so another user follows.
        self.transact("", [*addresses, addresses[0].replace("postmaster", UNKNOWN_USER, 1)])
        asks_dns = "reject_unknown_" in " ".join(restrictions(self.service))
        if (
            (asks_dns or self.is_stopped_by_policy)
            and self.may_go_on()
            and self.is_accepted(self.ask(f"EHLO {CLIENT_DOMAIN}"))
        ):
            self.transact(f"postmaster@{CLIENT_DOMAIN}", addresses[:1])

    def transact(self, sender: str, addresses: List[str]) -> None:
        for command in [f"MAIL FROM:<{sender}>", *(f"RCPT TO:<{one}>" for one in addresses)]:
            if not self.may_go_on() or (not self.is_accepted(self.ask(command)) and self.step == "MAIL"):
                return

    def may_go_on(self) -> bool:
        return not (self.faults or self.is_closing) and time.monotonic() < self.deadline

    def is_accepted(self, reply: List[str]) -> bool:
        last = reply[-1]
        if last.startswith("2"):
            return True
        self.is_closing = last[1:3] == "21"
        self.read_complaints()
        if self.step == "STARTTLS" and not is_server_fault(last, self.complaints):
            self.tls_refusal = last
            return False
        # A default action may be any refusal, so one that follows a complaint is compared with the parts.
        if self.complaints or needs_dns(last):
            defects = self.inspection.defects()
            self.causes = blamed(defects, self.complaints) or (failed_resolver(defects) if needs_dns(last) else [])
        if self.tls_refusal and last.startswith("530"):
            # This service demands the TLS that it has failed to start.
            self.faults.append(Fault("STARTTLS", f"STARTTLS: {self.tls_refusal}", reply=self.tls_refusal))
        elif self.causes or is_server_fault(last, self.complaints):
            self.faults.append(Fault(self.step, f"{self.step}: {last}", reply=last))
        # Postfix looks for an unknown recipient after all restrictions.
        elif " 5.1.1 " not in last:
            self.is_stopped_by_policy = True
        return False

    def reply(self) -> List[str]:
        return self.patiently(super().reply)

    def shake_hands(self) -> None:
        self.patiently(super().shake_hands)

    def patiently(self, wait: Callable[[], Value]) -> Value:
        """A healthy smtpd may wait for DNS. The long wait for that ends early if a part has failed or is busy."""
        began, inspection = time.monotonic(), self.inspection
        with contextlib.suppress(socket.timeout):
            self.reply_seconds = PROMPT_SECONDS
            return wait()
        inspection.start()
        master = master_of(self.service.settings["queue_directory"])
        activity = activity_of(master)
        try:
            self.reply_seconds = max(inspection.deadline - time.monotonic(), inspection.seconds / 2)
            return wait()
        except socket.timeout:
            master = master_of(self.service.settings["queue_directory"])
            if master and (master.is_stopped or has_spun(activity, activity_of(master))):
                self.causes = [STOPPED_MASTER if master.is_stopped else SPINNING_MASTER]
                raise
            if inspection.refusing() or inspection.busy():
                raise
        self.reply_seconds = max(began + max(REPLY_SECONDS, inspection.seconds) - time.monotonic(), PROMPT_SECONDS)
        return wait()
