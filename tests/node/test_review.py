"""The comparison of a staged table with the present one."""

import pytest

from pulumi_pacemaker.rollout.review import review_table

RULES = "if /^A b/\n/^Subject: one/ WARN\nendif\n"


def review(tmp_path, old, new, has_patterns=False, listed=0):
    path, root = tmp_path / "table", tmp_path / "copy"
    staged = root / path.relative_to("/")
    staged.parent.mkdir(parents=True)
    staged.write_text(new)
    if old is not None:
        path.write_text(old)
    return review_table({"path": str(path), "hasPatterns": has_patterns, "listed": listed}, str(root))


def test_a_new_table_gains_its_entries_and_shows_none(tmp_path):
    assert review(tmp_path, None, "a OK\nb OK\n") == {"before": 0, "gained": 2, "lost": 0, "changed": 0}


def test_the_list_is_bounded_and_begins_with_what_is_lost_or_changed(tmp_path):
    assert review(tmp_path, "a 1\nb 1\n", "c 1\nd 1\nb 2\n", listed=3)["entries"] == [
        {"key": "a", "old": "1", "new": None},
        {"key": "b", "old": "1", "new": "2"},
        {"key": "c", "old": None, "new": "1"},
    ]


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        (RULES.replace("one", "two"), [1, 1, 0]),
        (RULES.replace("WARN", "REJECT"), [0, 0, 1]),
        (RULES + RULES.replace("A b", "A c"), [3, 0, 0]),
    ],
)
def test_a_pattern_may_have_spaces_and_occur_again(tmp_path, new, expected):
    answer = review(tmp_path, RULES, new, has_patterns=True)
    assert [answer[name] for name in ("gained", "lost", "changed")] == expected
