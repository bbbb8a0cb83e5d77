"""Which changes concern open sessions, and the lease that holds a process."""

import subprocess
from typing import Dict

import pytest

from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.rollout.changes import LISTENING_PARAMETERS, mixes_in_sessions, needs_new_main
from pulumi_pacemaker.rollout.leases import Lease, wait_until, waits_for_lease

BASE = {
    **dict.fromkeys(LISTENING_PARAMETERS, ""),
    "relay_domains": "hash:/etc/postfix/domains",
    "relay_recipient_maps": "hash:/etc/postfix/users",
    "transport_maps": "hash:/etc/postfix/transport",
    "smtp_sasl_password_maps": "hash:/etc/postfix/passwords",
    "content_filter": "scan:[127.0.0.1]:10024",
}
SERVICES: Dict[str, Dict[str, str]] = {"smtp/inet": {}, "scan/unix": {}}


def configuration(settings, services=SERVICES):
    entries = [
        Service(label.split("/")[0], label.split("/")[1], [], "daemon", "", options, tuple(options))
        for label, options in services.items()
    ]
    return Configuration({**BASE, **settings}, entries, set())


@pytest.mark.parametrize(
    "settings, services, files, expected",
    [
        ({"relayhost": "[new]"}, SERVICES, "passwords passwords.db", False),
        ({}, SERVICES, "transport.db passwords.db users.db", False),
        ({"smtpd_helo_required": "yes", "smtpd_client_restrictions": "reject"}, SERVICES, "", False),
        ({"myhostname": "new", "message_size_limit": "1"}, SERVICES, "", False),
        ({"myhostname": "new"}, {**SERVICES, "587/inet": {"smtpd_sasl_auth_enable": "yes"}}, "", False),
        ({}, SERVICES, "domains.db users.db", True),
        ({"relay_domains": "", "virtual_alias_domains": "moved"}, SERVICES, "", True),
        ({"content_filter": ""}, {"smtp/inet": {}}, "", True),
        ({"header_checks": "x"}, {**SERVICES, "smtp/inet": {"smtpd_data_restrictions": "y"}}, "", True),
    ],
)
def test_sessions_end_only_if_smtpd_shares_a_change_with_other_daemons(settings, services, files, expected):
    replacements = dict.fromkeys(f"/etc/postfix/{name}" for name in files.split())
    assert mixes_in_sessions(configuration({}), configuration(settings, services), replacements) == expected


def test_a_master_with_the_old_protocols_gets_no_new_port():
    more = {**SERVICES, "[::1]:587/inet": {}}
    assert needs_new_main(configuration({}), configuration({"inet_protocols": "all"}, more))
    assert not needs_new_main(configuration({}), configuration({"inet_protocols": "all"}))
    assert not needs_new_main(configuration({}), configuration({}, more))


def test_a_reader_waits_until_the_lease_is_released(tmp_path):
    file = tmp_path / "main.cf"
    file.write_text("text")
    lease = Lease(str(file))
    assert lease.is_held
    with subprocess.Popen(["/bin/cat", str(file)], stdout=subprocess.PIPE) as reader:
        is_waiting = wait_until(lambda: waits_for_lease(reader.pid), 30)
        lease.release()
        assert is_waiting
        assert reader.communicate()[0] == b"text"
