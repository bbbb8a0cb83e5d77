"""The words that the health check publishes for an exporter."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from pulumi_pacemaker.check import replicas
from pulumi_pacemaker.check.alerts import lacks_fencing_device
from pulumi_pacemaker.pacemaker.locations import nodes_that_may_run

# The tests in tests/machines/fencing give the same cases to the commands.
FIXTURES = Path(__file__).parent.parent / "machines/fencing/fixtures"
PLACEMENTS = json.loads((FIXTURES / "placements.json").read_text())
UNFENCED = json.loads((FIXTURES / "unfenced.json").read_text())
NODES = ["node-01", "node-02", "node-03"]


def pairs(values):
    return "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in values.items())


def cib_with(resources, properties=None, constraints="", more=""):
    attributes = [{"rack": "a"}, {}, {"standby": "on"}]
    listed = "".join(
        f'<node uname="{node}"><instance_attributes>{pairs(values)}</instance_attributes></node>'
        for node, values in zip(NODES, attributes)
    )
    return ElementTree.fromstring(
        f"""<cib><configuration><crm_config>{pairs(properties or {})}</crm_config><nodes>{listed}</nodes>
        <resources>{resources}</resources><constraints>{constraints}</constraints>{more}</configuration>
        <status><node_state uname="{NODES[1]}"><transient_attributes><instance_attributes>{pairs({"link": "up"})}
        </instance_attributes></transient_attributes></node_state></status></cib>"""
    )


@pytest.mark.parametrize("case", UNFENCED, ids=lambda case: case["name"])
def test_the_nodes_that_cannot_be_fenced(case):
    levels = f"<fencing-topology>{''.join(case.get('levels', []))}</fencing-topology>"
    cib = cib_with(case["resources"], case.get("properties"), "".join(case.get("constraints", [])), levels)
    assert [node for node in NODES if lacks_fencing_device(cib, node)] == case["unfenced"]


def test_a_cluster_without_any_fencing_has_an_alert_of_its_own():
    assert not lacks_fencing_device(cib_with(""), "node-01")


@pytest.mark.parametrize("device, is_reported", [("/dev/drbd7788", True), ("/dev/drbd778", False), ("/dev/vdb", False)])
def test_only_the_spool_of_the_stack_counts_as_being_on_one_disk(monkeypatch, device, is_reported):
    options = f"<instance_attributes>{pairs({'device': device})}</instance_attributes>"
    spool = f'<primitive id="spool" type="Filesystem">{options}</primitive>'
    cib = cib_with(f'<group id="g">{spool}<primitive id="mx"/></group>')
    devices = "7788: cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated C r-----"
    monkeypatch.setattr(replicas, "read_text", {"/proc/drbd": devices}.get)
    assert replicas.is_on_one_disk(cib, "mx") == is_reported


@pytest.mark.parametrize("case", PLACEMENTS, ids=lambda case: case["name"])
def test_the_nodes_that_may_run_a_device(case):
    cib = cib_with(case["resources"], case.get("properties"), "".join(case["constraints"]), case.get("tags", ""))
    assert sorted(nodes_that_may_run(cib, cib.find(".//primitive[@id='bmc']"))) == case["allowed"]
