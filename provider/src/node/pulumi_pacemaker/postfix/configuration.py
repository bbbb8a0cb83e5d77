"""Reads a configuration with postconf, so that the values are those that Postfix itself would use."""

import contextlib
import os
import re
import socket
import subprocess
import tempfile
from typing import Dict, List, NamedTuple, Optional, Sequence, Set

from pulumi_pacemaker.base.limits import scaled

PARAMETERS = [
    "compatibility_level",
    "daemon_directory",
    "data_directory",
    "default_process_limit",
    "inet_interfaces",
    "inet_protocols",
    "mail_owner",
    "maillog_file",
    "master_service_disable",
    "message_size_limit",
    "myhostname",
    "postscreen_upstream_proxy_protocol",
    "queue_directory",
    "queue_minfree",
    "setgid_group",
    "smtpd_sasl_path",
    "smtpd_sasl_type",
    "smtpd_tls_req_ccert",
    "smtpd_tls_wrappermode",
    "smtpd_upstream_proxy_protocol",
]


# postconf does not open the file of a table whose type ends like this.
UNOPENED = "-unopened"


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
    # The names of its "-o" options.
    options: Sequence[str] = ()


class Configuration(NamedTuple):
    settings: Dict[str, str]
    # Without those that master_service_disable turns off.
    services: List[Service]
    # The names of the parameters that Postfix itself defines.
    built_in: Set[str]


def postconf(folder: str, *arguments: str) -> List[str]:
    argv = ["/usr/sbin/postconf", "-c", folder, *arguments]
    output = subprocess.check_output(argv, stderr=subprocess.PIPE, timeout=scaled(20))
    return [line for line in output.decode("utf-8", "surrogateescape").split("\n") if line]


def read_configuration(folder: str, copy: Optional[str] = None, also: Sequence[str] = ()) -> Configuration:
    """Reads the folder, or a copy as it will be read once it is in the place of the folder.

    `also` names further parameters whose defaults are needed.
    """
    source = copy or folder

    def read(*arguments: str) -> List[str]:
        # To compute the default of mynetworks, postconf needs every address of inet_interfaces on this node.
        lines = postconf(source, "-omynetworks=", *arguments)
        # postconf expands $config_directory to the folder that it reads.
        return [line.replace(source, folder).replace(UNOPENED, "") for line in lines]

    settings = dict.fromkeys([*PARAMETERS, *also], "")
    settings.update(assignments(read("-nx") + read("-x", *PARAMETERS, *also)))
    referenced = set(re.findall(r"\$[{(]?(\w+)", "\n".join(read("-n"))))
    options = assignments(read("-Px"))
    services = []
    for line in read("-M"):
        name, kind, *columns, program, arguments = (line.split(None, 8) + [""])[:9]
        prefix = f"{name}/{kind}/"
        own = {key[len(prefix) :]: value for key, value in options.items() if key.startswith(prefix)}
        # An option also changes the parameters of main.cf that refer to it.
        overrides = [f"-o{key}={value.replace('$', '$$')}" for key, value in own.items() if key in referenced]
        derived = assignments(read(*overrides, "-nx")) if overrides else {}
        if not is_disabled(name, kind, settings["master_service_disable"]):
            values = {**settings, **derived, **own}
            services.append(Service(name, kind, columns, program, arguments, values, tuple(own)))
    return Configuration(settings, services, set(postconf(source, "-dH")))


def read_despite_tables(folder: str, also: Sequence[str], master: Optional[bytes] = None) -> Configuration:
    """postconf fails if it cannot parse the settings of a database. It then gets a copy that hides these from it.

    `master` stands in for the content of master.cf.
    """
    with contextlib.suppress(subprocess.CalledProcessError):
        if master is None:
            return read_configuration(folder, also=also)
    with tempfile.TemporaryDirectory() as copy:
        for name in ("main.cf", "master.cf"):
            with open(os.path.join(folder, name), "rb") as source, open(os.path.join(copy, name), "wb") as target:
                database = rb"\b(ldap|memcache|mongodb|mysql|pgsql|sqlite)(?=:)"
                content = master if master and name == "master.cf" else source.read()
                target.write(re.sub(database, rb"\1" + UNOPENED.encode(), content))
            # Postfix waits until a file that was just written is a second old.
            os.utime(os.path.join(copy, name), (0, 0))
        return read_configuration(folder, copy, also)


def assignments(lines: List[str]) -> Dict[str, str]:
    return {name.strip(): value.strip() for name, _, value in (line.partition("=") for line in lines)}


def items(value: str) -> List[str]:
    return re.findall(r"[^\s,]+", value)


def seconds_of(value: str, default: int) -> int:
    """Reads the value of a time parameter whose default unit is the second."""
    found = re.fullmatch(r"(\d+)([smhdw]?)", value)
    units = {"m": 60, "h": 3600, "d": 86400, "w": 604800}
    return int(found.group(1)) * units.get(found.group(2), 1) if found else default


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


def with_helpers(service: Service, services: List[Service]) -> List[Service]:
    """The service, and after it those to which it hands its clients: behind postscreen, an smtpd of the type "pass"."""
    name = service.settings.get("smtpd_service_name", "smtpd") if service.program == "postscreen" else None
    return [service] + [one for one in services if (one.name, one.type) == (name, "pass")]


def is_chrooted(service: Service) -> bool:
    return service.columns[2] == "y" or (service.columns[2] == "-" and service.settings["compatibility_level"] == "0")


def socket_path(service: Service) -> str:
    """The socket of a service of the type "unix", relative to the queue directory."""
    return ("public/" if service.columns[0] == "n" else "private/") + service.name


def port_number(port: str) -> Optional[int]:
    try:
        return int(port) if port.isdigit() else socket.getservbyname(port, "tcp")
    except OSError:
        return None


def ports_of(configuration: Configuration) -> List[int]:
    names = [one.name for one in configuration.services if one.type == "inet"]
    return sorted({port for port in (port_number(name.rpartition(":")[2]) for name in names) if port})


def has_ipv4(settings: Dict[str, str]) -> bool:
    return items(settings["inet_protocols"]) != ["ipv6"]
