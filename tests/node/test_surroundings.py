"""Which accounts, authorities and hosts a configuration uses. tests/cluster/postfix has them with a real Postfix."""

import base64
import os
from pathlib import Path
from typing import Any, Dict, List, Optional, Set

import pytest

from pulumi_pacemaker.postfix import hosts
from pulumi_pacemaker.postfix.accounts import find_accounts
from pulumi_pacemaker.postfix.authorities import find_authorities
from pulumi_pacemaker.postfix.digests import MAX_PARSED_BYTES
from pulumi_pacemaker.postfix.routing import Routing, key_of, read_start

Texts = Dict[str, str]

DEFAULTS = {
    "alias_maps": "hash:/aliases",
    "default_transport": "smtp",
    "local_transport": "local:mx.example",
    "mydestination": "mx.example, localhost",
    "myorigin": "mx.example",
    "recipient_delimiter": "+",
    "relay_transport": "relay",
    "smtp_host_lookup": "dns",
}
FILES = {
    "/aliases": "",
    "/etc/passwd": "ann:x\nben:x\n",
    "/etc/hosts": "192.0.2.1 a.corp\n192.0.2.2 b.corp\n# 192.0.2.3 c.corp\n127.0.1.1 mx.corp mx\n",
}
NATIVE = {"smtp_host_lookup": "dns, native"}


def routing(main: Texts, files: Optional[Texts] = None, relay_options: str = "") -> Routing:
    master = [f"{name} unix - - n - - {name}" for name in ("local", "lmtp", "smtp", "smtpd")]
    master.append(f"relay unix - - n - - smtp {relay_options}")
    return Routing({**DEFAULTS, **main}, master, {**FILES, **(files or {})}, {})


def names(found: Dict[str, Any]) -> List[str]:
    return sorted(one["name"] for one in found.values() if one and "name" in one)


@pytest.mark.parametrize(
    ("main", "aliases", "expected"),
    [
        ({}, "", []),
        ({}, "info: ann\nann: ben", ["ben"]),
        ({}, "info: ann\nann: \\ann, ben+copy", ["ann", "ben"]),
        ({}, "root: ann\nann: ann@example.net", []),
        ({}, 'info: "|/bin/tell ann", /var/log/ben', []),
        ({"myorigin": "example.net"}, "info: ann, ben@localhost", ["ben"]),
        ({"mydestination": ""}, "info: ann", []),
        ({"local_transport": "error:no local delivery"}, "info: ann", []),
        ({"transport_maps": "inline:{mx.example=smtp:[store]}"}, "info: ann", []),
        ({"virtual_alias_maps": "inline:{ {a@example.org = ann, ben@example.net} }"}, "", ["ann"]),
        ({"virtual_alias_maps": "regexp:{ {/^a b@/i ann}, {/(.*)/ $1} }"}, "", ["ann"]),
        ({"virtual_alias_maps": "inline:{@mx.example=ben@example.net}"}, "info: ann", []),
        ({"always_bcc": "ann@mx.example", "luser_relay": "ben"}, "", ["ann", "ben"]),
        ({"local_recipient_maps": "inline:{ben=x} $alias_maps"}, "", ["ben"]),
    ],
)
def test_accounts(main, aliases, expected):
    assert names(find_accounts(routing(main, {"/aliases": aliases}))) == expected


def test_a_missing_account_has_no_name_and_a_circle_of_files_ends() -> None:
    files = {"/aliases": "team: :include:/team", "/team": "# ann\nno-such-user\n:include:/team\n"}
    assert find_accounts(routing({}, files)) == {key_of("no-such-user"): None}


def test_an_account_of_the_name_service_counts() -> None:
    assert names(find_accounts(routing({}, {"/aliases": "info: root"}))) == ["root"]


@pytest.mark.parametrize(
    ("main", "relay_options", "expected"),
    [
        ({"relayhost": "[a.corp]"}, "", []),
        ({**NATIVE, "relayhost": "[a.corp]:587, b.corp, c.corp, [mx.corp]"}, "", ["a.corp", "b.corp"]),
        ({"smtp_dns_support_level": "disabled", "content_filter": "smtp:a.corp:10024"}, "", ["a.corp"]),
        ({"disable_dns_lookups": "yes", "virtual_transport": "lmtp:inet:a.corp:24"}, "", ["a.corp"]),
        ({"transport_maps": "inline:{x=relay:a.corp, y=smtp:b.corp}"}, "-o smtp_host_lookup=native", ["a.corp"]),
        ({**NATIVE, "transport_maps": "inline:{a.corp=smtp:, x=error:b.corp}"}, "", ["a.corp"]),
        ({**NATIVE, "relay_domains": "a.corp"}, "", ["a.corp"]),
        ({**NATIVE, "relay_domains": "a.corp", "relayhost": "b.corp"}, "", ["b.corp"]),
        (NATIVE, "-o { smtp_fallback_relay = [b.corp] }", ["b.corp"]),
    ],
)
def test_next_hops(monkeypatch, main, relay_options, expected):
    monkeypatch.setattr(hosts, "resolve", lambda _: {})
    assert names(hosts.find_hosts(routing(main, {}, relay_options), ["mx"])) == expected


def test_a_next_hop_in_dns_is_compared_only_if_postfix_does_not_ask_dns_first(monkeypatch: Any) -> None:
    answers: Dict[str, Set[str]] = {"c.corp": {"192.0.2.3"}}
    monkeypatch.setattr(hosts, "resolve", lambda _: answers)
    assert hosts.find_hosts(routing({**NATIVE, "relayhost": "c.corp"}), []) == {}
    only_native = routing({"smtp_host_lookup": "native", "relayhost": "c.corp"})
    assert hosts.find_hosts(only_native, []) == {key_of("c.corp"): {"addresses": ["192.0.2.3"]}}


@pytest.mark.parametrize(
    ("main", "expected"),
    [
        ({"smtp_tls_security_level": "encrypt"}, []),
        ({"smtp_tls_security_level": "dane"}, []),
        ({"lmtp_tls_security_level": "secure"}, ["lmtp"]),
        ({"smtp_tls_security_level": "secure", "smtp_tls_trust_anchor_file": "/anchor"}, []),
        ({"smtp_enforce_tls": "yes", "smtp_tls_enforce_peername": "yes"}, ["smtp"]),
        ({"smtp_tls_policy_maps": "inline:{a=encrypt, {b = secure tafile=/anchor}}"}, []),
        ({"smtp_tls_policy_maps": "socketmap:inet:127.0.0.1:8461:postfix"}, ["smtp"]),
        ({"smtpd_tls_ask_ccert": "yes"}, []),
        ({"smtpd_tls_ask_ccert": "yes", "smtpd_relay_restrictions": "permit_tls_all_clientcerts"}, ["smtpd"]),
        ({"smtpd_tls_req_ccert": "yes"}, ["smtpd"]),
    ],
)
def test_programs_that_verify(main, expected):
    assert list(find_authorities(routing(main), [])) == expected


def test_only_hashed_names_count_in_a_folder_of_authorities(tmp_path: Path) -> None:
    for name in ("0123abcd.0", "other.pem"):
        encoded = base64.b64encode(name.encode()).decode()
        (tmp_path / name).write_text(f"-----BEGIN CERTIFICATE-----\n{encoded}\n-----END CERTIFICATE-----\n")
    main = {"smtp_tls_security_level": "verify", "smtp_tls_CApath": f"{tmp_path}/"}
    found: Dict[str, Any] = find_authorities(routing(main), [])
    expected = {"certificate": base64.b64encode(b"0123abcd.0").decode(), "folder": str(tmp_path)}
    assert list(found["smtp"]["own"].values()) == [expected]


def test_reading_is_bounded(tmp_path: Path) -> None:
    os.mkfifo(str(tmp_path / "pipe"))
    assert read_start(str(tmp_path / "pipe")) == ""
    (tmp_path / "large").write_text("first\n" + "x" * MAX_PARSED_BYTES)
    assert read_start(str(tmp_path / "large")) == "first"
