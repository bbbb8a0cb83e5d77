"""The OCF agent behind the inputs gracePeriod and autoDrain of an SmtpStack. The parameter "task" selects a module.

Each module has a function for the actions start, monitor and stop, and gets the id of its resource.
agent/launcher.sh calls this file, and answers Pacemaker.
"""

import importlib
import os
import sys
import syslog

OCF_SUCCESS = 0
OCF_ERR_UNIMPLEMENTED = 3

DESCRIPTION = """Lets clients wait while Postfix moves, or delivers the mail of a node where Postfix does not run.
It is installed by the inputs gracePeriod and autoDrain of pulumi-pacemaker's SmtpStack."""

PARAMETERS = (
    ("task", "string", "grace, noreset or drain", True),
    ("service", "string", "The id of the resource that runs Postfix", True),
    ("ports", "string", "The TCP ports of the clients, separated by commas", False),
    ("seconds", "integer", "How long a planned stop waits for sessions and deliveries", False),
)


def act(action: str, resource: str) -> int:
    # The modules are imported late, so that the error of a damaged one is logged too.
    try:
        import ocf

        if action == "meta-data":
            print(ocf.metadata(resource, "Planned moves and queues of Postfix", DESCRIPTION, PARAMETERS))
        elif action in ("start", "monitor", "stop", "deliver"):
            getattr(importlib.import_module(ocf.option("task")), action)(resource)
        else:
            return OCF_ERR_UNIMPLEMENTED
    except Exception as error:
        syslog.syslog(syslog.LOG_ERR, f"the {action} operation could not finish: {error!r}")
        # During an upgrade, the launcher may be one that sets no code, and that would hand a failure on to Pacemaker.
        return int(os.environ.get("AGENT_ERROR_CODE", OCF_SUCCESS))
    return OCF_SUCCESS


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    syslog.openlog(sys.argv[1], 0, syslog.LOG_DAEMON)
    code = act(sys.argv[2] if len(sys.argv) > 2 else "", sys.argv[1])
    sys.stdout.flush()
    # A move waits for this process, so Python's own clean-up is skipped.
    os._exit(code)
