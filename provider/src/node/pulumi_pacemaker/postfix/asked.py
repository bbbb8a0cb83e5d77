"""Prints every server of the given services as AskedServer (cli/adopt/postfix/server.ts). It reads nothing on the node.

Arguments, as JSON: the services, and the names of Postfix's own parameters.
"""

import json
import re
import sys
from typing import Dict, Iterator

from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.postfix.servers import Server, delivery_servers, is_own_service, servers_of, sockets_of
from pulumi_pacemaker.postfix.uses import endpoints_of, role_and_parameters


def is_on_loopback(server: Server) -> bool:
    hosts = [address[0] for address in sockets_of(server) if not isinstance(address, str)]
    return all(re.fullmatch(r"localhost|127\.[\d.]+|::1", host) for host in hosts)


def asked_by(service: Service, configuration: Configuration) -> Iterator[Dict[str, object]]:
    settings = service.settings
    for server in [*servers_of(service, configuration), *delivery_servers(service, configuration)]:
        is_local = is_on_loopback(server)
        sockets = list(endpoints_of(server, settings["queue_directory"]))
        # The hosts of a database are in its own file.
        is_in_file = server.kind == "database" and not sockets_of(server)
        if is_in_file or is_own_service(server, configuration, is_local):
            continue
        # A destination may have got a port that its parameter does not have.
        written = re.sub(r":\w+$", "", server.endpoint) if server.kind == "delivery" else server.endpoint
        for user in role_and_parameters(server, service)[1] or [name for name in settings if written in settings[name]]:
            yield {"endpoint": server.endpoint, "user": user, "sockets": sockets if is_local else []}


def main() -> None:
    services = [Service(**fields) for fields in json.loads(sys.argv[1])]
    configuration = Configuration(services[0].settings, services, set(json.loads(sys.argv[2])))
    asked = [server for service in services for server in asked_by(service, configuration)]
    print(json.dumps(list({json.dumps(server): server for server in asked}.values())))
