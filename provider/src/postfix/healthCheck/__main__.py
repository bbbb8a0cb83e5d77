"""The health check of an SmtpStack, which agent/launcher.sh calls. It runs as a clone on every node.

Its monitor never fails because of Postfix. It publishes the result as a transient node attribute:

    passed     Postfix has answered on this node. With acceptsMail, the node takes mail.
    suspected  A part fails on this cold standby, but may work once Postfix starts.
    failing    An attempt has failed, and the next attempts are under way.
    failed     All attempts have failed. This node is no candidate for a move.
    banned     The same, and a location rule keeps the address off this node.

With the field "network", watcher.py also sets "banned", while another node has a better network.
"""

import os
import sys
import syslog

OCF_SUCCESS = 0
OCF_ERR_UNIMPLEMENTED = 3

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


def stop(check: str) -> None:
    import cluster
    import ocf
    from memory import Memory
    from watching import Watching

    Watching(check).end()
    Memory(check, ocf.state_folder()).clear()
    for attribute in (check, f"{check}_findings"):
        cluster.publish(attribute, ocf.option("CRM_meta_on_node"), None)


def act(action: str, check: str) -> int:
    # The modules are imported late, so that the error of a damaged one is logged too.
    try:
        import ocf

        if action == "meta-data":
            print(ocf.metadata(check, "SMTP health check", DESCRIPTION, PARAMETERS))
        elif action == "stop":
            stop(check)
        elif action == "monitor":
            from monitor import HealthCheck

            HealthCheck(check, ocf.state_folder()).monitor(int(ocf.option("CRM_meta_interval")) / 1000)
        elif action != "start":
            return OCF_ERR_UNIMPLEMENTED
    except Exception as error:
        syslog.syslog(syslog.LOG_ERR, f"the {action} operation could not finish: {error!r}")
        # During an upgrade, the launcher may be one that sets no code, and that would hand a failure on to Pacemaker.
        return int(os.environ.get("AGENT_ERROR_CODE", OCF_SUCCESS))
    return OCF_SUCCESS


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    syslog.openlog(sys.argv[1], 0, syslog.LOG_DAEMON)
    sys.exit(act(sys.argv[2] if len(sys.argv) > 2 else "", sys.argv[1]))
