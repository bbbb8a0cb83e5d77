"""The comparison of the nodes does not read a large file that is as a rollout has written it."""

import hashlib
import os
from pathlib import Path
from typing import List

import pytest

from pulumi_pacemaker.postfix.digests import Digester, Use
from pulumi_pacemaker.postfix.routing import Routing

LARGE = "".join(f"user{number}@example.org OK\n" for number in range(50000))


def roll_out(path: Path, text: str, digest: str = "recorded") -> str:
    path.write_text(text)
    path.chmod(0o644)
    status = path.stat()
    try:
        os.setxattr(str(path), "user.pulumi-pacemaker.sha256", digest.encode())
    except OSError:
        pytest.skip("the file system has no extended attributes")
    os.setxattr(str(path), "user.pulumi-pacemaker.stamp", f"{status.st_size} {status.st_mtime_ns}".encode())
    return str(path)


def source_digests(path: str) -> List[str]:
    found = Digester("mx", {}, os.path.dirname(path)).digest_all([Use(path, "texthash")])[path]
    assert found
    return found["source"]


def test_a_large_table_counts_by_its_recorded_digest_and_is_not_parsed(tmp_path: Path) -> None:
    path = roll_out(tmp_path / "table", LARGE)
    (tmp_path / "table.db").write_text("")
    digester = Digester("mx", {}, str(tmp_path))
    assert digester.digest_all([Use(path, "hash")]) == {path: {"source": ["recorded"]}}
    assert Routing({}, [], {}, digester.built, digester.recorded).entries(f"hash:{path}") == []


def test_a_small_table_is_read(tmp_path: Path) -> None:
    assert "recorded" not in source_digests(roll_out(tmp_path / "table", "user@example.org OK\n"))


def test_an_edit_of_the_same_size_is_noticed(tmp_path: Path) -> None:
    path = roll_out(tmp_path / "table", LARGE)
    written = os.stat(path).st_mtime_ns
    Path(path).write_text(LARGE.replace("user1@", "userX@"))
    os.utime(path, ns=(written + 1000, written + 1000))
    assert "recorded" not in source_digests(path)


def test_the_record_does_not_count_if_another_user_may_write_it(tmp_path: Path) -> None:
    path = roll_out(tmp_path / "table", LARGE)
    os.chmod(path, 0o666)
    assert "recorded" not in source_digests(path)


def test_a_copy_without_the_record_is_the_same_table(tmp_path: Path) -> None:
    path = roll_out(tmp_path / "table", LARGE, hashlib.sha256(LARGE.encode()).hexdigest())
    (tmp_path / "copy").write_text(LARGE)
    assert set(source_digests(path)) < set(source_digests(str(tmp_path / "copy")))
