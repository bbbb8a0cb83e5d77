"""The servers that Postfix asks during a session: milters, Dovecot, policy servers, proxy filters and databases.

The sandbox cuts Postfix off from them. Its log says which ones it tried, and these are then tried from the node itself.
"""

import os
import re
import socket
import subprocess
from typing import Dict, List, NamedTuple

from configuration import Configuration, Service, port_number, socket_path

CONNECT_SECONDS = 3
DATABASE = r"\b(?:ldap[is]?|memcache|mongodb|mysql|nis|nisplus|pgsql|socketmap|sqlite|tcp):[^\s,()]*[^\s,():]"

# The kind, the log line that names the endpoint, and the options with which smtpd goes on without it.
PATTERNS = [
    ("milter", r"connect to Milter service (\S+): ", {"smtpd_milters": "", "smtpd_milter_maps": ""}),
    ("sasl", r"SASL: Connect to (?:Dovecot auth socket )?'?([^\s']+)'? failed", {"smtpd_sasl_auth_enable": "no"}),
    ("policy", r"problem talking to server (\S+): ", {"smtpd_policy_service_default_action": "DUNNO"}),
    ("filter", r"connect to proxy filter (\S+): ", {"smtpd_proxy_filter": ""}),
    ("database", f"({DATABASE})(?=.*(?:lookup problem|lookup error|lookup failed))", {}),
]


class Dependency(NamedTuple):
    kind: str
    endpoint: str
    is_chrooted: bool
    bypass: Dict[str, str]


def dependencies_in(log: List[str], service: Service) -> List[Dependency]:
    found = []
    for line in log:
        for kind, pattern, bypass in PATTERNS:
            match = re.search(": warning: .*?" + pattern, line)
            if match:
                found.append(Dependency(kind, match.group(1), service.columns[2] == "y", bypass))
    return found


def answers(dependency: Dependency, configuration: Configuration, real_queue: str, scratch: str) -> bool:
    """Whether the server can be reached from the node. `real_queue` leads to the queue directory of the node."""
    if dependency.kind == "database":
        return database_answers(dependency.endpoint, scratch)
    endpoint = re.sub(r"^(inet|unix|local):", "", dependency.endpoint)
    # The master starts such a server on demand, by spawn(8).
    if any(endpoint in (service.name, socket_path(service)) for service in configuration.services):
        return True
    host, _, port = endpoint.rpartition(":")
    try:
        if host and "/" not in endpoint:
            socket.create_connection((host.strip("[]"), port_number(port) or 0), CONNECT_SECONDS).close()
            return True
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(CONNECT_SECONDS)
            connection.connect(os.path.join(real_queue, endpoint.lstrip("/") if dependency.is_chrooted else endpoint))
        return True
    except OSError:
        return False


def database_answers(table: str, scratch: str) -> bool:
    try:
        lookup = subprocess.run(
            ["/usr/sbin/postmap", "-c", scratch, "-q", "postmaster@example.invalid", table],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            timeout=CONNECT_SECONDS,
        )
    except subprocess.TimeoutExpired:
        return False
    # The exit code is 1 both for a key that is not found and for an error.
    return b"fatal: " not in lookup.stderr
