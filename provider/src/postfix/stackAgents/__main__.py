"""The OCF agent behind the inputs gracePeriod and autoDrain of an SmtpStack. The parameter "task" selects a module.

Each module has a function for the actions start, monitor and stop, and gets the id of its resource.
"""

import contextlib
import importlib
import os
import sys
import syslog

import ocf

OCF_SUCCESS = 0
OCF_ERR_UNIMPLEMENTED = 3
OCF_NOT_RUNNING = 7

DESCRIPTION = """Lets clients wait while Postfix moves, or delivers the mail of a node where Postfix does not run.
It is installed by the inputs gracePeriod and autoDrain of pulumi-pacemaker's SmtpStack."""

PARAMETERS = (
    ("task", "string", "grace, noreset or drain", True),
    ("service", "string", "The id of the resource that runs Postfix", True),
    ("ports", "string", "The TCP ports of the clients, separated by commas", False),
    ("seconds", "integer", "How long a planned stop waits for sessions and deliveries", False),
)


def act(action: str, resource: str) -> int:
    if action == "meta-data":
        print(ocf.metadata(resource, "Planned moves and queues of Postfix", DESCRIPTION, PARAMETERS))
        return OCF_SUCCESS
    if action == "validate-all":
        return OCF_SUCCESS
    if action not in ("start", "monitor", "stop", "deliver"):
        return OCF_ERR_UNIMPLEMENTED
    started_file = ocf.state_folder() / f"{resource}.started"
    if action == "monitor" and not started_file.exists():
        return OCF_NOT_RUNNING
    try:
        if action == "start":
            started_file.parent.mkdir(exist_ok=True)
            started_file.touch()
        if action == "stop":
            with contextlib.suppress(FileNotFoundError):
                started_file.unlink()
        if action != "monitor" or os.environ.get("OCF_RESKEY_CRM_meta_interval", "0") != "0":
            getattr(importlib.import_module(ocf.option("task")), action)(resource)
    except Exception as error:
        # A failed operation could move Postfix or get the node fenced, so an error is only logged.
        syslog.syslog(syslog.LOG_ERR, f"the {action} operation could not finish: {error!r}")
    return OCF_SUCCESS


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    syslog.openlog(sys.argv[1], 0, syslog.LOG_DAEMON)
    code = act(sys.argv[2] if len(sys.argv) > 2 else "", sys.argv[1])
    sys.stdout.flush()
    # A move waits for this process, so Python's own clean-up is skipped.
    os._exit(code)
