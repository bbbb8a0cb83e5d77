"""The agents' answers to the questions in tests/node/agreement/cases.json. The test beside that file asks the TypeScript."""

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.check.alerts import PATIENCE_SECONDS
from pulumi_pacemaker.check.replicas import has_one_copy
from pulumi_pacemaker.decision.grades import fails
from pulumi_pacemaker.network.attachment import is_unannounced
from pulumi_pacemaker.pacemaker import cluster, companions, serving
from pulumi_pacemaker.postfix.setup import own_name_pattern

CASES = json.loads((Path(__file__).parent / "agreement/cases.json").read_text())


@pytest.mark.parametrize("interface, expected", CASES["isUnannounced"].items())
def test_which_interfaces_do_not_announce_an_address(interface, expected):
    assert is_unannounced(interface) == expected


@pytest.mark.parametrize("grade, expected", CASES["isFailingGrade"].items())
def test_which_grades_mean_that_a_node_fails(grade, expected):
    assert fails(int(grade)) == expected


@pytest.mark.parametrize("line, expected", CASES["hasOneCopy"].items())
def test_in_which_states_of_drbd_the_mail_is_on_one_disk(line, expected):
    assert has_one_copy(f"7788: {line}", "7788") == expected


@pytest.mark.parametrize("line, masked", CASES["maskedUrls"].items())
def test_which_part_of_a_url_is_a_password(line, masked):
    assert quotable([line]) == [masked]


def test_how_long_mail_may_wait():
    assert CASES["patienceSeconds"] == PATIENCE_SECONDS


@pytest.mark.parametrize("case", CASES["ownNames"], ids=lambda case: case["text"])
def test_which_words_are_the_own_name_of_the_node(case):
    assert re.sub(own_name_pattern(case["names"]), "*", case["text"], flags=re.IGNORECASE) == case["masked"]


@pytest.mark.parametrize("case", CASES["servingNodes"], ids=lambda case: case["name"])
def test_where_a_resource_serves_while_a_node_is_unclean(case):
    found = cluster.elements_of(serving.without_unclean_nodes(ElementTree.fromstring(case["status"])), "r")
    assert sorted(cluster.nodes_of(found)) == case["nodes"]
    assert any(one.get("failed") == "true" for one in found) == case["failed"]


@pytest.mark.parametrize("case", CASES["stackAddresses"], ids=lambda case: case["name"])
def test_which_addresses_belong_to_a_postfix(case):
    assert sorted(companions.addresses_of(ElementTree.fromstring(case["cib"]), "mx")) == case["addresses"]
