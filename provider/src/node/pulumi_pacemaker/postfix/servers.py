"""The servers that a configuration names: milters, Dovecot, policy servers, filters and databases."""

import os
import re
from typing import Iterator, List, NamedTuple, Optional, Tuple, Union

from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    Service,
    is_chrooted,
    items,
    label,
    port_number,
    socket_path,
)

DATABASE = r"\b(?:ldap[is]?|memcache|mongodb|mysql|nis|nisplus|pgsql|socketmap|sqlite|tcp):[^\s,(){}]*[^\s,(){}:]"
# An item of a list: an endpoint, or an endpoint and its settings in braces.
ENDPOINT = r"(?:\{\s*([^\s,{}]+)((?:[^{}]|\{[^{}]*\})*)\}|([^\s,{}]+))"


class Server(NamedTuple):
    kind: str
    endpoint: str
    # The label of the service that connects to it. It is empty for a database, which many daemons read.
    client: str = ""
    is_chrooted: bool = False
    # Whether Postfix accepts mail while the server is down.
    is_optional: bool = False


def named_servers(configuration: Configuration) -> List[Server]:
    found = [server for service in configuration.services for server in servers_of(service, configuration)]
    return list(dict.fromkeys(found))


def servers_of(service: Service, configuration: Configuration) -> Iterator[Server]:
    yield from databases(service, configuration)
    if service.program == "cleanup":
        yield from milters(service, "non_smtpd_milters")
    if service.program in ("smtpd", "pickup", "qmqpd"):
        yield from content_filters(service, configuration)
    if service.program != "smtpd":
        return
    if "no_milters" not in items(service.settings.get("receive_override_options", "")):
        yield from milters(service, "smtpd_milters")
    yield from sasl_servers(service)
    yield from policy_servers(service)
    for endpoint in items(service.settings.get("smtpd_proxy_filter", "")):
        yield Server("filter", endpoint, label(service), is_chrooted(service))


def endpoints(text: str, default_action: str, prefix: str = "") -> Iterator[Tuple[str, str]]:
    """Each endpoint that follows the prefix, with what Postfix does while it is down."""
    for braced, settings, plain in re.findall(prefix + ENDPOINT, text, re.IGNORECASE):
        own = re.search(r"default_action\s*=\s*(\w+)", settings)
        yield braced or plain, (own.group(1) if own else default_action).lower()


def milters(service: Service, parameter: str) -> Iterator[Server]:
    yield from milters_in(service.settings.get(parameter, ""), service)


def milters_in(text: str, service: Service) -> Iterator[Server]:
    for endpoint, action in endpoints(text, service.settings.get("milter_default_action", "")):
        yield Server("milter", endpoint, label(service), is_chrooted(service), action in ("accept", "quarantine"))


def sasl_servers(service: Service) -> Iterator[Server]:
    settings = service.settings
    if settings.get("smtpd_sasl_auth_enable", "").lower() == "yes" and settings["smtpd_sasl_type"] == "dovecot":
        yield Server("sasl", settings["smtpd_sasl_path"], label(service), is_chrooted(service))


def restrictions(service: Service) -> List[str]:
    return [service.settings.get(name, "") for name in restriction_names(service)]


def restriction_names(service: Service) -> List[str]:
    classes = items(service.settings.get("smtpd_restriction_classes", ""))
    stages = "client helo sender relay recipient data end_of_data etrn".split()
    return [f"smtpd_{stage}_restrictions" for stage in stages] + classes


def policy_servers(service: Service) -> Iterator[Server]:
    default_action = service.settings.get("smtpd_policy_service_default_action", "")
    keyword = r"\bcheck_policy_service[\s,]+"
    for value in restrictions(service):
        on_trial = [endpoint for endpoint, _ in endpoints(value, "", r"\bwarn_if_reject[\s,]+" + keyword)]
        for endpoint, action in endpoints(value, default_action, keyword):
            is_optional = endpoint in on_trial or action in ("dunno", "ok", "permit", "hold", "warn", "info")
            yield Server("policy", endpoint, label(service), is_chrooted(service), is_optional)


def content_filters(service: Service, configuration: Configuration) -> Iterator[Server]:
    yield from transport_servers("content-filter", service.settings.get("content_filter", ""), service, configuration)


def delivery_servers(service: Service, configuration: Configuration) -> Iterator[Server]:
    """The LMTP servers that store mail. They are not among `servers_of`, because mail is accepted without them."""
    lmtp = configuration._replace(services=[one for one in configuration.services if one.program == "lmtp"])
    for name, value in service.settings.items():
        if name.endswith("_transport"):
            yield from transport_servers("delivery", value, service, lmtp)


def transport_servers(kind: str, route: str, service: Service, configuration: Configuration) -> Iterator[Server]:
    """The destination of "transport:nexthop", unless the transport is a command or looks up MX records to find it."""
    name, _, next_hop = route.partition(":")
    for transport in configuration.services:
        if (transport.name, transport.type) == (name, "unix") and transport.program in ("smtp", "lmtp"):
            destinations = [destination_of(transport, one) for one in items(next_hop)]
            if destinations and all(destinations):
                yield Server(kind, ",".join(destinations), label(service), is_chrooted(transport))


def destination_of(transport: Service, next_hop: str) -> str:
    """The next hop with its port, or an empty text if it is a mail domain."""
    settings, program = transport.settings, transport.program
    if next_hop.startswith("unix:"):
        return next_hop
    is_host = (
        program == "lmtp"
        or re.match(r"\[|(localhost|[\d.]+)(:|$)", next_hop)
        or settings.get("disable_dns_lookups", "").lower() == "yes"
        or settings.get("smtp_dns_support_level") == "disabled"
    )
    if not is_host:
        return ""
    if re.search(r":[\w-]+$", re.sub("^inet:", "", next_hop)):
        return next_hop
    return next_hop + ":" + settings.get(program + "_tcp_port", "24" if program == "lmtp" else "25")


def databases(service: Service, configuration: Configuration) -> Iterator[Server]:
    # A user-defined parameter may hold a part of a name, and proxymap's lists only permit tables.
    names = configuration.built_in - {"proxy_read_maps", "proxy_write_maps"}
    for value in [value for name, value in service.settings.items() if name in names] + restrictions(service):
        for table in re.findall(r"(?<![^\s,{!])(?:proxy:)?(" + DATABASE + ")", value):
            yield Server("database", table)


def sockets_of(server: Server) -> List[Union[str, Tuple[str, int]]]:
    """The paths, or hosts and ports, of which one must answer. A database with a client library has none."""
    endpoint = server.endpoint
    if server.kind == "database":
        match = re.fullmatch(r"tcp:(.*)|socketmap:(.*):[^:]*", endpoint)
        endpoint = (match.group(1) or match.group(2)) if match else ""
    return [parse_socket(one) for one in items(endpoint)]


def parse_socket(endpoint: str) -> Union[str, Tuple[str, int]]:
    name = re.sub(r"^(inet|unix|local):", "", endpoint)
    host, colon, port = name.rpartition(":")
    if endpoint.startswith(("unix:", "local:")) or "/" in name or not (colon or port.isdigit()):
        return os.path.normpath(name)
    return (re.sub("(?i)^ipv6:", "", host.strip("[]")) or "localhost", port_number(port) or 0)


def is_own_service(server: Server, configuration: Configuration, is_local: bool) -> bool:
    """Whether master.cf provides the server, for example by spawn(8). It then comes and goes with the configuration."""
    queue = configuration.settings["queue_directory"]
    for address in sockets_of(server):
        for service in configuration.services:
            if isinstance(address, str):
                path = os.path.join(queue, address.lstrip("/") if server.is_chrooted else address)
                if service.type == "unix" and path == os.path.join(queue, socket_path(service)):
                    return True
            elif is_local and service.type == "inet" and port_number(service.name.rpartition(":")[2]) == address[1]:
                return True
    return False


def is_same(one: Server, other: Server) -> bool:
    return one.kind == other.kind and (sockets_of(one) or one.endpoint) == (sockets_of(other) or other.endpoint)


def is_new(server: Server, before: List[Server]) -> bool:
    """Whether its client did not use it before, looked for it in another place, or accepted mail without it."""

    def jail(one: Server) -> Optional[bool]:
        return one.is_chrooted if any(isinstance(address, str) for address in sockets_of(one)) else None

    return not any(
        is_same(old, server)
        and (old.client, jail(old)) == (server.client, jail(server))
        and (server.is_optional or not old.is_optional)
        for old in before
    )
