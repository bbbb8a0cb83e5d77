"""Finds the next hops that Postfix looks up in /etc/hosts, and the addresses that the node has for them."""

import contextlib
import ipaddress
import re
import socket
import threading
import time
from typing import Dict, Iterator, List, Sequence, Set, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.routing import MAX_NAMES, Routing, Settings, key_of

TRANSPORT_PARAMETERS = re.compile(r"content_filter|(default|relay|virtual|local|mailbox|fallback)_transport")
TRANSPORT_TABLES = (
    "transport_maps",
    "sender_dependent_default_transport_maps",
    "mailbox_transport_maps",
    "fallback_transport_maps",
)
MAX_RESOLVED_NAMES = 50


def lookups_of(program: str, settings: Settings) -> Set[str]:
    """The ways in which an SMTP or LMTP client finds a host. Only "native" reads /etc/hosts."""
    level = settings.get(f"{program}_dns_support_level", "").lower()
    if level == "disabled" or (not level and settings.get("disable_dns_lookups", "").lower() == "yes"):
        return {"native"}
    return set(items(settings.get(f"{program}_host_lookup", "").lower()))


def routes(routing: Routing) -> Iterator[Tuple[str, str, str]]:
    """Yields a parameter, a service of master.cf, and the next hops that the parameter gives to that service."""
    default, relay = (routing.settings.get(f"{name}_transport", "") for name in ("default", "relay"))
    # Each is a parameter, a recipient domain if one is known, and "service:next hops".
    entries = [(name, key, value) for name in TRANSPORT_TABLES for key, value in routing.entries_of(name)]
    for name in filter(TRANSPORT_PARAMETERS.fullmatch, routing.settings):
        entries += [(name, "", value) for value in routing.values(name)]
    relays = [("relayhost", one) for one in routing.values("relayhost")]
    if not relays and not relay.partition(":")[2]:
        routed = {key for name, key, _ in entries if name == "transport_maps"}
        entries += [("relay_domains", one, relay) for one in routing.domains("relay_domains") if one not in routed]
    by_sender = "sender_dependent_relayhost_maps"
    relays += [(by_sender, value) for _, value in routing.entries_of(by_sender)]
    for name, key, value in entries:
        service, _, hops = value.partition(":")
        is_domain = name in ("transport_maps", "relay_domains") and service
        yield name, service or default.partition(":")[0], hops or (key.rpartition("@")[2] if is_domain else "")
    # A transport's own next hop takes precedence over these.
    for service, _, hops in (default.partition(":"), relay.partition(":")):
        yield from ((name, service, value) for name, value in relays if not hops)
    for service, program, settings in routing.services:
        yield f"{program}_fallback_relay", service, settings.get(f"{program}_fallback_relay", "")


def names_in(hops: str) -> Iterator[str]:
    for hop in items(hops.lower()):
        found = re.fullmatch(r"(?:inet:)?\[?(\w[\w.-]*?)\.?\]?(?::[\w-]+)?", hop)
        if found and not re.fullmatch(r"[\d.]+|unix|dunno|localhost(\.localdomain)?", found.group(1)):
            yield found.group(1)


def read_hosts(routing: Routing, names: Set[str]) -> Dict[str, Set[str]]:
    found: Dict[str, Set[str]] = {}
    for line in routing.text("/etc/hosts").lower().split("\n"):
        words = line.partition("#")[0].split()
        for name in names.intersection(words[1:]):
            with contextlib.suppress(ValueError):
                found.setdefault(name, set()).add(str(ipaddress.ip_address(words[0])))
    return found


def resolve(names: Sequence[str]) -> Dict[str, Set[str]]:
    """Asks the resolver for all names at once, and returns those that it has found in time."""
    found: Dict[str, Set[str]] = {}

    def ask(name: str) -> None:
        with contextlib.suppress(OSError, UnicodeError):
            found[name] = {str(one[4][0]) for one in socket.getaddrinfo(name, None)}

    threads = [threading.Thread(target=ask, args=(name,), daemon=True) for name in names]
    deadline = time.monotonic() + scaled(1)
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0.0, deadline - time.monotonic()))
    return dict(found)


def find_hosts(routing: Routing, own_names: List[str]) -> Dict[str, object]:
    """Returns the `hosts` of Surroundings (mail/comparison/model/surroundings.ts). A node's own name has an address of its own."""
    clients = {name: lookups_of(program, own) for name, program, own in routing.services if program in ("smtp", "lmtp")}
    native = {name for name, lookups in clients.items() if "native" in lookups}
    if not native:
        return {}
    settings: Dict[str, str] = {}
    without_dns: Set[str] = set()
    for setting, service, hops in dict.fromkeys(routes(routing)):
        for name in names_in(hops) if service in native else []:
            settings.setdefault(name, setting)
            if "dns" not in clients[service]:
                without_dns.add(name)
    own = {one for name in own_names for one in (name.lower(), name.lower().partition(".")[0])}
    names = sorted(set(settings) - own)[:MAX_NAMES]
    listed = read_hosts(routing, set(names))
    resolved = resolve([name for name in names if name not in listed][:MAX_RESOLVED_NAMES])
    hosts: Dict[str, object] = {}
    for name in names:
        if name.partition(".")[0] in own and any(ipaddress.ip_address(one).is_loopback for one in listed.get(name, [])):
            continue
        if name in listed:
            hosts[key_of(name)] = {"name": name, "setting": settings[name], "addresses": sorted(listed[name])}
        # Postfix asks DNS first, so another node's entry for a name in DNS has no effect.
        elif name in without_dns or name not in resolved:
            hosts[key_of(name)] = {"addresses": sorted(resolved.get(name, []))}
    return hosts
