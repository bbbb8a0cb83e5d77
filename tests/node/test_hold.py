"""A hold that does not come to rest names the cause. The master is a process that reads master.cf after a SIGHUP."""

import contextlib
import os
import subprocess
import sys

import pytest

from pulumi_pacemaker.base.owners import all_processes
from pulumi_pacemaker.rollout import hold
from pulumi_pacemaker.rollout.leases import waits_for_lease

MASTER = """
import os, signal, sys, time
signal.signal(signal.SIGHUP, signal.SIG_IGN if sys.argv[1] == "deaf" else lambda *_: open("master.cf").close())
if sys.argv[1] == "starting" and os.fork() == 0:
    os.dup2(1, 5)
    print(flush=True)
elif sys.argv[1] != "starting":
    print(flush=True)
sys.stdin.read()
"""


@contextlib.contextmanager
def master_in(folder, kind):
    (folder / "master.cf").write_text("")
    argv = [sys.executable, "-c", MASTER, kind]
    with subprocess.Popen(argv, cwd=str(folder), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        yield next(one for one in all_processes() if one.pid == process.pid)


@pytest.fixture(autouse=True)
def one_attempt(monkeypatch):
    monkeypatch.setattr(hold, "ATTEMPT_SECONDS", 0)


def test_a_master_at_rest_is_held(tmp_path):
    with master_in(tmp_path, "sound") as master:
        lease = hold.hold_master(str(tmp_path), master)
        is_waiting = waits_for_lease(master.pid)
        lease.release()
    assert is_waiting


def test_a_daemon_that_keeps_starting_is_named_and_the_master_goes_on(tmp_path):
    with master_in(tmp_path, "starting") as master:
        with pytest.raises(hold.NotAtRestError, match=r"python\S* \(pid \d+\) had not finished starting"):
            hold.hold_master(str(tmp_path), master)
        assert not waits_for_lease(master.pid)


def test_a_master_that_does_not_reload_is_not_held(tmp_path, monkeypatch):
    monkeypatch.setattr(hold, "MASTER_SECONDS", 0.01)
    with master_in(tmp_path, "deaf") as master, pytest.raises(hold.NotAtRestError, match="did not begin a reload"):
        hold.hold_master(str(tmp_path), master)


def test_an_open_master_cf_prevents_the_hold(tmp_path):
    with master_in(tmp_path, "sound") as master, open(os.path.join(str(tmp_path), "master.cf")):  # noqa: SIM117
        with pytest.raises(hold.NotAtRestError, match=r"keeps \S+/master.cf open"):
            hold.hold_master(str(tmp_path), master)
