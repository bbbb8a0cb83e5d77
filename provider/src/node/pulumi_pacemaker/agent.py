"""The entry point of the OCF agents and their daemon. launcher.sh calls it with a resource's id and an action."""

import os
import sys

from pulumi_pacemaker.base.log import log_exception


def act(resource: str, action: str) -> int:
    """A move waits for some operations, so each loads only its own modules."""
    task = os.environ.get("OCF_RESKEY_task", "")
    if action == "daemon":
        from pulumi_pacemaker.daemon.main import run

        return run()
    if task == "grace":
        from pulumi_pacemaker.tasks import grace

        getattr(grace, action)(resource)
    elif task == "noreset":
        from pulumi_pacemaker.tasks import noreset

        getattr(noreset, action)(resource)
    elif task == "drain":
        from pulumi_pacemaker.tasks import drain

        getattr(drain, action)(resource)
    else:
        from pulumi_pacemaker.check import outdated

        getattr(outdated, action)(resource)
    return 0


def main() -> None:
    resource, action = sys.argv[1:]
    try:
        code = act(resource, action)
    except Exception:
        log_exception(f"the {action} operation could not finish")
        code = 1
    # A move waits for this process, so Python's own clean-up is skipped.
    os._exit(code)
