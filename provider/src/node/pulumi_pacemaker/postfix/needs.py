"""What a configuration needs in order to accept a remote client's message at an address."""

import re
import socket
from typing import Iterator, List, Set

from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix.configuration import Configuration, Service, items, port_number, speaks_smtp, with_helpers
from pulumi_pacemaker.postfix.servers import Server, milters_in, restrictions, servers_of

# The parameters whose tables are read while a message is received. A table for the delivery refuses no client.
READ_ON_RECEIPT = re.compile(
    r"smtpd_\w+_(restrictions|maps)|postscreen_access_list|mydestination|(relay|virtual_alias|virtual_mailbox)_domains"
    r"|(local_recipient|relay_recipient|virtual_alias|virtual_mailbox|transport|relocated|\w*canonical|\w+_bcc)_maps"
    r"|sender_dependent_\w+_maps|((mime_|nested_|milter_)?header|body)_checks|mynetworks"
)

# For each address class: the parameter with its domains, and the one with its recipients.
ADDRESS_CLASSES = {
    "mydestination": "local_recipient_maps",
    "relay_domains": "relay_recipient_maps",
    "virtual_alias_domains": "virtual_alias_maps",
    "virtual_mailbox_domains": "virtual_mailbox_maps",
}

FILE_TABLE = r"\b(?:hash|btree|lmdb|cdb|dbm|sdbm|regexp|pcre|cidr|texthash):/[^\s,{}]+"

# How much of a table's source is read for examples of its keys and values.
SAMPLE_LINES = 1000
SAMPLE_BYTES = 256 << 10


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


def readers(services: List[Service], configuration: Configuration) -> List[Service]:
    """The receivers, and their cleanup services, which may have tables of their own."""
    found = receivers(services, configuration)
    names = {one.settings.get("cleanup_service_name", "cleanup") for one in found}
    cleanups = [one for one in configuration.services if one.program == "cleanup" and one.name in names]
    return found + [one._replace(settings={name: one.settings[name] for name in one.options}) for one in cleanups]


def receipt_parameters(service: Service) -> Set[str]:
    # Postfix reads virtual_alias_maps for every recipient, and the other tables of a class only for its domains.
    unused = {maps for domains, maps in ADDRESS_CLASSES.items() if not service.settings.get(domains)}
    return set(filter(READ_ON_RECEIPT.fullmatch, service.settings)) - (unused - {"virtual_alias_maps"})


def receipt_values(service: Service) -> List[str]:
    return [service.settings[name] for name in sorted(receipt_parameters(service))] + restrictions(service)


def sample_of(path: str) -> List[str]:
    """The first entries of a list or of a table's source. A file that cannot be read has none."""
    try:
        with open_regular(path) as opened:
            content = opened.read(SAMPLE_BYTES)
    except OSError:
        return []
    whole = content.rpartition(b"\n")[0] if opened.status.st_size > SAMPLE_BYTES else content
    lines = [line.decode("utf-8", "replace").strip() for line in whole.splitlines()[:SAMPLE_LINES]]
    return [line for line in lines if line and not line.startswith("#")]


def mapped_milters(service: Service) -> Iterator[Server]:
    """The milters that smtpd_milter_maps gives to some clients."""
    maps = service.settings.get("smtpd_milter_maps", "")
    entries = [line for table in re.findall(FILE_TABLE, maps) for line in sample_of(table.partition(":")[2])]
    for entry in [maps, *entries]:
        for milter in re.findall(r"\{\s*(?:inet|unix|local):[^{}]*\}|\b(?:inet|unix|local):[^\s,{}]+", entry):
            yield from milters_in(milter, service)


def needed_servers(services: List[Service], configuration: Configuration) -> List[Server]:
    named = [
        server._replace(client="")
        for service in receivers(services, configuration)
        for on_receipt in [configuration._replace(built_in=configuration.built_in & receipt_parameters(service))]
        for server in [*servers_of(service, on_receipt), *mapped_milters(service)]
        # A content filter gets a message after Postfix has accepted it.
        if server.kind != "content-filter"
    ]
    # A server is optional only if it is so for all services.
    return [one for one in dict.fromkeys(named) if not one.is_optional or one._replace(is_optional=False) not in named]


def file_tables(services: List[Service], configuration: Configuration) -> List[str]:
    values = [value for service in readers(services, configuration) for value in receipt_values(service)]
    return list(dict.fromkeys(re.findall(FILE_TABLE, " ".join(values))))


def named_files(services: List[Service], configuration: Configuration) -> Set[str]:
    """The tables, lists, keys and certificates that the services read."""
    values: List[str] = []
    for service in readers(services, configuration):
        values += receipt_values(service)
        values += [value for name, value in service.settings.items() if re.fullmatch(r"smtpd_\w+files?", name)]
    return set(re.findall(r"(?<![^\s,{:!])/[^\s,{}]+", " ".join(values)))


def needs_resolver(services: List[Service], configuration: Configuration) -> bool:
    return any("reject_unknown_" in " ".join(restrictions(one)) for one in receivers(services, configuration))
