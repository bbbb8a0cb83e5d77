"""The monitor with prepared answers of Pacemaker and systemd: when it tests Postfix, and what it asks of Pacemaker."""

import asyncio
import time

import pytest

from pulumi_pacemaker.base import log
from pulumi_pacemaker.base.children import Children
from pulumi_pacemaker.check import attempts, monitor, notes, recovery, step
from pulumi_pacemaker.check.probe import Problem
from pulumi_pacemaker.pacemaker import cluster

META = '<nvpair name="migration-threshold" value="1"/><nvpair name="failure-timeout" value="60s"/>'
MX, DOVECOT = (
    f'<primitive id="{one}" class="systemd" type="{one}"><meta_attributes>{META}</meta_attributes></primitive>'
    for one in ("mx", "dovecot")
)
CLONES = f'<resources><clone id="d">{DOVECOT}</clone><clone id="m">{MX}</clone></resources>'
COLOCATED = CLONES + '<constraints><rsc_colocation rsc="m" with-rsc="d" score="INFINITY"/></constraints>'
EARLIER, LATER = (f'<resources><group id="g">{one}</group></resources>' for one in (DOVECOT + MX, MX + DOVECOT))


class InProcess(Children):
    """The prepared answers live in this process. They do not change the version of the CIB."""

    def start(self, work, _seconds):
        if "status" in self.cache.entries:
            self.cache.entries["status"] = (None, *self.cache.entries["status"][1:])
        future = asyncio.get_event_loop().create_future()
        future.set_result(work())
        return future


class OneNode:
    def __init__(self):
        self.running = None
        self.configuration, self.dovecot, self.unit, self.unit_seconds = EARLIER, "Started", "active", 100
        self.problem, self.on_fail, self.attributes, self.events = None, "", {}, []

    def probe(self, *_):
        self.events.append("attempt")
        return self.problem, []

    def run(self, argv):
        if argv[0] == "attrd_updater":
            self.attributes[argv[2]] = "" if argv[-1] == "--delete" else argv[-1]
            self.events += [self.attributes[argv[2]] or "cleared"] * (argv[2] == "check")
        if argv[0] == "crm_resource":
            self.events.append(f"{argv[1]} {argv[3]}")
        resources = "".join(
            f'<resource id="{one}" resource_agent="systemd:u" role="{role}" managed="true" failed="false">'
            + '<node name="a"/>' * (role != "Stopped")
            + "</resource>"
            for one, role in dict(mx="Started", ip="Started", dovecot=self.dovecot).items()
        )
        pairs = "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in self.attributes.items())
        since = int((time.monotonic() - self.unit_seconds) * 1e6)
        outputs = {
            "crm_mon": f"""<r><summary><current_dc with_quorum="true"/></summary>
                <nodes><node name="a" online="true"/></nodes>{resources}</r>""",
            "cibadmin": f"""<cib><configuration>{self.configuration}</configuration><status><node_state uname="a">
                <transient_attributes><instance_attributes>{pairs}</instance_attributes></transient_attributes>
                </node_state></status></cib>""",
            "systemctl": f"ActiveState={self.unit}\nActiveEnterTimestampMonotonic={since}\n",
            "sh": "yes" if argv[-1] == self.on_fail else "no",
        }
        return outputs.get(argv[0], "").encode()

    def monitor(self, **changes):
        vars(self).update(changes, events=[])
        loop = asyncio.new_event_loop()
        asyncio.set_event_loop(loop)
        self.running = self.running or monitor.Monitor(step.Stepper("check", InProcess()))
        loop.run_until_complete(self.running.run())
        loop.close()
        return " ".join(self.events)


@pytest.fixture
def node(monkeypatch, tmp_path):
    one = OneNode()
    monkeypatch.setattr(cluster, "run", one.run)
    monkeypatch.setattr(attempts, "probe", one.probe)
    monkeypatch.setattr(step, "PROMPT_SECONDS", 0)
    monkeypatch.setattr(log, "SOCKET", str(tmp_path / "log"))
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    options = dict(service="mx", address="ip", ip="::1", port="25", timeout="0", failures="2")
    for name, value in dict(options, CRM_meta_on_node="a", CRM_meta_interval="5000", CRM_meta_timeout="60000").items():
        monkeypatch.setenv(f"OCF_RESKEY_{name}", value)
    return one


@pytest.mark.parametrize("configuration", [EARLIER, LATER, COLOCATED], ids=["earlier", "later", "colocated"])
def test_no_attempt_while_a_companion_is_not_ready(node, configuration):
    assert node.monitor(configuration=configuration, dovecot="Stopped") == ""
    assert node.monitor(dovecot="Starting") == ""
    assert node.monitor(dovecot="Started", unit_seconds=1) == ""
    assert node.monitor(unit_seconds=11) == "attempt passed"
    assert node.monitor(unit="failed") == "cleared"


def test_an_attempt_during_which_a_companion_fails_does_not_count(node, monkeypatch):
    def probe(*_):
        node.unit = "failed"
        return Problem("hung", "hung"), []

    monkeypatch.setattr(attempts, "probe", probe)
    assert node.monitor() == ""


def test_a_new_daemon_goes_on_with_the_memory_of_the_last_one(node):
    node.monitor(problem=Problem("hung", "it is silent"))
    fault = step.Stepper("check", InProcess()).decision.memory.evidence.proven_fault()
    assert fault and fault.reason == "it is silent"


def test_a_member_that_stays_stopped_does_not_turn_the_check_off(node, monkeypatch):
    monkeypatch.setattr(notes, "MAX_WAIT_SECONDS", 0)
    assert [node.monitor(dovecot="Stopped"), node.monitor(dovecot="Starting")] == ["attempt passed", "cleared"]


def test_an_unrelated_resource_neither_delays_the_check_nor_is_restarted(node):
    assert node.monitor(configuration=CLONES, dovecot="Stopped") == "attempt passed"
    problem = Problem("hung", "hung", False, ["dovecot.service"])
    assert node.monitor(dovecot="Started", problem=problem) == "attempt failing attempt failed"
    assert node.monitor(configuration=COLOCATED) == "attempt attempt --fail dovecot"


@pytest.mark.parametrize("on_fail, events", [("", ["--fail mx"]), ("fences", []), ("differs", [])])
def test_no_failure_is_reported_whose_on_fail_nobody_has_asked_for(node, on_fail, events):
    node.on_fail = on_fail
    recovery.request("mx", "a", "it hangs")
    assert node.events == events


@pytest.mark.parametrize(
    "role, count, events", [("Stopped", "1", "--cleanup dovecot"), ("Stopping", "1", ""), ("Stopped", "INFINITY", "")]
)
def test_a_crash_is_cleared_after_its_stop_and_a_failed_start_never(node, role, count, events):
    assert node.monitor(dovecot=role, attributes={"fail-count-dovecot#asyncmon_0": count}) == events


@pytest.mark.parametrize("unit, events", [("deactivating", ""), ("activating", ""), ("failed", "--cleanup dovecot")])
def test_no_crash_is_cleared_while_a_failed_unit_of_its_group_starts_or_stops(node, unit, events):
    attributes = {"fail-count-dovecot#asyncmon_0": "1", "fail-count-mx#stop_0": "INFINITY"}
    assert node.monitor(configuration=LATER, dovecot="Stopped", unit=unit, attributes=attributes) == events
