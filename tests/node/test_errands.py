"""The work that the gatekeeper leaves to child processes."""

from types import SimpleNamespace

import pytest
from wire import ORDERS

from pulumi_pacemaker.check import errands
from pulumi_pacemaker.check.errands import exchange_with_pacemaker, takes_mail
from pulumi_pacemaker.decision.facts import Fault
from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.pacemaker import cluster


@pytest.mark.parametrize("grade, expected", [(None, True), (Grade.PORT, True), (Grade.INTAKE, False)])
def test_a_postfix_takes_mail_while_it_serves_any_client(monkeypatch, grade, expected):
    monkeypatch.setattr(errands, "probe", lambda *_: (grade and Fault("refused", grade), []))
    assert takes_mail(ORDERS.request, ORDERS.unit) == expected


def status_with(c='online="true" type="member"', holder="", **gates):
    nodes = "".join(f'<node name="{one}" online="true" type="member"/>' for one in "ab") + f'<node name="c" {c}/>'
    address = f'<resource id="ip" role="Started"><node name="{holder}"/></resource>' if holder else ""
    states = "".join(
        f"""<node_state uname="{node}"><transient_attributes><instance_attributes>
            <nvpair name="check_gate" value="{value}"/></instance_attributes></transient_attributes></node_state>"""
        for node, value in gates.items()
    )
    # The root element stands for that of crm_mon and for that of the CIB.
    return f"<r><nodes>{nodes}</nodes><resources>{address}</resources><status>{states}</status></r>"


def exchange(monkeypatch, value, *statuses):
    """cibadmin prints each status in turn, and then the last one. Also returns the other commands."""
    waiting, commands, clock = list(statuses), [], [0.0]

    def run(argv):
        if argv[0] == "crm_mon":
            return statuses[0].encode()
        if argv[0] == "cibadmin":
            return (waiting.pop(0) if waiting[1:] else waiting[0]).encode()
        commands.append(" ".join(argv))

    monkeypatch.setattr(cluster, "run", run)
    monkeypatch.setattr(errands, "time", SimpleNamespace(monotonic=lambda: sum(clock), sleep=clock.append))
    return exchange_with_pacemaker("check_gate", "a", value, "ip"), commands


OFFLINE = 'online="false" type="member"'


@pytest.mark.parametrize(
    "status, missing_nodes, runs_elsewhere",
    [
        pytest.param(status_with(holder="b"), 0, True, id="a whole cluster"),
        pytest.param(status_with(OFFLINE), 1, False, id="the holder has left"),
        pytest.param(status_with(OFFLINE, "a"), 1, False, id="this node holds"),
        pytest.param(status_with(OFFLINE, "b", b="taken"), 1, True, id="an online node holds"),
        pytest.param(status_with(OFFLINE, "b", b="served"), 1, False, id="that node gives way"),
        pytest.param(status_with('online="true" unclean="true" type="member"', "c"), 1, False, id="an unclean holder"),
        pytest.param(status_with('online="true" pending="true" type="member"'), 1, False, id="a node is joining"),
        pytest.param(status_with('online="false" type="remote"'), 0, False, id="a remote node is offline"),
    ],
)
def test_what_the_status_says_of_the_membership(monkeypatch, status, missing_nodes, runs_elsewhere):
    assert exchange(monkeypatch, "", status) == (["", missing_nodes, runs_elsewhere], [])


@pytest.mark.parametrize(
    "value, shown, option",
    [
        pytest.param("served", ["", "", "served"], "--update served", id="a ban"),
        pytest.param("", ["taken", ""], "--delete", id="a withdrawal"),
        pytest.param("served", [""], "--update served", id="a write that does not arrive"),
    ],
)
def test_the_attribute_counts_as_published_when_the_cib_has_it(monkeypatch, value, shown, option):
    (published, _, _), commands = exchange(monkeypatch, value, *(status_with(a=one) for one in shown))
    assert (published, commands) == (shown[-1], [f"attrd_updater --name check_gate --node a {option}"])
