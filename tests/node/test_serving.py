"""The agents after a stack has moved from node-01 to node-02 without waiting for the fencing of node-01."""

import re
from pathlib import Path

import pytest

from pulumi_pacemaker.check.observing import read_facts
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.pacemaker import cluster

FIXTURES = Path(__file__).resolve().parents[1] / "inspect/onCall/fixtures"
BOTH_NODES = r'(<node name="node-01"[^>]*/>)\s*(<node name="node-02"[^>]*cached[^>]*/>)'
EDITS = {
    "listed first": lambda text: text,
    "listed last": lambda text: re.sub(BOTH_NODES, r"\2\1", text),
    "still online": lambda text: text.replace('id="1" online="false"', 'id="1" online="true"'),
}

each_release = pytest.mark.parametrize("suite", ["bookworm", "trixie"])


def status_of(monkeypatch, suite, edit=EDITS["listed first"], name="takeover"):
    texts = {one: (FIXTURES / suite / f"{name}-{one}.xml").read_text(encoding="utf-8") for one in ("mon", "cib")}
    outputs = {"crm_mon": edit(texts["mon"]), "cibadmin": texts["cib"]}
    monkeypatch.setattr(cluster, "run", lambda argv: outputs[argv[0]].encode())
    return cluster.Status("smtp_check", "smtp_service")


def facts_on(status, node):
    return read_facts(status, "smtp_check", node, Settings("smtp_service", "smtp_ip", 5, 5, 2, True, True))


@each_release
@pytest.mark.parametrize("variant", EDITS)
def test_every_node_takes_the_new_node_for_the_active_one(monkeypatch, suite, variant):
    status = status_of(monkeypatch, suite, EDITS[variant])
    seen = [facts_on(status, node) for node in ("node-01", "node-02", "node-03")]
    assert [facts.holder for facts, _ in seen] == ["node-02"] * 3
    # A node announces the addresses that are placed on it.
    assert [brief.placed for _, brief in seen] == [[], ["192.0.2.25"], []]
    assert status.running == ({"node-02", "node-03"} if status.is_cloned else {"node-02"})


@each_release
def test_the_unclean_node_may_still_run_postfix_and_so_is_not_drained(monkeypatch, suite):
    assert status_of(monkeypatch, suite, EDITS["still online"]).on_node("smtp_service", "node-01")


@each_release
def test_an_address_that_is_only_on_the_unclean_node_stays_there(monkeypatch, suite):
    status = status_of(monkeypatch, suite, lambda text: re.sub(BOTH_NODES, r"\1", text))
    assert status.running_nodes("smtp_ip") == {"node-01"}
    assert facts_on(status, "node-02")[0].holder == ""


def test_a_failed_stop_on_the_unclean_node_does_not_count_on_the_new_one(monkeypatch):
    """Here the stack has moved from node-02 to node-01."""
    status = status_of(monkeypatch, "bookworm", name="failed-stop")
    assert status.running == {"node-01"}
    flags = [status.on_node("smtp_service", node)[0].get("failed") for node in ("node-01", "node-02")]
    assert flags == ["false", "true"]


def test_a_failure_on_the_new_node_counts(monkeypatch):
    failure = '<failure op_key="smtp_service_monitor_15000" node="node-01" task="monitor"/></failures>'
    status = status_of(monkeypatch, "bookworm", lambda text: text.replace("</failures>", failure), "failed-stop")
    assert status.running == set()
