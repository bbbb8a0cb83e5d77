"""The count of the entries that a table gains, loses and changes."""

import random

import pytest

from pulumi_pacemaker.postfix.entries import count_changes, entries_of


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (b"a OK\nb OK\n", b"a OK\nab OK\nb OK\n", (2, 1, 0, 0)),
        (b"a OK\nb OK\n", b"", (2, 0, 2, 0)),
        (b"a OK\nb OK\n", b"b OK\r\n# note\nA\tOK", (2, 0, 0, 0)),
        (b"a x,\n# note\n\n y\nb OK\n", b"a x,\n# note\n\n z\nb OK\n", (2, 0, 0, 1)),
        (b'"a b" OK\n', b'"a c" OK\n', (1, 1, 1, 0)),
        (b"root: a\n", b"root a\n", (1, 0, 0, 0)),
    ],
)
def test_counts(old, new, expected):
    assert count_changes(old, new) == expected


def test_leaving_out_the_equal_parts_changes_no_count():
    draw = random.Random(1)

    def source(keys):
        return b"".join(b"k%d v%s\n" % (key, draw.choice([b""] * 8 + [b"\n w", b"\n#"])) for key in keys)

    for _ in range(2000):
        old, new = (source(key for key in range(8, 13) if draw.random() < 0.9) for _ in range(2))
        before, after = entries_of(old), entries_of(new)
        changed = [key for key in after if key in before and before[key] != after[key]]
        expected = (len(before), len(after.keys() - before.keys()), len(before.keys() - after.keys()), len(changed))
        assert count_changes(old, new) == expected
