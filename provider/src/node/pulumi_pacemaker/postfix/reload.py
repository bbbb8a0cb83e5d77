"""Ends the processes of the services that a reload removes, for a master that may not signal them.

The master sends them SIGTERM, and serves nobody until all have ended. mail/configuration/model/removedServices.ts has the commands.
"""

import contextlib
import os
import signal
import sys
import time
from typing import List, Optional, Set, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.owners import Process, all_processes, read_text
from pulumi_pacemaker.postfix.configuration import label, port_number, read_configuration, read_despite_tables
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
    for child in (one for one in all_processes() if one.parent == master.pid):
        service = service_of(read_text(f"/proc/{child.pid}/cmdline").split("\0"))
        if service and service not in kept:
            with contextlib.suppress(ProcessLookupError):
                os.kill(child.pid, signal.SIGTERM)


def end_removed_services(folder: str, *copies: str) -> None:
    """With a second folder, this only prints the services that its files would remove."""
    master = master_of(setting(folder, "queue_directory", Cache()))
    if not master or may_signal_children(master):
        return
    present = {identity_of(one.name, one.type): label(one) for one in read_despite_tables(folder, []).services}
    if copies:
        kept = {identity_of(one.name, one.type) for one in read_configuration(folder, copies[0]).services}
        print(*(name for identity, name in present.items() if identity not in kept))
        return
    for _ in range(ROUNDS):
        end_processes(master, set(present))
        time.sleep(ROUND_SECONDS)


def main() -> None:
    end_removed_services(*sys.argv[1:])
