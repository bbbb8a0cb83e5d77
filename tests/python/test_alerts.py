"""The words that the health check publishes for an exporter."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from pulumi_pacemaker.check.alerts import lacks_fencing_device
from pulumi_pacemaker.pacemaker.locations import nodes_that_may_run

PLACEMENTS = json.loads((Path(__file__).parent.parent / "fencing/fixtures/placements.json").read_text())
WATCHDOG = {"have-watchdog": "true", "stonith-watchdog-timeout": "30s"}


def pairs(values):
    return "".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in values.items())


def cib_with(resources, properties=None, constraints="", more="", nodes="abc"):
    attributes = [{"rack": "a"}, {}, {"standby": "on"}]
    listed = "".join(
        f'<node uname="{node}"><instance_attributes>{pairs(values)}</instance_attributes></node>'
        for node, values in zip(nodes, attributes)
    )
    return ElementTree.fromstring(
        f"""<cib><configuration><crm_config>{pairs(properties or {})}</crm_config><nodes>{listed}</nodes>
        <resources>{resources}</resources><constraints>{constraints}</constraints>{more}</configuration>
        <status><node_state uname="{nodes[1]}"><transient_attributes><instance_attributes>{pairs({"link": "up"})}
        </instance_attributes></transient_attributes></node_state></status></cib>"""
    )


def device(options, name="power", agent="fence_lab"):
    attributes = f"<instance_attributes>{pairs(options)}</instance_attributes>"
    return f'<primitive id="{name}" class="stonith" type="{agent}">{attributes}</primitive>'


def lacking_in(cib):
    return "".join(node for node in "abc" if lacks_fencing_device(cib, node))


@pytest.mark.parametrize(
    "options, properties, lacking",
    [
        ({"pcmk_host_list": "A,b"}, {}, "c"),
        ({"pcmk_host_map": "a:c;b=2"}, {}, "c"),
        ({"pcmk_host_list": "a"}, WATCHDOG, ""),
        ({"pcmk_host_list": "a"}, {"have-watchdog": "true"}, "bc"),
        ({"pcmk_host_list": "a", "pcmk_host_check": "none"}, {}, ""),
        ({}, {}, ""),
    ],
)
def test_a_node_that_no_device_names(options, properties, lacking):
    assert lacking_in(cib_with(device(options), properties)) == lacking


def test_a_cluster_without_a_device():
    assert lacking_in(cib_with("")) == ""
    assert lacking_in(cib_with("", WATCHDOG)) == ""
    assert lacking_in(cib_with("", {**WATCHDOG, "stonith-watchdog-timeout": "0s"})) == "abc"


def test_a_watchdog_device_names_its_nodes():
    assert lacking_in(cib_with(device({"pcmk_host_list": "a b"}, "watchdog", "fence_watchdog"), WATCHDOG)) == "c"


@pytest.mark.parametrize("banned, lacking", [("a", ""), ("bc", "a"), ("abc", "abc")])
def test_a_device_that_no_other_node_may_run(banned, lacking):
    bans = "".join(f'<rsc_location rsc="power" node="{node}" score="-INFINITY"/>' for node in banned)
    assert lacking_in(cib_with(device({}), constraints=bans)) == lacking


@pytest.mark.parametrize(
    "levels, properties, lacking",
    [
        (["power,gone"], {}, "c"),
        (["gone", "power"], {}, ""),
        (["gone"], WATCHDOG, "c"),
        (["gone", "watchdog"], WATCHDOG, ""),
        (["watchdog", "gone"], WATCHDOG, "c"),
        (["watchdog"], {}, "c"),
    ],
)
def test_a_node_needs_a_level_that_works(levels, properties, lacking):
    written = [f'<fencing-level index="{index + 1}" target="c" devices="{one}"/>' for index, one in enumerate(levels)]
    topology = f"<fencing-topology>{''.join(reversed(written))}</fencing-topology>"
    assert lacking_in(cib_with(device({}), properties, more=topology)) == lacking


@pytest.mark.parametrize("case", PLACEMENTS, ids=lambda case: case["name"])
def test_the_nodes_that_may_run_a_device(case):
    nodes = ["node-01", "node-02", "node-03"]
    cib = cib_with(case["resources"], case.get("properties"), "".join(case["constraints"]), case.get("tags", ""), nodes)
    assert sorted(nodes_that_may_run(cib, cib.find(".//primitive[@id='bmc']"))) == case["allowed"]
