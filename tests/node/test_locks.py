"""The wait for the lock that the monitor and the watcher share."""

import fcntl

import pytest

from pulumi_pacemaker.base.locks import lock


def test_the_wait_ends_with_an_error_that_names_the_file_and_a_free_lock_is_taken(tmp_path):
    path = tmp_path / "check.decision"
    with path.open("wb") as holder, path.open("wb") as waiter:
        lock(holder, 0)
        with pytest.raises(TimeoutError, match=r"held the lock on .*check\.decision for 0\.02 s"):
            lock(waiter, 0.02)
        fcntl.flock(holder, fcntl.LOCK_UN)
        lock(waiter, 0)
        with pytest.raises(TimeoutError):
            lock(holder, 0)
