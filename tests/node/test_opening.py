"""The files that another user controls. Here that is any user, so that the tests need no root.

tests/cluster/postfix/foreignFiles.test.ts has files with other owners, and a real Postfix.
"""

import os
import tempfile
from pathlib import Path

import pytest

from pulumi_pacemaker.delivery.certificates import own_certificates
from pulumi_pacemaker.intake import keys, lookups
from pulumi_pacemaker.postfix import digests, maillog
from pulumi_pacemaker.postfix.accounts import named_recipients
from pulumi_pacemaker.postfix.digests import Digester, Use
from pulumi_pacemaker.postfix.jobs import read_commands, with_scripts
from pulumi_pacemaker.postfix.needs import sample_of
from pulumi_pacemaker.postfix.routing import Routing
from pulumi_pacemaker.trial.sandbox import copy_with_parents
from pulumi_pacemaker.trial.transports import results_in

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nmarker\n-----END CERTIFICATE-----\n"


@pytest.fixture
def top():
    """Any user can enter it, and can write to its folder "open"."""
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        folder = Path(name).resolve()
        folder.chmod(0o755)
        (folder / "open").mkdir()
        (folder / "open").chmod(0o777)
        yield folder


def write(path: Path, text: str, mode: int) -> str:
    path.write_text(text)
    path.chmod(mode)
    return str(path)


def link(path: Path, target: str) -> str:
    path.symlink_to(target)
    return str(path)


def digester(folder: Path) -> Digester:
    return Digester("mx", {}, str(folder))


@pytest.mark.parametrize(
    ("place", "mode", "expected"), [("open", 0o600, []), ("open", 0o644, ["marker"]), (".", 0o600, ["marker"])]
)
def test_a_link_leads_only_to_what_its_maker_could_read(top, place, mode, expected):
    write(top / "target", "marker\n", mode)
    assert sample_of(link(top / place / "to-file", str(top / "target"))) == expected
    assert sample_of(link(top / place / "to-folder", str(top)) + "/target") == expected
    assert (
        sample_of(link(top / place / "relative", f"../{top.name}/target" if place == "." else "../target")) == expected
    )
    os.link(str(top / "target"), str(top / place / "hard"))
    assert sample_of(str(top / place / "hard")) == expected


def test_a_closed_folder_protects_a_readable_file(top: Path) -> None:
    (top / "closed").mkdir(0o700)
    assert sample_of(link(top / "open/link", write(top / "closed/file", "marker\n", 0o644))) == []


def test_a_file_that_lies_in_the_folder_of_another_user_is_read(top: Path) -> None:
    assert sample_of(write(top / "open/file", "marker\n", 0o600)) == ["marker"]


def test_a_loop_of_links_ends(top: Path) -> None:
    assert sample_of(link(top / "loop", "loop")) == []


def test_the_comparison_follows_a_list_only_as_far_as_its_author_could(top: Path) -> None:
    closed, public = write(top / "closed", "marker\n", 0o600), write(top / "public", "ann\n", 0o644)
    # A file of root's has no more rights than the user who has named it.
    between = write(top / "between", f":include:{closed}\n", 0o644)
    members = write(top / "members", f":include:{between}\n:include:{public}\n", 0o666)
    reader = digester(top)
    found = reader.digest_all([Use(members, digests.RECIPIENTS)])
    assert {path for path, one in found.items() if one} == {members, between, public}
    assert reader.omissions == {closed: "any user controls a file that names it, but may not read it"}


def test_a_list_cannot_keep_a_file_out_of_the_comparison(top: Path) -> None:
    closed = write(top / "closed", "marker\n", 0o600)
    lists = [write(top / name, f":include:{closed}\n", mode) for name, mode in (("theirs", 0o666), ("ours", 0o644))]
    assert digester(top).digest_all([Use(one, digests.RECIPIENTS) for one in lists])[closed]


def test_the_comparison_reads_no_file_of_the_kernel(top: Path) -> None:
    assert digester(top).digest_all([Use("/proc/version", digests.LIST)]) == {"/proc/version": {}}


def test_the_comparison_bounds_what_other_users_give_it(top: Path) -> None:
    sparse = write(top / "sparse", "", 0o666)
    os.truncate(sparse, 200 << 20)
    many = write(top / "many", "".join(f":include:{top}/{number}\n" for number in range(3000)), 0o666)
    reader = digester(top)
    found = reader.digest_all([Use(sparse, digests.LIST), Use(many, digests.RECIPIENTS)])
    assert found[sparse] == {}
    assert set(found) == set(reader.omissions) == {sparse, many}


@pytest.mark.parametrize(("mode", "expected"), [(0o666, ["ann"]), (0o644, ["ann", "marker"])])
def test_the_accounts_of_an_included_list(top, mode, expected):
    members = write(top / "members", f"ann\n:include:{write(top / 'closed', 'marker', 0o600)}\n", mode)
    aliases = write(top / "aliases", f"team: :include:{members}\n", 0o644)
    assert [name for name, _ in named_recipients(Routing({"alias_maps": f"hash:{aliases}"}, [], {}, {}))] == expected


@pytest.mark.parametrize(("mode", "expected"), [(0o666, []), (0o644, ["marker"])])
def test_the_domains_of_a_table_in_a_list(top, mode, expected):
    domains = write(top / "domains", "texthash:" + write(top / "closed", "marker OK\n", 0o600), mode)
    assert Routing({"relay_domains": domains}, [], {}, {}).domains("relay_domains") == expected


@pytest.mark.parametrize(("mode", "is_read"), [(0o666, False), (0o644, True)])
def test_the_script_of_a_job(top, mode, is_read):
    job = write(top / "job", write(top / "script", "#!/bin/sh\nmarker\n", 0o700), mode)
    assert ("marker" in with_scripts(read_commands(job))) == is_read


def test_no_reader_follows_the_link_of_another_user(top: Path) -> None:
    closed = write(top / "closed", f"2020-01-01T00:00:00Z marker\n{CERTIFICATE}", 0o600)
    for path, is_read in ((link(top / "ours", closed), True), (link(top / "open/theirs", closed), False)):
        assert bool(maillog.from_file(path, 0, 100)) == is_read
        assert bool(own_certificates([path])) == is_read
        assert ("marker" in results_in(f"texthash:{path}", "")) == is_read


def test_the_health_check_and_the_trial_copy_nothing_through_such_a_link(top: Path) -> None:
    path = link(top / "open/theirs", write(top / "closed", "password = marker\n", 0o600))
    refusal = "any user controls a link that leads to it, but may not read it"
    with pytest.raises(OSError, match=refusal):
        lookups.read_settings(f"mysql:{path}")
    with pytest.raises(OSError, match=refusal):
        keys.test_keys([path, path], False)
    with pytest.raises(OSError, match=refusal):
        copy_with_parents(path, str(top / "copy"))
    assert not (top / "copy").exists()


def test_a_fifo_does_not_block(top: Path) -> None:
    path = str(top / "open/fifo")
    os.mkfifo(path)
    assert (sample_of(path), own_certificates([path]), maillog.from_file(path, 0, 100)) == ([], [], [])
    assert keys.test_keys([path], True) == "damaged"
