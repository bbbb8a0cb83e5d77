"""The task "noreset". It runs on every node, and keeps the kernel from refusing clients while Postfix does not listen.

A node gets the address before its Postfix starts. The rule has no effect on a port on which a process listens.
"""

import contextlib
from pathlib import Path
from xml.etree import ElementTree

import cluster
import ocf
import pause
import rules
from companions import addresses_of
from stack import ports


def table_name(service: str) -> str:
    return f"pulumi-pacemaker-{service}-noreset"


def installed_file(resource: str) -> Path:
    return ocf.state_folder() / f"{resource}.table"


def start(resource: str) -> None:
    monitor(resource)


def monitor(resource: str) -> None:
    """Follows changes of the addresses, and restores the table after a reload of the firewall."""
    service, file = ocf.option("service"), installed_file(resource)
    cib = ElementTree.fromstring(cluster.run(["cibadmin", "--query"]))
    name = table_name(service)
    content = rules.noreset_table(addresses_of(cib, service).values(), ports())
    if not (file.exists() and file.read_text() == content and rules.exists(name)):
        rules.replace(name, content)
        file.write_text(content)
    pause.end_if_abandoned(service)


def stop(resource: str) -> None:
    service = ocf.option("service")
    with contextlib.suppress(FileNotFoundError):
        installed_file(resource).unlink()
    rules.replace(table_name(service))
    pause.end_if_abandoned(service)
