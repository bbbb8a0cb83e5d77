"""Reads from the configuration which SMTP services a node has at an address, and which parts they need."""

import contextlib
import subprocess
from pathlib import Path
from typing import List, NamedTuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.intake.keys import demands_tls, key_files
from pulumi_pacemaker.intake.parts import Part, certificate_part, queue_part, resolver_part, server_part, table_part
from pulumi_pacemaker.intake.ports import is_open
from pulumi_pacemaker.intake.standalone import CLIENT_DOMAIN
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.postfix.aliases import built_at_start
from pulumi_pacemaker.postfix.configuration import (
    PARAMETERS,
    Configuration,
    Service,
    is_chrooted,
    items,
    read_despite_tables,
)
from pulumi_pacemaker.postfix.instance import setting, stamp_of_configuration
from pulumi_pacemaker.postfix.loaded import earlier_master, seconds_since_edit
from pulumi_pacemaker.postfix.needs import (
    ADDRESS_CLASSES,
    file_tables,
    needed_servers,
    needs_resolver,
    port_of,
    receivers,
    services_at,
)
from pulumi_pacemaker.postfix.reach import Origin

IMPLICIT_TLS_PORT = 465
# A rollout reloads Postfix within this time after it has replaced the files.
RELOAD_SECONDS = 10

DEFAULTS = [
    *ADDRESS_CLASSES,
    *ADDRESS_CLASSES.values(),
    "alias_database",
    "anvil_rate_time_unit",
    "mydomain",
    "postscreen_greet_wait",
    "syslog_name",
]


class Plan(NamedTuple):
    folder: str
    configuration: Configuration
    # The SMTP services at the address. The one that was asked for comes first.
    services: List[Service]
    parts: List[Part]
    # How the files differ from what the running Postfix has loaded.
    unloaded: List[str] = []

    def receiver_of(self, service: Service) -> Service:
        """The smtpd service that gets the clients: the service itself, or the one behind its postscreen."""
        return receivers([service], self.configuration)[0]


def is_below(path: str, folders: List[str]) -> bool:
    return any((path + "/").startswith(folder.rstrip("/") + "/") for folder in folders)


def make_plan(request: Request, folder: str, cache: Cache) -> Plan:
    stamp, unloaded = stamp_of_configuration(folder), []
    is_running, master = request.role == "running", None
    if is_running and request.master_copy:
        with contextlib.suppress(subprocess.CalledProcessError):
            master = earlier_master(folder, setting(folder, "queue_directory", cache), Path(request.master_copy))
    if master and seconds_since_edit(folder) > RELOAD_SECONDS:
        unloaded.append("master.cf has changed since Postfix has loaded it")
    configuration = cache.get("configuration", (stamp, master), lambda: read_despite_tables(folder, DEFAULTS, master))
    services = services_at(configuration, request.address)
    services.sort(key=lambda one: (port_of(one) != request.port, port_of(one)))
    closed = [one for one in services[1:] if is_running and not is_open(request.address, port_of(one))]
    unloaded += [f"master.cf has a service on port {port_of(one)} that Postfix has not loaded" for one in closed]
    plan = Plan(folder, configuration, [one for one in services if one not in closed], [], unloaded)
    return plan if request.role == "remote" or not services else plan._replace(parts=parts_of(request, plan))


def parts_of(request: Request, plan: Plan) -> List[Part]:
    configuration, services, settings = plan.configuration, plan.services, plan.configuration.settings
    is_stopped, queue = request.role == "stopped", settings["queue_directory"]
    origin = Origin(settings["mail_owner"], queue, plan.folder, [request.address.partition("%")[0]])
    files = [([queue], queue_part(settings))]
    of_classes = items(" ".join(settings[name] for pair in ADDRESS_CLASSES.items() for name in pair))
    unbuilt = built_at_start(plan.folder, settings["alias_database"]) if is_stopped else []
    for table in file_tables(services, configuration):
        if any(table == f"{one.kind}:{one.path}" for one in unbuilt):
            continue
        lists_recipients = table in of_classes or f"proxy:{table}" in of_classes
        files.append(([table.partition(":")[2]], table_part(table, origin, lists_recipients)))
    for own in filter(demands_tls, [one.settings for one in receivers(services, configuration)]):
        files += [(paths, certificate_part(paths, bool(own.get("smtpd_tls_chain_files")))) for paths in key_files(own)]
    parts = [part for paths, part in files if not (is_stopped and any(is_below(one, request.mounts) for one in paths))]
    parts += [server_part(server, origin) for server in needed_servers(services, configuration)]
    if needs_resolver(services, configuration):
        # The chroot gets its copy of resolv.conf when Postfix starts.
        is_jailed = not is_stopped and is_chrooted(plan.receiver_of(services[0]))
        names = [CLIENT_DOMAIN, f"no-such-host.{settings['mydomain']}"]
        parts.append(resolver_part(names, queue if is_jailed else None))
    return parts


def plan_of_port(port: int) -> Plan:
    """The plan for a service whose configuration is unknown."""
    settings = dict.fromkeys([*PARAMETERS, *DEFAULTS], "")
    settings["smtpd_tls_wrappermode"] = "yes" if port == IMPLICIT_TLS_PORT else "no"
    service = Service(str(port), "inet", ["n", "-", "n", "-", "0"], "smtpd", "", settings)
    return Plan("", Configuration(settings, [service], set()), [service], [])
