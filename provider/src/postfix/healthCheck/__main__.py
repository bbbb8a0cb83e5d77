"""The OCF agent of an SmtpStack's health check. It runs as a clone on every node.

Its monitor never fails because of Postfix. It publishes the result as a transient node attribute:

    passed   Postfix has answered on this node.
    failing  A dialogue has failed, and the next attempts are under way.
    failed   All attempts have failed. This node is no candidate for a move.
    banned   The same, and a location rule keeps the address off this node.
"""

import os
import sys
import syslog
import time
from pathlib import Path
from typing import Optional

import cluster
import companions
from memory import Memory, remove
from probe import probe

OCF_SUCCESS = 0
OCF_ERR_UNIMPLEMENTED = 3
OCF_NOT_RUNNING = 7

# How much longer than usual another node may take to publish its next result.
SLOW_NODE_SECONDS = 20
POLL_SECONDS = 0.2

METADATA = """<?xml version="1.0"?>
<resource-agent name="{name}" version="1.0">
<version>1.1</version>
<longdesc lang="en">Holds an SMTP dialogue with the local Postfix, and moves its address if that fails repeatedly.
It is installed by the healthCheck input of pulumi-pacemaker's SmtpStack.</longdesc>
<shortdesc lang="en">SMTP health check</shortdesc>
<parameters>
{parameters}
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="120s" interval="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>"""

PARAMETER = """<parameter name="{0}" required="1">
<longdesc lang="en">{2}</longdesc><shortdesc lang="en">{2}</shortdesc><content type="{1}"/>
</parameter>"""

PARAMETERS = (
    ("service", "string", "The id of the resource that runs Postfix"),
    ("address", "string", "The id of the resource that holds the floating address"),
    ("ip", "string", "The floating address"),
    ("port", "integer", "The TCP port of the dialogue"),
    ("timeout", "integer", "The seconds to wait for each reply"),
    ("failures", "integer", "How many dialogues must fail in a row"),
)


def option(name: str) -> str:
    return os.environ["OCF_RESKEY_" + name]


class HealthCheck:
    def __init__(self, check: str, state_folder: Path) -> None:
        self.check = check
        self.node = option("CRM_meta_on_node")
        self.service = option("service")
        self.address = option("address")
        self.memory = Memory(check, state_folder)
        self.status = cluster.Status(check, self.service)

    def monitor(self, interval: float) -> None:
        timeout = float(option("timeout"))
        started = time.monotonic()
        for attempt in range(1, int(option("failures")) + 1):
            if not self.may_probe():
                return self.while_idle()
            problem = probe(option("ip"), int(option("port")), timeout)
            if problem is None:
                self.memory.record_pass()
                return self.publish("passed")
            syslog.syslog(syslog.LOG_WARNING, f"the SMTP dialogue with {self.service} failed: {problem}")
            if self.status.is_cloned and self.result() == "banned":
                # The address has left already, and another restart would not help.
                self.refresh_at(time.monotonic())
                return self.while_idle()
            # A refused connection fails at once. The attempts must not all fall into one short restart.
            self.refresh_at(started + attempt * timeout)
            if attempt == 1 and self.node in self.status.running:
                self.announce_failure()
        if self.status.is_cloned:
            self.await_other_nodes(time.monotonic() + interval + timeout + SLOW_NODE_SECONDS)
        if not self.may_probe():
            return self.while_idle()
        return self.leave_node()

    def may_probe(self) -> bool:
        """Whether Postfix runs on this node, and the check waits for none of the resources that run with it."""
        status, node = self.status, self.node
        is_running = node in status.running
        others = companions.find(status.cib, self.service) if is_running else set()
        unready = {one for one in others if not companions.is_ready(status, one, node)}
        # A start has its own timeout, so the limit of the wait does not apply to it.
        starting = {one for one in unready if companions.is_starting(status, one, node)}
        awaited = self.memory.wait_for(unready) | starting
        if awaited:
            syslog.syslog(syslog.LOG_INFO, f"the check of {self.service} waits for {', '.join(sorted(awaited))}")
        return is_running and not awaited

    def announce_failure(self) -> None:
        """Deletes the other nodes' "passed", which may be older than the fault. A healthy node sets it again."""
        others = self.status.passing() - {self.node}
        for node in others:
            cluster.publish(self.check, node, None)
        if others or self.result() not in ("failed", "banned"):
            self.publish("failing")

    def await_other_nodes(self, deadline: float) -> None:
        """Waits until another node has passed a new dialogue, or all have failed one."""
        while self.node in self.status.running and time.monotonic() < deadline:
            others = [self.status.results.get(node) for node in self.status.running - {self.node}]
            # Our own result was published after the deletions, so a status that shows it shows those too.
            if self.result() in ("failing", "failed") and ("passed" in others or None not in others):
                return
            self.refresh_at(time.monotonic() + POLL_SECONDS)

    def has_better_node(self) -> bool:
        status = self.status
        untried = {node for node in status.nodes if status.results.get(node) not in ("failed", "banned")}
        candidates = (status.passing() if status.is_cloned else untried) - {self.node}
        return bool(candidates) and cluster.would_serve(self.address, self.service, status.nodes - candidates)

    def leave_node(self) -> None:
        """Has Pacemaker take the address from this node, but only if another node can serve clients."""
        if not self.has_better_node():
            syslog.syslog(syslog.LOG_ERR, f"{self.service} stays on this node: no other node is better")
            self.publish("failed")
            return
        self.ban()
        if self.status.is_cloned:
            self.request_recovery()

    def ban(self) -> None:
        self.memory.begin_ban()
        end = "until the check passes" if self.status.is_cloned else f"for {self.memory.ban_seconds() // 60} minutes"
        syslog.syslog(syslog.LOG_ERR, f"banning {self.address} from this node {end}")
        self.publish("banned")

    def request_recovery(self) -> None:
        """Reports the service as failed, unless Pacemaker would respond in a way that nobody has asked for."""
        refusal = f"{self.service} is not reported as failed: the on-fail of the operation asyncmon"
        if cluster.on_fail_of_report(self.service, "fences"):
            syslog.syslog(syslog.LOG_ERR, f"{refusal} may fence this node")
        elif cluster.on_fail_of_report(self.service, "differs"):
            syslog.syslog(syslog.LOG_ERR, f"{refusal} may differ from that of the monitor")
        else:
            syslog.syslog(syslog.LOG_ERR, f"reporting {self.service} as failed on this node")
            cluster.report_failure(self.service, self.node)

    def while_idle(self) -> None:
        """Forgets the last result. A failure is kept until the check passes elsewhere, so each node is tried once."""
        if self.status.is_cloned and self.result() in ("failed", "banned"):
            self.review_hot_failure()
        elif self.result() == "banned":
            self.review_cold_ban()
        elif self.result() != "failed" or self.status.passing():
            self.publish(None)

    def review_hot_failure(self) -> None:
        """Keeps this node banned while another node can serve clients. Only a dialogue that passes ends the failure."""
        if self.result() == "failed":
            if self.has_better_node():
                self.ban()
        elif not cluster.would_serve(self.address, self.service, []):
            syslog.syslog(syslog.LOG_NOTICE, f"{self.address} may run on this node again: no other node can serve")
            self.publish("failed")

    def review_cold_ban(self) -> None:
        """Lifts the ban when it has expired, or when the other nodes can no longer serve clients."""
        has_expired = self.memory.has_ban_expired()
        if self.status.passing():
            self.memory.record_pass_elsewhere()
        is_failing_elsewhere = any(self.status.results.get(node) == "failed" for node in self.status.running)
        if has_expired or is_failing_elsewhere or not cluster.would_serve(self.address, self.service, []):
            syslog.syslog(syslog.LOG_NOTICE, f"{self.service} may run on this node again")
            self.publish(None if self.memory.has_passed_elsewhere() else "failed")
            if has_expired:
                self.memory.record_expiry()

    def refresh_at(self, moment: float) -> None:
        time.sleep(max(0.0, moment - time.monotonic()))
        self.status = cluster.Status(self.check, self.service)

    def result(self) -> Optional[str]:
        return self.status.results.get(self.node)

    def publish(self, result: Optional[str]) -> None:
        # Each change of an attribute makes the scheduler run.
        if result != self.result():
            cluster.publish(self.check, self.node, result)


def act(action: str, check: str) -> int:
    if action == "meta-data":
        print(METADATA.format(name=check, parameters="\n".join(PARAMETER.format(*one) for one in PARAMETERS)))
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
            cluster.publish(check, option("CRM_meta_on_node"), None)
        elif interval > 0:
            HealthCheck(check, state_folder).monitor(interval)
    except Exception as error:
        # A failed operation could get the node fenced, so an error of the check itself is only logged.
        syslog.syslog(syslog.LOG_ERR, f"the {action} operation could not finish: {error!r}")
    return OCF_SUCCESS


if __name__ == "__main__":
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    syslog.openlog(sys.argv[1], 0, syslog.LOG_DAEMON)
    sys.exit(act(sys.argv[2] if len(sys.argv) > 2 else "", sys.argv[1]))
