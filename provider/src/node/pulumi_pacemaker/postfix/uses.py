"""Prints the servers of the given services as ServerUse (mail/lint/uses.ts). It reads nothing on the node."""

import json
import os
import sys
from typing import Dict, Iterator, List, Tuple

from pulumi_pacemaker.postfix.configuration import Configuration, Service, label
from pulumi_pacemaker.postfix.servers import Server, is_own_service, restriction_names, servers_of, sockets_of

# Cyrus SASL has its own configuration file, which is not read. This is the socket that it uses by default.
CYRUS = Server("cyrus", "/run/saslauthd/mux")


def role_and_parameters(server: Server, service: Service) -> Tuple[str, List[str]]:
    lists = [name for name in restriction_names(service) if server.endpoint in service.settings.get(name, "")]
    return {
        "milter": ("milter", ["smtpd_milters" if service.program == "smtpd" else "non_smtpd_milters"]),
        "content-filter": ("content filter", ["content_filter"]),
        "filter": ("content filter", ["smtpd_proxy_filter"]),
        "policy": ("policy server", lists),
        "sasl": ("SASL server", ["smtpd_sasl_path"]),
        "cyrus": ("SASL server", ["smtpd_sasl_auth_enable"]),
    }.get(server.kind, ("", []))


def endpoints_of(server: Server, queue: str) -> Iterator[Dict[str, object]]:
    for address in sockets_of(server):
        if isinstance(address, str):
            yield {"paths": [os.path.join(queue, address.lstrip("/")), os.path.join(queue, address)]}
        elif address[1]:
            yield {"host": address[0], "port": address[1]}


def uses_of(service: Service, configuration: Configuration) -> Iterator[Dict[str, object]]:
    settings = service.settings
    has_sasl = service.program == "smtpd" and settings.get("smtpd_sasl_auth_enable", "").lower() == "yes"
    cyrus = [CYRUS] if has_sasl and settings["smtpd_sasl_type"] != "dovecot" else []
    for server in [*servers_of(service, configuration), *cyrus]:
        if server.endpoint.startswith("$") or is_own_service(server, configuration, is_local=True):
            continue
        role, names = role_and_parameters(server, service)
        for name in names:
            setting = f"{name} of {label(service)}" if name in service.options else name
            for endpoint in endpoints_of(server, settings["queue_directory"]):
                yield {"role": role, "setting": setting, "endpoint": endpoint}


def main() -> None:
    services = [Service(**fields) for fields in json.loads(sys.argv[1])]
    configuration = Configuration(services[0].settings, services, set())
    uses = [use for service in services for use in uses_of(service, configuration)]
    print(json.dumps([use for index, use in enumerate(uses) if use not in uses[:index]]))
