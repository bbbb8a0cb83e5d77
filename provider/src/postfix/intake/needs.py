"""What a configuration needs in order to accept a remote client's message at an address."""

import re
import socket
from typing import Dict, List

from configuration import Configuration, Service, items, port_number, speaks_smtp, with_helpers
from servers import Server, restrictions, servers_of

# The parameters whose tables are read while a message is received. A table for the delivery refuses no client.
READ_ON_RECEIPT = re.compile(
    r"smtpd_\w+_(restrictions|maps)|postscreen_access_list|mydestination|(relay|virtual_alias|virtual_mailbox)_domains"
    r"|(local_recipient|relay_recipient|virtual_alias|virtual_mailbox|transport|relocated|\w*canonical|\w+_bcc)_maps"
    r"|sender_dependent_\w+_maps|((mime_|nested_|milter_)?header|body)_checks"
)

# By the type of a table: what Postfix appends to its name to find the file.
SUFFIXES = dict(hash=".db", btree=".db", lmdb=".lmdb", cdb=".cdb", regexp="", pcre="", cidr="", texthash="")


def packed(address: str) -> bytes:
    return socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address.split("%")[0])


def addresses_of(host: str) -> List[str]:
    try:
        return [str(one[4][0]) for one in socket.getaddrinfo(host.strip("[]"), None)]
    except (OSError, UnicodeError):
        return []


def covers(host: str, address: str) -> bool:
    """Whether an entry of inet_interfaces, or the host of a service in master.cf, includes the address."""
    if host in ("all", "loopback-only"):
        return host == "all"
    wanted = packed(address)
    return any(packed(one) in (wanted, bytes(len(wanted))) for one in addresses_of(host))


def port_of(service: Service) -> int:
    name = service.name.rpartition(":")[2]
    # Postfix knows these names also if /etc/services does not.
    return dict(smtp=25, smtps=465, submissions=465, submission=587).get(name) or port_number(name) or 0


def services_at(configuration: Configuration, address: str) -> List[Service]:
    settings = configuration.settings
    if not {"all", "ipv6" if ":" in address else "ipv4"} & set(items(settings["inet_protocols"].lower())):
        return []

    def listens(service: Service) -> bool:
        hosts = items(service.name.rpartition(":")[0] or settings["inet_interfaces"].lower())
        return any(covers(host, address) for host in hosts)

    return [one for one in configuration.services if one.type == "inet" and speaks_smtp(one) and listens(one)]


def receivers(services: List[Service], configuration: Configuration) -> List[Service]:
    return [with_helpers(service, configuration.services)[-1] for service in services]


def needed_servers(services: List[Service], configuration: Configuration) -> List[Server]:
    """The servers of all restrictions, also of those that permit_mynetworks spares a local client."""
    on_receipt = configuration._replace(built_in=set(filter(READ_ON_RECEIPT.fullmatch, configuration.built_in)))
    named = [
        server._replace(client="")
        for service in receivers(services, configuration)
        for server in servers_of(service, on_receipt)
        # A content filter gets a message after Postfix has accepted it.
        if server.kind != "content-filter"
    ]
    # A server is optional only if it is so for all services.
    return [one for one in dict.fromkeys(named) if not one.is_optional or one._replace(is_optional=False) not in named]


def restriction_tables(services: List[Service], configuration: Configuration) -> Dict[str, str]:
    """The file of each table in the restrictions. The dialogue passes through the other tables itself."""
    return {
        f"{kind}:{path}": path + SUFFIXES[kind]
        for service in receivers(services, configuration)
        for value in restrictions(service)
        for kind, path in re.findall(r"\b(" + "|".join(SUFFIXES) + r"):(/[^\s,{}]+)", value)
    }
