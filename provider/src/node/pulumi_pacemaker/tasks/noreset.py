"""The task "noreset". It runs on every node, and keeps the kernel from refusing clients while Postfix does not listen.

A node gets the address before its Postfix starts. The rule has no effect on a port on which a process listens.
"""

from pathlib import Path

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.pacemaker import ocf
from pulumi_pacemaker.tasks import pause, rules
from pulumi_pacemaker.tasks.stack import declared_addresses, ports


def table_name(service: str) -> str:
    return f"pulumi-pacemaker-{service}-noreset"


def installed_file(resource: str) -> Path:
    return ocf.state_folder() / f"{resource}.table"


def start(resource: str) -> None:
    monitor(resource, Cache())


def monitor(resource: str, cache: Cache) -> None:
    """Follows changes of the addresses, and restores the table after a reload of the firewall."""
    service, file = ocf.option("service"), installed_file(resource)
    name, tables = table_name(service), rules.tables()
    content = rules.noreset_table(declared_addresses(cache), ports())
    if not (file.exists() and file.read_text() == content and name in tables):
        rules.replace(name, content)
        file.write_text(content)
    pause.end_if_abandoned(service, tables)


def stop(resource: str) -> None:
    service = ocf.option("service")
    rules.replace(table_name(service))
    pause.end_if_abandoned(service, rules.tables())
