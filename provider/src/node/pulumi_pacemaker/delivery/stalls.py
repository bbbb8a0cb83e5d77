"""Decides whether mail does not leave this node, as opposed to some destinations that defer theirs.

It goes by what Postfix has recorded: the queue files, the reasons for deferred mail, and the deliveries in its log.
"""

import heapq
import os
import re
import time
from typing import Dict, Iterator, List, NamedTuple, Optional

from pulumi_pacemaker.base.workers import sessions_at
from pulumi_pacemaker.delivery.attempts import Attempt, attempts_under_way, daemons_of
from pulumi_pacemaker.delivery.hops import RELAYS, Hop, Routes, hop_in
from pulumi_pacemaker.postfix import queued
from pulumi_pacemaker.postfix.configuration import Configuration, seconds_of
from pulumi_pacemaker.postfix.maillog import Line, read_log

# Of a longer queue, only the messages with the latest attempts are read.
MOST_MESSAGES = 500
# Without a shared hop, a stall needs this many domains that defer, or this many messages.
MANY_DOMAINS = 5
MANY_MESSAGES = 20
# A relay refuses everything if it has bounced this many messages in a row, within this time.
MANY_BOUNCES = 5
BOUNCE_SECONDS = 3600

# These reasons are about one message or one recipient, unless the server has closed the session with 421.
ABOUT_MESSAGE = re.compile(r"^(?!.* said: 421).*(\(in reply to (MAIL|RCPT|DATA|end of)|while sending (message|end of))")
# These status codes are about the recipient's address or mailbox, or the size of the message.
ABOUT_RECIPIENT = re.compile(r"5\.(1\.[0-6]|2\.|3\.4)")
# The anchors keep a client from forging a delivery, with an address or a header that Postfix logs.
OUTCOME = r"^[^\]]*\]: (\w+): to=<([^\s>]*)>, (?:orig_to=<[^\s>]*>, )?relay=([^\s,]+), [^()]*dsn=([\d.]+), status="
# Postfix gives these reasons if one of its own services is missing or has crashed.
ABOUT_TRANSPORT = re.compile(r"mail transport unavailable|unknown mail transport error|address resolver failure")


class Sample(NamedTuple):
    """`Sample` in mail/intake/model/delivery.ts describes the fields."""

    read: int
    affected: int


class Stall(NamedTuple):
    """`Stall` in mail/intake/model/delivery.ts describes the fields."""

    cause: str
    messages: int
    seconds: int
    reason: str
    hop: Optional[Hop] = None
    sample: Optional[Sample] = None


class Delay(NamedTuple):
    """A message that has been tried, or is being tried."""

    id: str
    since: float
    # When its last attempt has failed, or the present one has begun.
    tried: float
    reason: str
    hop: Optional[Hop]
    domain: str = ""
    is_deferred: bool = False


class Delivery(NamedTuple):
    time: float
    hop: Optional[Hop]
    # The server, or for a delivery on this node the service of master.cf.
    relay: str
    domain: str


class Survey:
    def __init__(self, configuration: Configuration, patience: float) -> None:
        """A message counts once it has waited for `patience` seconds."""
        self.settings = configuration.settings
        self.queue = self.settings["queue_directory"]
        managers = (one.settings for one in configuration.services if one.program in ("qmgr", "oqmgr"))
        self.qmgr_settings = next(managers, self.settings)
        self.routes = Routes(configuration)
        self.daemons = daemons_of(self.queue)
        self.now = time.time()
        self.limit = self.now - patience

    def stalls(self) -> Iterator[Stall]:
        """The most fundamental one comes first."""
        yield from self.bounced_by_relay()
        not_taken = list(self.untouched("incoming", "qmgr"))
        limits = self.reached_limits() if not_taken else ""
        if not limits:
            yield from not_taken
        deferred = list(self.deferred())
        under_way = self.under_way()
        waiting = [one.since for one in deferred if one.since <= self.limit]
        if waiting or under_way:
            log = read_log(self.settings, min([self.limit, *waiting]))
            deliveries = deliveries_in(log)
            yield from self.at_shared_hops(with_logged_ports(deferred, log) + list(self.slow(under_way)), deliveries)
            yield from self.at_local_agents(under_way, deliveries)
            if log:
                yield from self.everywhere(deferred, deliveries)
        if limits:
            yield not_taken[0]._replace(cause="limit", reason=limits)
        yield from self.untouched("maildrop", "pickup")

    def reached_limits(self) -> str:
        """If the active queue is full, the settings that limit its size and its pace."""
        name = "qmgr_message_active_limit"
        settings = {name: "20000", **self.qmgr_settings}
        active = sum(1 for _ in queued.files_below(os.path.join(self.queue, "active")))
        # Messages leave while they are counted.
        if active < 0.9 * int(settings[name]) or any(one.is_stopped for one in self.daemons):
            return ""
        delays = sorted(one for one in settings if one.endswith("_rate_delay") and seconds_of(settings[one], 0))
        return ", ".join(f"{one} = {settings[one]}" for one in [name, *delays])

    def bounced_by_relay(self) -> Iterator[Stall]:
        if not any(parameter in RELAYS for parameter, _, _ in self.routes.entries):
            return
        bounces: List[Delay] = []
        for line in read_log(self.settings, self.now - BOUNCE_SECONDS):
            for name, _, relay, code, status, reason in re.findall(OUTCOME + r"(sent|bounced) \((.*)\)", line.text):
                hop = hop_in(relay)
                if hop and self.routes.is_relay(hop):
                    if status == "sent":
                        bounces.clear()
                    elif not ABOUT_RECIPIENT.match(code):
                        bounces.append(Delay(name, line.time, line.time, reason, hop))
        if len({one.id for one in bounces}) >= MANY_BOUNCES:
            yield self.stall("bounces", bounces)

    def waiting_for_local_servers(self) -> Dict[Hop, List[Delay]]:
        """By server on this node, the messages that it has not answered for. This does not read the log."""
        found: Dict[Hop, List[Delay]] = {}
        for one in [*self.deferred(), *self.slow(self.under_way())]:
            if one.hop and one.hop.is_local() and not ABOUT_MESSAGE.match(one.reason):
                found.setdefault(self.routes.with_port(one.hop)._replace(name=""), []).append(one)
        return found

    def stall(self, cause: str, delays: List[Delay]) -> Stall:
        """If the delays are from a sample of the deferred queue, the stall has the size of that queue."""
        latest = max(delays, key=lambda one: (bool(one.domain), one.tried))
        seconds = int(self.now - min(one.since for one in delays))
        stall = Stall(cause, len({one.id for one in delays}), seconds, latest.reason, latest.hop)
        deferred = len({one.id for one in delays if one.is_deferred})
        total = queued.count(self.queue, "deferred") if deferred else 0
        if total <= MOST_MESSAGES:
            return stall
        return stall._replace(messages=total + stall.messages - deferred, sample=Sample(MOST_MESSAGES, deferred))

    def untouched(self, queue: str, daemon: str) -> Iterator[Stall]:
        """A running Postfix takes a message from these queues at once."""
        if not self.daemons or os.path.getmtime(os.path.join(self.queue, "pid/master.pid")) > self.limit:
            return
        entered = [one.entered for one in queued.messages(self.queue, queue)]
        if entered and min(entered) <= self.limit:
            yield Stall(daemon, queued.count(self.queue, queue), int(self.now - min(entered)), "")

    def deferred(self) -> Iterator[Delay]:
        messages = queued.messages(self.queue, "deferred")
        for message in heapq.nlargest(MOST_MESSAGES, messages, key=lambda one: one.entered):
            name, since = os.path.basename(message.path), queued.arrival_of(message)
            for recipient, reason, _ in queued.deferrals_of(self.queue, message):
                yield Delay(name, since, message.entered, reason, hop_in(reason), domain_of(recipient), True)

    def under_way(self) -> Dict[queued.Message, Attempt]:
        """The attempts that have taken longer than the patience."""
        old = [one for one in queued.messages(self.queue, "active") if one.entered <= self.limit]
        attempts = attempts_under_way(self.daemons, self.routes) if old else {}
        return {one: attempts[os.path.basename(one.path)] for one in old if os.path.basename(one.path) in attempts}

    def slow(self, under_way: Dict[queued.Message, Attempt]) -> Iterator[Delay]:
        for message, attempt in under_way.items():
            if attempt.hop:
                server = attempt.hop.address + (f" port {attempt.hop.port}" if attempt.hop.port else "")
                reason = f"{attempt.transport} is still waiting for {server}"
                yield Delay(os.path.basename(message.path), message.entered, message.entered, reason, attempt.hop)

    def at_shared_hops(self, delays: List[Delay], deliveries: List[Delivery]) -> Iterator[Stall]:
        """A filter, a mail store or a relay has taken no message since it has failed for one."""
        by_hop: Dict[Optional[Hop], List[Delay]] = {}
        for delay in delays:
            if ABOUT_TRANSPORT.match(delay.reason) or (delay.hop and not ABOUT_MESSAGE.match(delay.reason)):
                by_hop.setdefault(delay.hop, []).append(delay)
        for hop, failed in by_hop.items():
            passed = self.last_delivery(hop, deliveries) if hop else 0
            later = [one for one in failed if one.tried > passed]
            if passed <= self.limit and any(one.since <= self.limit for one in later):
                if hop is None or self.routes.is_shared(hop):
                    yield self.stall("busy" if hop and self.is_busy(hop) else "hop", later)

    def last_delivery(self, hop: Hop, deliveries: List[Delivery]) -> float:
        """If the port is not known, each one that it may be must have taken a message."""
        servers = [hop._replace(port=one) for one in self.routes.ports_of(hop) if hop.port == 0] or [hop]
        return min(
            max((one.time for one in deliveries if one.hop and server.is_same(one.hop)), default=0)
            for server in servers
        )

    def is_busy(self, hop: Hop) -> bool:
        """Whether it is a filter or a server on this node, and at work for a session."""
        is_own = hop.is_local() or "content_filter" in self.routes.parameters_of(hop)
        return is_own and bool(sessions_at(self.routes.with_port(hop).place(self.queue), greets=True))

    def at_local_agents(self, under_way: Dict[queued.Message, Attempt], deliveries: List[Delivery]) -> Iterator[Stall]:
        """A command or a mailbox blocks a transport. Without a connection, smtp waits for a destination's DNS."""
        working = {one.relay for one in deliveries if one.time > self.limit}
        delays = [
            Delay(message.path, message.entered, message.entered, f"{one.transport} has not ended its delivery", None)
            for message, one in under_way.items()
            if one.hop is None and one.program != "smtp" and one.transport not in working
        ]
        if delays:
            yield self.stall("hop", delays)

    def everywhere(self, deferred: List[Delay], deliveries: List[Delivery]) -> Iterator[Stall]:
        """Much mail has been deferred since the last delivery, and not only for a destination that had none before."""
        hops = {one.hop for one in deliveries if one.hop}
        filters = {hop for hop in hops if "content_filter" in self.routes.parameters_of(hop)}
        last = next((one for one in reversed(deliveries) if one.hop not in filters), None)
        later = [one for one in deferred if last is None or one.since > last.time]
        domains = {one.domain for one in later}
        is_usual_mail = len({one.id for one in later}) >= MANY_MESSAGES and (last is None or last.domain in domains)
        if (is_usual_mail or len(domains) >= MANY_DOMAINS) and any(one.since <= self.limit for one in later):
            yield self.stall("everywhere", later)


def domain_of(recipient: str) -> str:
    return recipient.rpartition("@")[2].lower()


def with_logged_ports(delays: List[Delay], log: List[Line]) -> List[Delay]:
    """Most reasons lack the port. The log has it beside the reason, for the attempts that have reached the server."""
    servers = {
        (name, reason): hop_in(relay)
        for line in log
        for name, _, relay, _, reason in re.findall(OUTCOME + r"(?:deferred|SOFTBOUNCE) \((.*)\)", line.text)
    }
    return [one._replace(hop=servers.get((one.id, one.reason)) or one.hop) if one.hop else one for one in delays]


def deliveries_in(log: List[Line]) -> List[Delivery]:
    return [
        Delivery(line.time, hop_in(relay), relay, domain_of(recipient))
        for line in log
        for _, recipient, relay, _ in re.findall(OUTCOME + r"sent \(", line.text)
    ]
