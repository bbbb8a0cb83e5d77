"""The entry point of the OCF agents, which launcher.sh calls with the id of a resource and an action.

To start Python costs more than a monitor does. A monitor that succeeds therefore leaves a resident process, which runs
the next monitors when the launcher signals it. That process ends on any trouble, and the launcher then starts anew.
"""

import contextlib
import os
import signal
import sys
import syslog
import time
from pathlib import Path
from typing import Any, Callable

from pulumi_pacemaker.base.cache import Cache, stamp_of
from pulumi_pacemaker.base.log import log_exception
from pulumi_pacemaker.pacemaker import background, ocf

# The resident process ends if a monitor is this late, as in maintenance mode.
IDLE_SECONDS = 60
LIFETIME_SECONDS = 3600


def module_of(task: str) -> Any:
    """A move waits for some operations, so each loads only its own modules."""
    if task == "grace":
        from pulumi_pacemaker.tasks import grace

        return grace
    if task == "noreset":
        from pulumi_pacemaker.tasks import noreset

        return noreset
    if task == "drain":
        from pulumi_pacemaker.tasks import drain

        return drain
    from pulumi_pacemaker.check import monitor

    return monitor


def succeeds(action: str, work: Callable[[], object]) -> bool:
    try:
        work()
        return True
    except Exception:
        log_exception(f"the {action} operation could not finish")
        return False


def monitor_and_stay(resource: str, module: Any) -> None:
    cache, code = Cache(), stamp_of(sys.argv[0], sys.executable)
    idle_seconds, end = ocf.seconds("interval") + IDLE_SECONDS, time.monotonic() + LIFETIME_SECONDS

    def promise(seconds: float) -> None:
        """After this time, the launcher takes the process for hung."""
        deadline = int(float(Path("/proc/uptime").read_text().split()[0]) + seconds)
        background.register(ocf.state_folder() / f"{resource}.resident", f"{deadline} {os.environ['AGENT_OPERATION']}")

    def serve() -> None:
        while time.monotonic() < end and signal.sigtimedwait([signal.SIGURG], idle_seconds):
            promise(int(os.environ["AGENT_SECONDS"]))
            if stamp_of(sys.argv[0], sys.executable) != code:
                return
            module.monitor(resource, cache)
            with contextlib.suppress(ChildProcessError):
                while os.waitpid(-1, os.WNOHANG)[0]:
                    pass
            # A signal that has come meanwhile is dropped, so that long monitors have a pause between them.
            signal.sigtimedwait([signal.SIGURG], 0)
            promise(idle_seconds)

    module.monitor(resource, cache)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGURG])
    with contextlib.suppress(OSError):
        background.spawn(lambda: promise(idle_seconds), lambda: succeeds("monitor", serve))


def main() -> None:
    resource, action = sys.argv[1:]
    syslog.openlog(resource, 0, syslog.LOG_DAEMON)

    def act() -> None:
        if action in ("prepare", "release"):
            from pulumi_pacemaker.check import outdated

            getattr(outdated, action)(resource)
            return
        module = module_of(os.environ.get("OCF_RESKEY_task", ""))
        if action == "monitor":
            monitor_and_stay(resource, module)
        else:
            getattr(module, action)(resource)

    # A move waits for this process, so Python's own clean-up is skipped.
    os._exit(0 if succeeds(action, act) else 1)
