"""Which next hops a node tries, how often, and what it makes of the replies. The client is a stub here."""

import json
import time
from types import SimpleNamespace

import pytest

from pulumi_pacemaker.nexthop import pacing, trial
from pulumi_pacemaker.nexthop.client import Reply, client_settings
from pulumi_pacemaker.nexthop.routes import routes_of
from pulumi_pacemaker.postfix.configuration import Configuration, Service

HOP, OTHER = "[198.51.100.1]:587", "[198.51.100.2]"
MAIN = {
    "default_transport": "smtp",
    "relay_transport": "relay",
    "mydomain": "site.test",
    "myhostname": "a.site.test",
    "myorigin": "a.site.test",
    "inet_interfaces": "all",
    "relayhost": HOP,
}
LOGIN = {"smtp_sasl_auth_enable": "yes", "smtp_sasl_password_maps": "static:user:password"}
ACCEPTED = Reply("deliverable", "250 Ok")
WRONG = "SASL authentication failed; server h[a] said: 535 5.7.8 No"
WRONG_PASSWORD = Reply("undeliverable", WRONG, [WRONG])


def said(reply, command="RCPT TO"):
    return Reply("undeliverable", f"host h[a] said: {reply} (in reply to {command} command)")


def configuration_with(**main):
    settings = {**MAIN, **main}
    programs = {"smtp": "smtp", "relay": "smtp", "lmtp": "lmtp", "error": "error"}
    services = [Service(name, "unix", [], program, "", settings) for name, program in programs.items()]
    return Configuration(settings, services, set(settings))


def test_the_routes_of_parameters_and_tables():
    table = f"inline:{{a.test=smtp:{OTHER}, b.test=smtp:{OTHER}, c.test=smtp:, d.test=error:no, e.test=lmtp:unix:a/b}}"
    senders = f"inline:{{@shop.test={OTHER}}}"
    main = {"relay_domains": "in.test", "transport_maps": table, "sender_dependent_relayhost_maps": senders}
    routes = routes_of(configuration_with(**main))
    sender, anybody = "double-bounce@site.test", ["postmaster@example.org", "postmaster@in.test"]
    assert [(one.service.name, one.next_hop, one.sender, one.recipients) for one in routes] == [
        ("smtp", HOP, sender, anybody),
        ("relay", HOP, sender, ["postmaster@in.test"]),
        ("smtp", OTHER, "postmaster@shop.test", anybody),
        ("smtp", OTHER, sender, ["postmaster@a.test"]),
    ]
    assert not any(".test" in one.name for one in routes)
    assert routes_of(configuration_with(relayhost="")) == []


def test_the_client_gets_nothing_that_writes_to_the_node_or_sends_a_copy():
    left_out = ("always_bcc", "smtp_tls_session_cache_database", "smtp_address_verify_target", "soft_bounce")
    configuration = configuration_with(**LOGIN, **dict.fromkeys(left_out, "x"), smtp_bind_address="192.0.2.11")
    settings = client_settings(routes_of(configuration)[0], configuration.built_in)
    assert {*LOGIN, "smtp_bind_address", "myhostname"} <= set(settings) and not set(left_out) & set(settings)


@pytest.mark.parametrize(
    "main, source",
    [
        ({"smtp_bind_address": "192.0.2.25"}, None),
        ({"inet_interfaces": "192.0.2.25"}, None),
        ({"inet_interfaces": "192.0.2.25, 127.0.0.1"}, ""),
        ({"inet_interfaces": "192.0.2.25", "smtp_bind_address": "192.0.2.11"}, "192.0.2.11"),
        ({"inet_interfaces": "192.0.2.11, 2001:db8::25, ::1"}, "192.0.2.11"),
    ],
)
def test_a_node_without_the_floating_address_tries_only_from_the_right_source(main, source):
    settings = trial.with_own_interfaces({**MAIN, **main}, "smtp", {"192.0.2.11"})
    assert (settings and (settings["smtp_bind_address"], settings["inet_interfaces"])) == (
        None if source is None else (source, "all")
    )


@pytest.mark.parametrize(
    "reply, outcome, is_certain, has_failed_login",
    [
        (ACCEPTED, "served", False, False),
        (said("550 5.1.1 User unknown"), "served", False, False),
        (said("556 5.1.10 Domain example.org does not accept mail (nullMX)"), "served", False, False),
        (said("451 4.7.1 Greylisting in action"), "served", False, False),
        (said("554 5.7.1 Access denied"), "refused", True, False),
        (said("454 4.7.1 <postmaster@example.org>: Relay access denied"), "refused", True, False),
        (said("530 5.7.0 Must issue a STARTTLS command first", "MAIL FROM"), "refused", True, False),
        (said("553 5.7.1 <a@b>: Sender address rejected: not owned by user u"), "refused", False, False),
        (said("451 4.3.0 Try again"), "refused", False, False),
        (Reply("undeliverable", "host h[a] refused to talk to me: 421 Closed"), "refused", True, False),
        (Reply("undeliverable", "Server certificate not verified"), "refused", True, False),
        (Reply("undeliverable", "connect to h[a]:25: Connection refused"), "unreachable", False, False),
        (WRONG_PASSWORD, "refused", True, True),
        (Reply("undeliverable", "lost connection with h[a] while performing the EHLO"), "refused", True, True),
        (ACCEPTED._replace(log=[WRONG]), "served", False, True),
        (Reply("", "Postfix's smtp has failed", has_crashed=True), "untested", False, False),
    ],
)
def test_what_a_reply_says_of_the_node(reply, outcome, is_certain, has_failed_login):
    found = trial.judge(reply, LOGIN, "smtp")
    assert (found.outcome, found.is_certain, found.has_failed_login) == (outcome, is_certain, has_failed_login)


@pytest.fixture
def node(monkeypatch, tmp_path):
    node = SimpleNamespace(now=1000.0, main={}, reply=lambda recipient: ACCEPTED, sessions=[], log=[])

    def probe(folder, route, settings, recipient, deadline):
        node.sessions.append(node.now)
        return node.reply(recipient)

    def run(seconds=1, most_seconds=0):
        node.now += seconds
        return pacing.try_next_hops(str(tmp_path), ["192.0.2.25"], most_seconds)

    node.run = run
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path / "agents"))
    monkeypatch.setattr(time, "monotonic", lambda: node.now)
    monkeypatch.setattr(trial, "probe", probe)
    monkeypatch.setattr(pacing, "own_addresses", lambda: {"192.0.2.11"})
    monkeypatch.setattr(pacing, "read_log", lambda *_: node.log)
    monkeypatch.setattr(pacing, "read_despite_tables", lambda *_: configuration_with(**node.main))
    return node


def pauses_within(node, seconds, most_seconds):
    for _ in range(seconds // 15):
        node.run(15, most_seconds)
    return [later - earlier for earlier, later in zip(node.sessions, node.sessions[1:])]


def test_the_check_tries_every_five_minutes(node):
    assert set(pauses_within(node, 1800, pacing.PAUSE_SECONDS)) == {300}


def test_a_refusal_is_tried_sooner_until_it_has_lasted(node):
    node.reply = lambda _: said("554 5.7.1 No", "MAIL FROM")
    pauses = pauses_within(node, 3600, pacing.PAUSE_SECONDS)
    assert pauses == sorted(pauses) and (pauses[0], pauses[-1]) == (30, 300)


@pytest.mark.parametrize("reply", ["550 5.1.1 User unknown", "553 5.7.1 Sender address rejected"])
def test_a_next_hop_that_objects_to_the_addresses_is_not_provoked(node, reply):
    node.reply = lambda _: said(reply, "MAIL FROM")
    assert pauses_within(node, 900, 0) == [15, 15, 300, 300]


def test_a_refused_login_waits_ever_longer_however_often_it_is_asked_for(node):
    node.main, node.reply = {**LOGIN, "relay_domains": "in.test"}, lambda _: WRONG_PASSWORD
    assert pauses_within(node, 7200, 0) == [900, 1800, 3600]
    assert [one.outcome for one in node.run()] == ["refused", "refused"]


def test_only_other_credentials_end_that_wait(node):
    node.main, node.reply = dict(LOGIN), lambda _: WRONG_PASSWORD
    node.run()
    node.main["smtp_helo_name"], node.reply = "b.site.test", lambda _: ACCEPTED
    assert node.run()[0].outcome == "refused"
    node.main["smtp_sasl_password_maps"] = "static:user:other"
    assert node.run()[0].outcome == "served" and len(node.sessions) == 2


def test_a_delivery_in_the_log_ends_it_once(node):
    node.main, node.reply = LOGIN, lambda _: WRONG_PASSWORD
    text = "smtp[7]: A1: to=<a@b>, relay=198.51.100.1[198.51.100.1]:587, delay=1, dsn=2.0.0, status=sent (250 Ok)"
    node.log = [SimpleNamespace(time=0, text=text)]
    assert pauses_within(node, 600, 0) == [15]


def test_the_record_of_another_release_is_replaced(node, tmp_path):
    node.run()
    file = pacing.folder_for(str(tmp_path)) / "record"
    file.write_text(json.dumps([{"relayhost": []}, *json.loads(file.read_text())[1:]]))
    assert [one.outcome for one in node.run(1, pacing.PAUSE_SECONDS)] == ["served"]


def test_a_trial_that_was_killed_counts_as_a_refused_login(node):
    node.main, node.reply = LOGIN, lambda _: 1 / 0
    with pytest.raises(ZeroDivisionError):
        node.run()
    assert node.run()[0].outcome == "untested" and len(node.sessions) == 1


def test_a_next_hop_for_the_own_domain_is_no_fault_unless_it_has_relayed_before(node):
    def own_only(recipient):
        return ACCEPTED if recipient.endswith("@site.test") else said("554 5.7.1 Relay access denied")

    found = []
    for node.reply in (own_only, lambda _: ACCEPTED, own_only):
        found += [(one.outcome, one.is_certain) for one in node.run()]
    assert found == [("partly", False), ("served", False), ("partly", True)]


def test_a_next_hop_that_knows_neither_recipient_has_served_the_node(node):
    found = []
    for node.reply in (lambda _: ACCEPTED, lambda _: said("550 5.1.1 User unknown")):
        found += [(one.outcome, one.is_certain) for one in node.run()]
    assert found == [("served", False)] * 2


@pytest.mark.parametrize("host", ["127.0.0.1", "192.0.2.11", "192.0.2.25"])
def test_a_server_of_the_stack_is_not_tried(node, host):
    node.main = {"relayhost": f"[{host}]:10024"}
    assert node.run() == [] and node.sessions == []
