"""Holds a running Postfix while engine/files/node.py replaces several files. See docs/decisions/0031-a-hold-in-a-reload.md.

The first line of the input has the `Replacements`. This program prints a line when the files may be replaced, and lets
Postfix go on after the next line, or at the end of the input. If Postfix cannot be held, it prints the cause instead.
"""

import contextlib
import json
import os
import signal
import subprocess
import sys
import syslog
import time
from typing import Iterator, List

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.log import log, log_exception
from pulumi_pacemaker.base.owners import Process
from pulumi_pacemaker.postfix.master import master_of
from pulumi_pacemaker.postfix.reload import end_removed_services
from pulumi_pacemaker.rollout import sessions
from pulumi_pacemaker.rollout.changes import Replacements, needs_new_main, ports_to_reset, read_both
from pulumi_pacemaker.rollout.daemons import (
    await_rest,
    children_of,
    has_pending,
    have_started,
    is_starting,
    survives_reload,
)
from pulumi_pacemaker.rollout.leases import Lease, wait_until, waits_for_lease

# On a busy node, a daemon is often starting, so the hold is tried again for this long.
ATTEMPT_SECONDS = 15
# The master first waits for up to 2 s if main.cf has just been edited.
MASTER_SECONDS = 3
# These limits are not scaled, because the health check allows a greeting as little as 1 s.
START_SECONDS = 0.4
REST_SECONDS = 0.5


class NotAtRestError(Exception):
    """Postfix could read a mixture of old and new files. The argument is the cause."""


def begin_reload(master: Process, lease: Lease, path: str) -> str:
    """Returns why the master and its daemons have not come to rest at the lease, or an empty text if they have."""
    if not lease.is_held:
        return f"another process keeps {path} open"
    os.kill(master.pid, signal.SIGHUP)
    if not wait_until(lambda: waits_for_lease(master.pid), MASTER_SECONDS):
        return f"its master (pid {master.pid}) did not begin a reload within {MASTER_SECONDS} s"
    # A daemon that is still starting would open new tables. It may be waiting for another daemon to start.
    wait_until(lambda: have_started(master), START_SECONDS)
    starting = ", ".join(f"{one.name} (pid {one.pid})" for one in children_of(master) if is_starting(one))
    return starting and f"{starting} had not finished starting"


def hold_master(folder: str, master: Process) -> Lease:
    """Stops the master in a reload, before it reads master.cf. It starts no daemon until the lease is released."""
    path = f"{folder}/master.cf"
    deadline = time.monotonic() + ATTEMPT_SECONDS
    while True:
        wait_until(lambda: have_started(master), 1)
        lease = Lease(path)
        if not lease.is_supported:
            log(syslog.LOG_WARNING, f"Postfix is not held, because {folder} has no file leases")
            return lease
        cause = begin_reload(master, lease, path)
        if not cause:
            return lease
        lease.release()
        if time.monotonic() >= deadline:
            raise NotAtRestError(cause)
        time.sleep(START_SECONDS)


@contextlib.contextmanager
def master_released(folder: str, master: Process, old: List[Process], leases: List[Lease]) -> Iterator[None]:
    """Completes the reload. New daemons wait for main.cf until the idle old ones, which could serve them, are gone."""
    main = Lease(f"{folder}/main.cf")
    # After this harmless signal, the master repeats its open, which now finds the new master.cf.
    os.kill(master.pid, signal.SIGCHLD)
    wait_until(lambda: not has_pending(master, signal.SIGCHLD), MASTER_SECONDS)
    for lease in leases:
        lease.release()
    await_rest([master, *old], REST_SECONDS)
    yield
    main.release()


def let_replace() -> None:
    with contextlib.suppress(BrokenPipeError):
        os.write(1, b"held\n")
    sys.stdin.readline()


def refuse(cause: str) -> None:
    with contextlib.suppress(BrokenPipeError):
        os.write(1, f"refused: {cause}\n".encode("utf-8", "replace"))


def succeeds(*argv: str) -> bool:
    return subprocess.call(argv, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=scaled(30)) == 0


def stop_drain(unit: str) -> None:
    """A drain has its own copy of main.cf, and reads the node's tables. Its mail stays queued for the next one."""
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        if succeeds("systemctl", "is-active", "--quiet", unit):
            succeeds("systemctl", "stop", unit)


def hold(folder: str, replacements: Replacements) -> bool:
    """Returns False if the master has exited over the new files."""
    old, new = read_both(folder, replacements)
    master = master_of(old.settings["queue_directory"])
    if not master or needs_new_main(old, new):
        let_replace()
        return True
    main = replacements.get(f"{folder}/main.cf")
    if main:
        # Each new daemon would wait until main.cf is more than a second old.
        written = min(os.stat(main).st_mtime, time.time() - 2)
        os.utime(main, (written, written), follow_symlinks=False)
    ports = ports_to_reset(old, new, replacements)
    with contextlib.ExitStack() as stack:
        if ports:
            stack.enter_context(sessions.paused(master, ports))
        # The end of any daemon makes the master repeat its open, so the new master.cf needs a lease too.
        services = replacements.get(f"{folder}/master.cf")
        leases = [Lease(services)] if services else []
        leases.append(hold_master(folder, master))
        let_replace()
        daemons = children_of(master)
        with master_released(folder, master, daemons, leases):
            if ports:
                filters = {one.settings.get("smtpd_proxy_filter", "") for one in old.services} - {""}
                sessions.OldSessions(daemons, ports).end(filters)
    if {one[:2] for one in old.services} - {one[:2] for one in new.services}:
        end_removed_services(folder)
    return survives_reload(master, daemons, MASTER_SECONDS)


def main() -> None:
    folder, drain, exit_message = sys.argv[1:]
    replacements = json.loads(sys.stdin.readline())
    stop_drain(drain)
    try:
        # This also fails for a main.cf on which the master would exit in a reload.
        if not succeeds("/usr/sbin/postfix", "-c", folder, "status"):
            let_replace()
        elif not hold(folder, replacements):
            print(json.dumps({"argv": ["postfix", "reload"], "code": 1, "words": exit_message}))
        # Another drain may have copied the old main.cf meanwhile.
        stop_drain(drain)
    except NotAtRestError as error:
        refuse(f"Postfix did not come to rest: {error}")
    except Exception:
        log_exception(f"Postfix could not be held while {folder} was replaced")
