"""What the agents conclude about remote nodes, and about nodes without the health check."""

from unittest.mock import Mock

import pytest

from pulumi_pacemaker.pacemaker import cluster


def test_a_node_counts_as_checked_only_if_the_check_has_started_there(monkeypatch):
    nodes = "".join(f'<node name="{name}" online="true"/>' for name in "abc")
    instance = '<resource id="check" role="{}"><node name="{}"/></resource>'.format
    status = f"<r><nodes>{nodes}</nodes>{instance('Started', 'a')}{instance('Starting', 'b')}</r>"
    monkeypatch.setattr(cluster, "run", lambda _: status.encode())
    assert cluster.Status("check", "mx").checked == {"a"}


@pytest.mark.parametrize("node_id, tool", [("1", "attrd_updater"), ("a", "crm_attribute --lifetime reboot")])
def test_only_a_remote_node_publishes_with_crm_attribute(monkeypatch, node_id, tool):
    run = Mock()
    monkeypatch.setattr(cluster, "run", run)
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_on_node_uuid", node_id)
    cluster.publish("check", "a", "banned")
    run.assert_called_once_with(f"{tool} --name check --node a --update banned".split())
