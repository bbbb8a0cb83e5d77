"""Ends the processes of the services that a reload removes, for a master that may not signal them.

The master sends them SIGTERM, and serves nobody until all have ended. model/removedServices.ts has the commands.
"""

import contextlib
import os
import signal
import sys
import time
from typing import Dict, List, Optional, Set, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.files import read_text
from pulumi_pacemaker.base.owners import Process, children_of
from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    label,
    port_number,
    read_configuration,
    read_despite_tables,
)
from pulumi_pacemaker.postfix.instance import setting
from pulumi_pacemaker.postfix.master import master_of, may_signal_children

# The master can start further processes until it handles the reload.
ROUNDS = 10
ROUND_SECONDS = 0.1

Identity = Tuple[str, str]


def identity_of(name: str, kind: str) -> Identity:
    """For the master, a port is the same by its name and by its number."""
    host, _, port = name.rpartition(":")
    return (f"{host.strip('[]')}:{port_number(port) or port}" if kind == "inet" else name, kind)


def service_of(argv: List[str]) -> Optional[Identity]:
    """The master passes the type, and before it the name unless that is the program's."""
    if "-t" not in argv[:-1]:
        return None
    position = argv.index("-t")
    name = argv[argv.index("-n") + 1] if "-n" in argv[:position] else os.path.basename(argv[0])
    return identity_of(name, argv[position + 1])


def end_processes(master: Process, kept: Set[Identity]) -> None:
    for child in children_of(master):
        service = service_of(read_text(f"/proc/{child.pid}/cmdline").split("\0"))
        if service and service not in kept:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child.pid, signal.SIGTERM)


def restricted_master(folder: str) -> Optional[Process]:
    """The running master, unless it may signal its children."""
    master = master_of(setting(folder, "queue_directory", Cache()))
    return master if master and not may_signal_children(master) else None


def labels_of(configuration: Configuration) -> Dict[Identity, str]:
    return {identity_of(one.name, one.type): label(one) for one in configuration.services}


def end_removed_services(folder: str) -> None:
    master = restricted_master(folder)
    if master:
        kept = set(labels_of(read_despite_tables(folder, [])))
        for _ in range(ROUNDS):
            end_processes(master, kept)
            time.sleep(ROUND_SECONDS)


def print_removed_services(folder: str, copy: str) -> None:
    """Prints the services whose processes would have to be ended if the copy replaced the folder."""
    if restricted_master(folder):
        present, kept = labels_of(read_despite_tables(folder, [])), labels_of(read_configuration(folder, copy))
        print(*(name for identity, name in present.items() if identity not in kept))


def main() -> None:
    folder, *copies = sys.argv[1:]
    if copies:
        print_removed_services(folder, copies[0])
    else:
        end_removed_services(folder)
