"""The parts of the trial of a change that need no Postfix. tests/cluster/postfix/policy.test.ts has the others."""

import os

import pytest

from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.trial.expectations import is_route
from pulumi_pacemaker.trial.hops import can_matter
from pulumi_pacemaker.trial.recipients import judge_recipients
from pulumi_pacemaker.trial.relaying import outsiders


def people(first, last, domain="example.org", value="OK"):
    return "".join(f"user{number}@{domain} {value}\n" for number in range(first, last))


class Node:
    """A folder with the present tables, and a staged copy. In a setting, "@" stands for the folder."""

    def __init__(self, tmp_path):
        self.folder, self.root = str(tmp_path / "etc"), str(tmp_path / "copy")
        for folder in (self.folder, self.root + self.folder):
            os.makedirs(folder)

    def change(self, before, after, settings, new_settings=None):
        for prefix, tables in (("", before), (self.root, after)):
            for name, text in tables.items():
                with open(f"{prefix}{self.folder}/{name}", "w") as file:
                    file.write(text)
        return self.configuration(settings), self.configuration(new_settings or settings), self.root

    def configuration(self, settings):
        values = {name: value.replace(":@", f":{self.folder}/") for name, value in settings.items()}
        return Configuration(values, [Service("smtp", "inet", [], "smtpd", "", values)], set())


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path)


LISTED = {"relay_recipient_maps": "hash:@a"}
ACCESS = {"smtpd_recipient_restrictions": "check_recipient_access hash:@a, reject"}
MANY = people(0, 100)


@pytest.mark.parametrize(
    "before, after, settings, new_settings, loss",
    [
        (MANY, {"a": ""}, LISTED, None, "100 of its 100 entries."),
        (MANY, {"a": people(0, 49)}, LISTED, None, "51 of its 100 entries."),
        (MANY, {"a": people(0, 100, "example.net")}, LISTED, None, "100 of its 100 entries."),
        (people(0, 3), {"a": people(0, 1)}, LISTED, None, "2 of its 3 entries."),
        (people(0, 1), {"a": "# nobody\n"}, LISTED, None, "1 of its 1 entries."),
        (MANY + people(0, 12, "b.example"), {"a": MANY}, LISTED, None, "12 of its 12 entries for one domain."),
        (MANY, {}, LISTED, {"relay_recipient_maps": ""}, "because it would no longer be named."),
        (MANY, {"a": people(0, 100, value="REJECT")}, ACCESS, None, "100 of its 100 entries."),
        ("", {}, {"virtual_alias_maps": "inline:{a=b, { c = d }}"}, {"biff": "no"}, "2 of its 2 entries."),
        (MANY, {"a": people(0, 50)}, LISTED, None, None),
        (MANY, {"a": people(1, 101)}, LISTED, None, None),
        (MANY, {"a": MANY.upper()}, LISTED, None, None),
        (people(0, 1), {"a": people(1, 2)}, LISTED, None, None),
        (MANY, {}, LISTED, None, None),
        (MANY, {}, LISTED, {"relay_recipient_maps": "proxy:lmdb:@a"}, None),
        (MANY, {"b": MANY}, LISTED, {"relay_recipient_maps": "hash:@b"}, None),
        (people(0, 100, value="REJECT"), {"a": ""}, ACCESS, None, None),
        (MANY, {"a": ""}, {"transport_maps": "hash:@a"}, None, None),
    ],
)
def test_lost_recipients(node, before, after, settings, new_settings, loss):
    findings = judge_recipients(*node.change({"a": before}, after, settings, new_settings))
    assert [one.lines[0].endswith(loss or "") for one in findings] == [True] * bool(loss)
    assert "user" not in repr(findings).replace(node.folder, "")


def test_the_name_of_a_loss_depends_only_on_the_lost_entries(node):
    def name(after):
        return judge_recipients(*node.change({"a": MANY}, {"a": after}, LISTED))[0].subject

    assert name(people(0, 10)) == name(people(0, 10) + people(200, 201))
    assert name(people(0, 10)) != name(people(0, 9))


@pytest.mark.parametrize(
    "parameter, after, new_settings, matters",
    [
        ("relay_recipient_maps", "a 2\n", {}, False),
        ("transport_maps", "a 1\nb 2\n", {}, False),
        ("transport_maps", "a 1\n", {"smtpd_banner": "x"}, False),
        ("transport_maps", "a 2\n", {}, True),
        ("smtp_sasl_password_maps", "a 1\n", {}, False),
        ("smtp_sasl_password_maps", "", {}, True),
        ("transport_maps", "a 1\n", {"relayhost": "[b]"}, True),
    ],
)
def test_next_hops_are_tried_only_if_the_change_can_matter(node, parameter, after, new_settings, matters):
    settings = {parameter: "hash:@a"}
    assert can_matter(*node.change({"a": "a 1\n"}, {"a": after}, settings, {**settings, **new_settings})) == matters


def test_only_a_network_that_is_far_too_large_adds_an_outsider():
    assert outsiders("127.0.0.0/8 10.0.0.0/8 [fc00::]/7 0.0.0.0/0 hash:/a", [4, 6]) == outsiders("", [4, 6])
    assert outsiders("10.0.0.0/7", [4])[1].startswith("11.")


def test_a_route_is_named_by_its_transport_or_its_next_hop():
    assert all(is_route(one, "relay:[B.example]:25") for one in ("relay", "[b.example]", "relay:[b.example]:25"))
    assert not any(is_route(one, "relay:[b.example]:25") for one in ("smtp", "b.example", "[b.example]:587"))
