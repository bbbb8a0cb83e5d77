"""Tries one route, and tells what the replies say of this node."""

import ipaddress
import re
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Set

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.owners import output_of
from pulumi_pacemaker.delivery.hops import parse_next_hop
from pulumi_pacemaker.nexthop.client import Reply, probe
from pulumi_pacemaker.nexthop.routes import Route
from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.needs import addresses_of
from pulumi_pacemaker.postfix.refusals import is_about_node

# `HopTrial` in mail/intake/model/nextHops.ts describes the outcomes.
SERVED, PARTLY, REFUSED, UNREACHABLE, UNTESTED = "served", "partly", "refused", "unreachable", "untested"

ENVELOPE_REPLY = re.compile(r" said: (\d\d\d)[ -](.*) \(in reply to (MAIL FROM|RCPT TO) command\)$")
NO_SESSION = re.compile(r"connect to |Host or domain name not found|unable to look up |.* initial server greeting$")
BEFORE_LOGIN = re.compile(
    r".* refused to talk to me: |TLS is required|Cannot start TLS|Server certificate not |.* loops back to myself"
    r"|SASL authentication failed; cannot authenticate"
)
# With these, a next hop names the client or its missing login. Other words may mean the probe's own addresses.
NAMES_CLIENT = re.compile(r"(?i)^530|client|helo|relay|authenticat|\bIP\b")
NAMES_ADDRESS = re.compile(r"(?i)recipient|sender|mailbox|user|domain|\b5\.[14]\.\d")


class Trial(NamedTuple):
    outcome: str
    reason: str = ""
    # Whether this is a fault even if all nodes have it.
    is_certain: bool = False
    # Whether the next hop has refused a login, or may have.
    has_failed_login: bool = False

    def is_objection(self) -> bool:
        """Whether the next hop has rejected the envelope, and may do so however well it serves real mail."""
        return not self.is_certain and ENVELOPE_REPLY.search(self.reason) is not None


def own_addresses() -> Set[str]:
    """A bind does not tell, because ip_nonlocal_bind may be on."""
    return {one for line in output_of("ip", "-o", "address") for one in re.findall(r" inet6? ([^\s/]+)", line)}


def is_loopback(address: str) -> bool:
    return ipaddress.ip_address(address.partition("%")[0]).is_loopback


def is_in_stack(route: Route, addresses: Set[str]) -> bool:
    """Such a server may run only where Postfix does."""
    hosts = [parse_next_hop(one).name for one in items(route.next_hop)]
    return any(one in addresses or is_loopback(one) for host in hosts for one in addresses_of(host))


def with_own_interfaces(settings: Dict[str, str], program: str, own: Set[str]) -> Optional[Dict[str, str]]:
    """Returns None if Postfix sends from an address that is on another node now."""

    def absent(addresses: List[str]) -> List[str]:
        return [one for one in addresses if one not in {*own, "0.0.0.0", "::"} and not is_loopback(one)]

    names = [one for one in items(settings["inet_interfaces"]) if one not in ("all", "loopback-only")]
    interfaces, sources = {one for name in names for one in addresses_of(name)}, {}
    for name, is_ipv6 in ((f"{program}_bind_address", False), (f"{program}_bind_address6", True)):
        # If inet_interfaces has exactly one address of a family, Postfix sends from it.
        listed = [one for one in interfaces if (":" in one) == is_ipv6]
        implied = listed[0] if len(listed) == 1 and not is_loopback(listed[0]) else ""
        sources[name] = settings.get(name) or implied
    if absent([one for source in sources.values() if source for one in addresses_of(source)]):
        return None
    return {**settings, **sources, "inet_interfaces": "all"} if absent(list(interfaces)) else settings


def logs_in(settings: Dict[str, str], program: str) -> bool:
    return settings.get(f"{program}_sasl_auth_enable", "").lower() == "yes"


def judge(reply: Reply, settings: Dict[str, str], program: str) -> Trial:
    reason, envelope = quotable([reply.reason])[0], ENVELOPE_REPLY.search(reply.reason)
    if reply.status == "deliverable":
        trial = Trial(SERVED)
    elif not reply.status or "loops back to myself" in reason:
        trial = Trial(UNTESTED, reason)
    elif envelope:
        trial = judge_envelope(reason, envelope.group(1), envelope.group(2))
        # The probe's sender may have no login, although those of real mail have one.
        if settings.get(f"{program}_sender_dependent_authentication", "").lower() == "yes":
            trial = trial._replace(is_certain=False)
    else:
        trial = Trial(UNREACHABLE, reason) if NO_SESSION.match(reason) else Trial(REFUSED, reason, True)
    # A server may answer a wrong password by closing the connection, or not at all.
    is_clear = trial.outcome in (SERVED, UNREACHABLE) or reply.has_crashed or envelope or BEFORE_LOGIN.match(reason)
    has_failed = any("SASL authentication failed; server " in line for line in reply.log)
    return trial._replace(has_failed_login=has_failed or (logs_in(settings, program) and not is_clear))


def judge_envelope(reason: str, code: str, text: str) -> Trial:
    """A next hop that objects to the probe's own addresses, or greylists them, has let this node in."""
    is_permanent = code.startswith("5")
    if not is_about_node(reason) if is_permanent else re.search(r"(?i)gr[ae]ylist|^4\.[12]\.", text):
        return Trial(SERVED, reason)
    words = re.sub(r"<[^>]*>", "", f"{code} {text}")
    is_certain = code == "421" or NAMES_CLIENT.search(words) or (is_permanent and not NAMES_ADDRESS.search(words))
    return Trial(REFUSED, reason, bool(is_certain))


def try_route(folder: Path, route: Route, settings: Dict[str, str], deadline: float) -> Trial:
    def ask(recipient: str) -> Trial:
        return judge(probe(folder, route, settings, recipient, deadline), settings, route.service.program)

    first = ask(route.recipients[0])
    refuses_recipient = first.outcome == REFUSED and first.reason.endswith("(in reply to RCPT TO command)")
    if route.recipients[1:] and refuses_recipient and not first.has_failed_login:
        second = ask(route.recipients[1])
        first = first._replace(has_failed_login=second.has_failed_login)
        return first._replace(outcome=PARTLY, is_certain=False) if second.outcome == SERVED else first
    return first
