"""Reads a configuration with postconf, so that the values are those that Postfix itself would use."""

import re
import socket
import subprocess
from typing import Dict, List, NamedTuple, Optional

PARAMETERS = [
    "daemon_directory",
    "data_directory",
    "inet_interfaces",
    "inet_protocols",
    "mail_owner",
    "maillog_file",
    "master_service_disable",
    "myhostname",
    "postscreen_upstream_proxy_protocol",
    "queue_directory",
    "setgid_group",
    "smtpd_tls_req_ccert",
    "smtpd_tls_wrappermode",
    "smtpd_upstream_proxy_protocol",
]


class Service(NamedTuple):
    """An entry of master.cf."""

    name: str
    type: str
    # The columns private, unpriv, chroot, wakeup and maxproc.
    columns: List[str]
    program: str
    arguments: str
    # The values of PARAMETERS, of those that main.cf sets, and of the service's own "-o" options.
    settings: Dict[str, str]


class Configuration(NamedTuple):
    settings: Dict[str, str]
    # Without those that master_service_disable turns off.
    services: List[Service]


def postconf(folder: str, *arguments: str) -> List[str]:
    output = subprocess.run(
        ["/usr/sbin/postconf", "-c", folder, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=True
    ).stdout
    return [line for line in output.decode("utf-8", "surrogateescape").split("\n") if line]


def read_configuration(folder: str) -> Configuration:
    def read(*arguments: str) -> List[str]:
        # To compute the default of mynetworks, postconf needs every address of inet_interfaces on this node.
        return postconf(folder, "-omynetworks=", *arguments)

    settings = dict.fromkeys(PARAMETERS, "")
    settings.update(assignments(read("-nx") + read("-x", *PARAMETERS)))
    options = assignments(read("-Px"))
    services = []
    for line in read("-M"):
        name, kind, *columns, program, arguments = (line.split(None, 8) + [""])[:9]
        prefix = f"{name}/{kind}/"
        own = {key[len(prefix) :]: value for key, value in options.items() if key.startswith(prefix)}
        if not is_disabled(name, kind, settings["master_service_disable"]):
            services.append(Service(name, kind, columns, program, arguments, {**settings, **own}))
    return Configuration(settings, services)


def assignments(lines: List[str]) -> Dict[str, str]:
    return {name.strip(): value.strip() for name, _, value in (line.partition("=") for line in lines)}


def items(value: str) -> List[str]:
    return re.findall(r"[^\s,]+", value)


def is_disabled(name: str, kind: str, patterns: str) -> bool:
    for pattern in items(patterns):
        if pattern.lstrip("!") in (kind, f"{name}/{kind}", f"{name}.{kind}", f"*/{kind}", f"{name}/*", "*/*"):
            return not pattern.startswith("!")
    return False


def label(service: Service) -> str:
    return f"{service.name}/{service.type}"


def speaks_smtp(service: Service) -> bool:
    """Whether clients connect to it. An smtpd of the type "pass" is reached through its postscreen."""
    return service.program in ("smtpd", "postscreen") and service.type in ("inet", "unix")


def socket_path(service: Service) -> str:
    """The socket of a service of the type "unix", relative to the queue directory."""
    return ("public/" if service.columns[0] == "n" else "private/") + service.name


def port_number(port: str) -> Optional[int]:
    try:
        return int(port) if port.isdigit() else socket.getservbyname(port, "tcp")
    except OSError:
        return None


def has_ipv4(settings: Dict[str, str]) -> bool:
    return items(settings["inet_protocols"]) != ["ipv6"]
