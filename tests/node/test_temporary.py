"""The settings that a node adds to its own main.cf, and the conditions under which it does."""

import json
import time
from pathlib import Path
from typing import List

import pytest

from pulumi_pacemaker.check import outdated
from pulumi_pacemaker.postfix import refusals, temporary

ORIGINAL = "soft_bounce = no\n"
REASONS = json.loads((Path(__file__).parent / "agreement/refusals.json").read_text())


@pytest.fixture
def main(tmp_path, monkeypatch):
    """No master runs on this queue, so nothing is reloaded."""
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setattr(temporary, "LOCK_FILE", str(tmp_path / "lock"))
    monkeypatch.setattr(temporary, "setting", lambda *_: str(tmp_path))
    (tmp_path / "main.cf").write_text(ORIGINAL)
    return tmp_path / "main.cf"


def is_soft_after(main: Path, reasons: List[str]) -> bool:
    outdated.follow_marks("check", str(main.parent), reasons)
    return "\nsoft_bounce = yes\n" in main.read_text()


def test_the_settings_last_as_long_as_the_mark(main: Path) -> None:
    main.chmod(0o640)
    assert is_soft_after(main, ["missed"])
    assert is_soft_after(main, ["pending"])
    assert not is_soft_after(main, [])
    assert (main.read_text(), main.stat().st_mode & 0o777) == (ORIGINAL, 0o640)


def test_a_pending_mark_counts_once_it_has_outlasted_a_rollout(main: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert [is_soft_after(main, ["pending"]) for _ in range(2)] == [False, False]
    later = time.monotonic() + temporary.ROLLOUT_SECONDS + 1
    monkeypatch.setattr(time, "monotonic", lambda: later)
    assert is_soft_after(main, ["pending"])


def test_nothing_changes_during_a_rollout(main: Path) -> None:
    (main.parent / ".main.cf.smtp.new").touch()
    assert not is_soft_after(main, ["missed"])


def test_a_line_that_somebody_has_changed_stays(main: Path) -> None:
    is_soft_after(main, ["missed"])
    main.write_text(main.read_text().replace("\nbounce_queue_lifetime = 100d", "\nbounce_queue_lifetime = 1d"))
    is_soft_after(main, [])
    assert main.read_text() == ORIGINAL + "bounce_queue_lifetime = 1d\n"


def test_the_end_of_the_check_takes_out_everything(main: Path) -> None:
    refusals.keep_refused(str(main.parent), ["hop.example.org"])
    assert "\nsmtp_delivery_status_filter = regexp:" in main.read_text()
    assert is_soft_after(main, ["unlisted"])
    outdated.release("check")
    assert (main.read_text(), list(main.parent.glob("*refusals*"))) == (ORIGINAL, [])


def test_a_refused_node_keeps_the_filter_of_its_user(main: Path) -> None:
    main.write_text("default_delivery_status_filter =\n")
    refusals.keep_refused(str(main.parent), ["hop.example.org"])
    assert main.read_text() == "default_delivery_status_filter =\n"


def test_refusals_are_told_apart_as_by_the_tables() -> None:
    reasons = REASONS["kept"] + REASONS["returned"]
    assert [one for one in reasons if refusals.is_about_node(f"host hop[192.0.2.1] {one}")] == REASONS["kept"]
