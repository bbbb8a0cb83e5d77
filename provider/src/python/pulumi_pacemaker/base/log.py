"""Writes errors to the system log."""

import sys
import syslog


def log_exception(message: str, priority: int = syslog.LOG_ERR) -> None:
    """Logs the exception that is being handled. An entry has one line, so the traceback takes several."""
    # A move waits for the start of an agent, so this module is loaded only after an error.
    import traceback

    syslog.syslog(priority, f"{message}: {sys.exc_info()[1]!r}")
    for line in traceback.format_exc().splitlines():
        syslog.syslog(priority, line.encode("utf-8", "replace").decode().replace("\0", "?"))
