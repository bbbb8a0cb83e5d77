"""The processes of the agents."""

import sys
import syslog
from unittest.mock import Mock

from pulumi_pacemaker import agent
from pulumi_pacemaker.check.brief import Brief
from pulumi_pacemaker.check.watching import Watching
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.network.attachment import Scope
from pulumi_pacemaker.pacemaker import background


def test_an_error_is_logged_with_its_traceback(monkeypatch):
    lines = []
    monkeypatch.setattr(syslog, "syslog", lambda _, line: lines.append(line))
    assert not agent.succeeds("monitor", lambda: int("x"))
    assert lines[0].startswith("the monitor operation could not finish: ValueError")
    assert any('test_agent.py", line' in line for line in lines)


def test_the_watcher_is_replaced_with_the_interpreter(monkeypatch, tmp_path):
    python = tmp_path / "python"
    python.write_text("old")
    spawn = Mock(side_effect=lambda announce, work: announce())
    monkeypatch.setattr(sys, "executable", str(python))
    monkeypatch.setattr(background, "spawn", spawn)
    monkeypatch.setattr(background, "kill", Mock())
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_timeout", "60000")
    brief = Brief(Scope({}, [], []), {}, {}, [], [], True, False)
    settings = Settings("mx", "ip", 5, 3, 3, True, True)
    for _ in range(2):
        Watching("check", settings).keep_up(brief)
    assert spawn.call_count == 1
    python.write_text("upgraded")
    Watching("check", settings).keep_up(brief)
    assert spawn.call_count == 2
