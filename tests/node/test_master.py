"""What is concluded from the master process and its children."""

import pytest

from pulumi_pacemaker.postfix.master import Activity, has_spun
from pulumi_pacemaker.postfix.reload import identity_of, service_of


@pytest.mark.parametrize(
    "after, expected",
    [
        pytest.param(Activity(2, "10", "100"), True, id="in a loop"),
        pytest.param(Activity(2, "11", "100"), False, id="waits for events"),
        pytest.param(Activity(2, "10", "150"), False, id="forks without a pause"),
        pytest.param(Activity(1.01, "10", "100"), False, id="gets no processor"),
        pytest.param(None, False, id="sleeps"),
    ],
)
def test_a_busy_master_has_not_spun(after, expected):
    assert has_spun(Activity(1, "10", "100"), after) == expected


@pytest.mark.parametrize(
    "command, name, kind",
    [
        ("smtpd -n 2525 -t inet -u -o stress=", "2525", "inet"),
        ("smtpd -n smtp -t inet -u", "25", "inet"),
        ("smtpd -n [127.0.0.1]:10025 -t inet", "127.0.0.1:10025", "inet"),
        ("qmgr -l -t unix -u", "qmgr", "unix"),
        ("pipe -t unix user=nobody argv=/bin/tool -n other -t x", "pipe", "unix"),
    ],
)
def test_a_process_belongs_to_its_service_in_any_spelling(command, name, kind):
    assert service_of(command.split()) == identity_of(name, kind)


def test_a_child_that_has_not_started_its_program_belongs_to_no_service():
    assert service_of(["/usr/lib/postfix/sbin/master", "-w", ""]) is None
