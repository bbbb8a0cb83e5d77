"""Runs the monitor of the health check on the node "a" of a simulated cluster, once for each step on standard input.

healthCheckAgent.system.test.ts describes the steps. The modules of the agent are on the PYTHONPATH.
"""

import importlib
import json
import os
import sys
import tempfile
from pathlib import Path
from typing import Any, Callable, Dict, List
from unittest.mock import patch

from pulumi_pacemaker.base.cache import Cache

Problem = importlib.import_module("pulumi_pacemaker.check.probe").Problem
Defect = importlib.import_module("pulumi_pacemaker.intake.parts").Defect
comparison = importlib.import_module("pulumi_pacemaker.check.comparison")

DATABASE = Defect("table", "pgsql:/users.cf", "down", True, "down")
HEADER_CHECKS = Defect("table", "regexp:/header_checks", "missing", True, "missing")

CAUSES = {
    "database": Problem("down", False, shareable=[DATABASE]),
    "header_checks": Problem("missing", False, shareable=[HEADER_CHECKS]),
    "queue": Problem("full", False, is_in_queue=True),
    "spool": Problem("full", False, moves_along=True),
    "dovecot": Problem("hung", False, ["dovecot.service"], shareable=[DATABASE._replace(unit="dovecot.service")]),
}


def findings(cause: str) -> str:
    defects = CAUSES[cause].shareable if cause else []
    return "-".join(["configuration", *map(comparison.digest_of_defect, defects)])


class World:
    def __init__(self) -> None:
        self.facts: Dict[str, Any] = {}
        self.events: List[str] = []
        self.now = 1000.0
        self.findings = ""

    def sleep(self, seconds: float) -> None:
        self.now += seconds

    def probe(self, request: Any, *_: object) -> object:
        self.events.append("probe")
        self.facts.update(self.facts.pop("afterProbe", {}))
        silence = None if self.facts["answers"] else Problem("timed out")
        return CAUSES.get(self.facts["cause"], silence) if request.needs_mail else silence

    def publish_alerts(self, _check: str, _node: str, _published: str, find: Callable[[], List[str]]) -> None:
        self.events += find()

    def attributes(self, template: str) -> str:
        facts = self.facts
        return "".join(template.format(node, facts["check"], facts[node]) for node in "ab" if facts[node])

    def status(self) -> str:
        nodes = self.facts["nodes"]
        resource = '<resource id="{}" resource_agent="systemd:u" role="{}" managed="true" failed="false">{}</resource>'
        resources = "".join(resource.format("mx", "Started", f'<node name="{node}"/>') for node in self.facts["runsOn"])
        resources += "".join(resource.format(self.facts["check"], "Started", f'<node name="{one}"/>') for one in nodes)
        resources += "".join(resource.format("ip", "Started", f'<node name="{one}"/>') for one in self.facts["ipOn"])
        role = self.facts["dovecot"]
        resources += resource.format("dovecot", role, "" if role == "Stopped" else '<node name="a"/>')
        parent = "clone" if "<clone" in self.facts["configuration"] else "group"
        attributes = self.attributes('<node name="{}"><attribute name="{}" value="{}"/></node>')
        shown = "" if self.facts["check"].startswith("standby") else attributes
        online = "".join(f'<node name="{one}" online="true"/>' for one in nodes)
        return f"""<r><nodes>{online}</nodes>
            <{parent}>{resources}</{parent}><node_attributes>{shown}</node_attributes></r>"""

    def cib(self) -> str:
        state = """<node_state uname="{}"><transient_attributes><instance_attributes>
            <nvpair name="{}" value="{}"/></instance_attributes></transient_attributes></node_state>"""
        states = self.attributes(state) + state.format("a", "fail-count-dovecot#asyncmon_0", self.facts["failCount"])
        for node, value in (("a", self.findings), ("b", findings(self.facts["causeOnB"]))):
            states += state.format(node, comparison.attribute_of(self.facts["check"]), value)
        return f"<cib><configuration>{self.facts['configuration']}</configuration><status>{states}</status></cib>"

    def run(self, argv: List[str]) -> bytes:
        # A result that is deleted on "b" is published again at once.
        if argv[0] == "attrd_updater" and argv[2] == comparison.attribute_of(self.facts["check"]):
            self.findings = "" if argv[-1] == "--delete" else argv[-1]
            self.events.append("findings" if self.findings else "no-findings")
        elif argv[0] == "attrd_updater" and argv[4] == "a":
            self.facts["a"] = None if argv[-1] == "--delete" else argv[-1]
            self.events.append(self.facts["a"] or "cleared")
        if argv[0] == "crm_resource":
            self.events.append(("report " if argv[1] == "--fail" else "cleanup ") + argv[3])
        since = int((self.now - self.facts["unitSeconds"]) * 1e6)
        outputs = {
            "crm_mon": self.status(),
            "cibadmin": self.cib(),
            "systemctl": f"ActiveState={self.facts['unit']}\nActiveEnterTimestampMonotonic={since}\n",
            "sh": "yes\n" if argv[-1] == self.facts.get("onFail") else "no\n",
        }
        return outputs.get(argv[0], "").encode()


def main(folder: Path) -> None:
    world = World()
    patch("pulumi_pacemaker.pacemaker.cluster.run", world.run).start()
    patch("pulumi_pacemaker.pacemaker.cluster.would_serve", lambda *_: world.facts["othersCanServe"]).start()
    patch("pulumi_pacemaker.check.probe.probe", world.probe).start()
    patch("pulumi_pacemaker.check.comparison.findings_of", lambda *_: findings(world.facts["cause"])).start()
    patch("pulumi_pacemaker.check.alerts.publish_later", world.publish_alerts).start()
    patch("pulumi_pacemaker.check.alerts.has_stuck_mail", lambda *_: world.facts["hasStuckMail"]).start()
    patch("time.sleep", world.sleep).start()
    patch("time.monotonic", lambda: world.now).start()
    patch("time.time", lambda: world.facts["timeOfDay"]).start()
    patch("syslog.syslog").start()
    options = dict(CRM_meta_on_node="a", service="mx", address="ip", ip="::1", port="25", timeout="1", failures="2")
    os.environ.update({"OCF_RESKEY_" + name: value for name, value in options.items()})
    agent = importlib.import_module("pulumi_pacemaker.check.monitor")
    for step in json.load(sys.stdin):
        world.facts.update(step)
        world.events.clear()
        world.sleep(60 * step.get("minutes", 0))
        os.environ["OCF_CHECK_LEVEL"] = "10" if world.facts["acceptsMail"] else "0"
        agent.HealthCheck(world.facts["check"], folder, Cache()).monitor(1)
        print(" ".join(world.events))


with tempfile.TemporaryDirectory() as temporary:
    main(Path(temporary))
