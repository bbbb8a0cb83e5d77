"""The OCF agent of an SmtpStack's health check. It runs as a clone on every node.

Its monitor never fails because of Postfix. It publishes the result as a transient node attribute:

    passed   Postfix has answered on this node. With acceptsMail, the node takes mail.
    failing  An attempt has failed, and the next attempts are under way.
    failed   All attempts have failed. This node is no candidate for a move.
    banned   The same, and a location rule keeps the address off this node.
"""

import os
import sys
import syslog
from pathlib import Path

import cluster
from memory import Memory, remove

OCF_SUCCESS = 0
OCF_ERR_UNIMPLEMENTED = 3
OCF_NOT_RUNNING = 7

DESCRIPTION = """Holds an SMTP dialogue with the local Postfix, and moves its address if that fails repeatedly.
It is installed by the healthCheck input of pulumi-pacemaker's SmtpStack."""

PARAMETERS = (
    ("service", "string", "The id of the resource that runs Postfix", True),
    ("address", "string", "The id of the resource that holds the floating address", True),
    ("ip", "string", "The floating address", True),
    ("port", "integer", "The TCP port of the dialogue", True),
    ("timeout", "integer", "The seconds to wait for each reply", True),
    ("failures", "integer", "How many dialogues must fail in a row", True),
)


def act(action: str, check: str) -> int:
    if action == "meta-data":
        # An upgrade may install this module after this file, and a monitor must not fail in between.
        from ocf import metadata

        print(metadata(check, "SMTP health check", DESCRIPTION, PARAMETERS))
        return OCF_SUCCESS
    if action == "validate-all":
        return OCF_SUCCESS
    state_folder = Path(os.environ.get("HA_RSCTMP", "/run/resource-agents"))
    started_file = state_folder / f"{check}.started"
    if action == "start":
        state_folder.mkdir(exist_ok=True)
        started_file.touch()
        return OCF_SUCCESS
    if action not in ("stop", "monitor"):
        return OCF_ERR_UNIMPLEMENTED
    if action == "monitor" and not started_file.exists():
        return OCF_NOT_RUNNING
    interval = int(os.environ.get("OCF_RESKEY_CRM_meta_interval", "0")) / 1000
    try:
        if action == "stop":
            remove(started_file)
            Memory(check, state_folder).clear()
            for attribute in (check, f"{check}_findings"):
                cluster.publish(attribute, os.environ["OCF_RESKEY_CRM_meta_on_node"], None)
        elif interval > 0:
            # An upgrade replaces the modules one by one, so this import can fail too.
            from monitor import HealthCheck

            HealthCheck(check, state_folder).monitor(interval)
    except Exception as error:
        # A failed operation could get the node fenced, so an error of the check itself is only logged.
        syslog.syslog(syslog.LOG_ERR, f"the {action} operation could not finish: {error!r}")
    return OCF_SUCCESS


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    syslog.openlog(sys.argv[1], 0, syslog.LOG_DAEMON)
    sys.exit(act(sys.argv[2] if len(sys.argv) > 2 else "", sys.argv[1]))
