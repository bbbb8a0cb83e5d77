"""When a stop waits for sessions, and when a drain begins, on the node "a" of a simulated cluster."""

import os
import time
from pathlib import Path
from typing import List

import pytest

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.delivery import pauses
from pulumi_pacemaker.pacemaker import background, cluster, ocf
from pulumi_pacemaker.postfix import instance
from pulumi_pacemaker.tasks import drain, pause, rules
from pulumi_pacemaker.tasks.stack import Stack

ADDRESS = """<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes><nvpair name="ip" value="192.0.2.25"/></instance_attributes></primitive>"""
CHECK = """<primitive id="check" class="ocf" provider="pulumi-pacemaker" type="check">
    <instance_attributes><nvpair name="service" value="mx"/></instance_attributes></primitive>"""
POSTFIX = '<primitive id="mx" class="systemd" type="postfix"/>'
MILTER = '<primitive id="milter" class="systemd" type="opendkim"/>'
COLD = f'<resources><group id="g">{ADDRESS}{MILTER}{POSTFIX}</group>{CHECK}</resources>'
HOT = f"""<resources>{ADDRESS}<clone id="c">{POSTFIX}</clone></resources>
    <constraints><rsc_colocation rsc="ip" with-rsc="c" score="INFINITY"/>
    <rsc_colocation id="colocation-vip-ip-network" rsc="vip" with-rsc="ip" score="INFINITY"/></constraints>"""


def planned_stops(
    monkeypatch,
    configuration=COLD,
    stops="mx@a ip@a",
    failed="",
    verdict="passed",
    quorum="true",
    gate="",
    also_on_b="",
):
    resource = '<resource id="{}" role="Started" managed="true" failed="{}"><node name="a"/></resource>'
    resources = "".join(resource.format(one, str(one == failed).lower()) for one in ("ip", "milter", "mx", "vip"))
    resources += resource.format(also_on_b, "false").replace('name="a"', 'name="b"') if also_on_b else ""
    actions = "".join(
        '<rsc_action resource="{}" op="stop" node="{}"/>'.format(*one.split("@")) for one in stops.split()
    )
    outputs = {
        "crm_mon": f'<r><summary><current_dc with_quorum="{quorum}"/></summary>{resources}</r>',
        "crm_simulate": f"<r><transition>{actions}</transition></r>",
        "cibadmin": f"""<cib><configuration>{configuration}</configuration><status><node_state uname="a">
            <transient_attributes><instance_attributes><nvpair name="check" value="{verdict}"/>
            <nvpair name="check_gate" value="{gate}"/>
            </instance_attributes></transient_attributes></node_state></status></cib>""",
    }
    monkeypatch.setattr(cluster, "run", lambda argv: outputs[argv[0]].encode())
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_on_node", "a")
    monkeypatch.setenv("OCF_RESKEY_service", "mx")
    stack = Stack()
    return [] if stack.has_fault() else sorted(stack.stopping())


@pytest.mark.parametrize(
    "facts, expected",
    [
        pytest.param({}, ["ip", "mx"], id="a move"),
        pytest.param(dict(stops="mx@a"), ["mx"], id="a restart of Postfix"),
        pytest.param(dict(configuration=HOT, stops="ip@a mx:1@b"), ["ip"], id="a move in hot standby"),
        pytest.param(dict(stops="grace@a"), [], id="the agent's own stop"),
        pytest.param(dict(stops="grace@a mx@b"), [], id="a change from hot to cold standby"),
        pytest.param(dict(failed="mx"), [], id="a crash"),
        pytest.param(dict(failed="milter"), [], id="a failed milter"),
        pytest.param(dict(configuration=HOT, failed="vip"), [], id="a failed network member in hot standby"),
        pytest.param(dict(verdict="banned"), [], id="a ban by the health check"),
        pytest.param(dict(quorum="false"), [], id="a loss of quorum"),
        pytest.param(dict(gate="served"), [], id="a holder that gives way to another machine"),
        pytest.param(dict(gate="taken"), ["ip", "mx"], id="a move while a node is missing"),
        pytest.param(dict(also_on_b="ip"), [], id="a surplus address after a split"),
        pytest.param(dict(configuration=HOT, stops="ip@a", also_on_b="mx"), ["ip"], id="Postfix on two nodes"),
    ],
)
def test_which_stops_wait_for_sessions(monkeypatch, facts, expected):
    assert planned_stops(monkeypatch, **facts) == expected


def test_a_pause_has_an_owner_while_the_background_process_takes_it_over(monkeypatch, tmp_path):
    """A monitor may run between any two steps, and ends a pause that has no owner."""
    tables: List[str] = []
    seen_abandoned = []

    def write_text_in_two_steps(path, text):
        with path.open("w") as file:
            if tables:
                seen_abandoned.append(pauses.is_abandoned("mx"))
            file.write(text)

    monkeypatch.setenv("OCF_RESKEY_ports", "25")
    monkeypatch.setattr(ocf, "state_folder", lambda: tmp_path)
    monkeypatch.setattr(rules, "replace", lambda name, content: tables.append(name))
    monkeypatch.setattr(background, "spawn", lambda announce, work: announce())
    monkeypatch.setattr(Path, "write_text", write_text_in_two_steps)
    pause.begin("mx", {"192.0.2.25"}, 0)
    assert seen_abandoned == [False]


def write(path, seconds_from_now):
    path.parent.mkdir(exist_ok=True)
    path.touch(0o700)
    os.utime(str(path), (0, time.time() + seconds_from_now))


@pytest.mark.parametrize("delay", ["5m", "soon", ""])
@pytest.mark.parametrize(
    "queue, due_in, ended_ago, expected",
    [
        pytest.param("maildrop", 0, None, True, id="new mail from cron"),
        pytest.param("maildrop", -90, 30, False, id="mail that the last drain has just left in maildrop"),
        pytest.param("deferred", -1, 310, True, id="deferred mail whose time has come"),
        pytest.param("deferred", 600, None, False, id="deferred mail before its time"),
        pytest.param("deferred", -1, 200, False, id="deferred mail before the next queue run"),
        pytest.param("hold", -600, None, False, id="mail on hold"),
    ],
)
def test_which_mail_starts_a_drain(monkeypatch, tmp_path, delay, queue, due_in, ended_ago, expected):
    """An invalid queue_run_delay counts as Postfix's default, which is five minutes."""
    write(tmp_path / queue / "A1", due_in)
    if ended_ago is not None:
        write(tmp_path / "ended", -ended_ago)
    settings = {"queue_directory": str(tmp_path), "queue_run_delay": delay}
    monkeypatch.setattr(instance, "setting", lambda _, name, cache: settings[name])
    assert drain.is_due("", tmp_path / "ended", tmp_path / "request", Cache()) == expected


@pytest.mark.parametrize("requested_ago, expected", [(5, True), (20, False)])
def test_a_repair_of_a_next_hop_ends_the_pause_after_an_earlier_drain(monkeypatch, tmp_path, requested_ago, expected):
    for name, ago in (("deferred/A1", 1), ("ended", 10), ("request", requested_ago)):
        write(tmp_path / name, -ago)
    settings = {"queue_directory": str(tmp_path), "queue_run_delay": "300s"}
    monkeypatch.setattr(instance, "setting", lambda _, name, cache: settings[name])
    assert drain.is_due("", tmp_path / "ended", tmp_path / "request", Cache()) == expected
