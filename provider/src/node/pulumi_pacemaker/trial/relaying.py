"""Finds the services that relay for an outsider: a client on the Internet, without a login, to a foreign domain."""

import contextlib
import ipaddress
import re
from typing import Iterator, List, NamedTuple

from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.postfix.configuration import Service, has_ipv4, items, label
from pulumi_pacemaker.trial.questions import Envelope, Questions

# These are reserved and not in use. An address for documentation would not do, because examples put it into mynetworks.
# `outsider` in mail/relay/model/expectations.ts is the first.
OUTSIDERS = {4: "192.88.99.113", 6: "2001:2::113"}
FOREIGN_SENDER, FOREIGN_RECIPIENT = "someone@outsider.example", "someone@elsewhere.example"
# By the IP version: no site has a network with a shorter prefix.
SHORTEST_PREFIX = {4: 8, 6: 16}
RULES = ("relay_domains", "smtpd_recipient_restrictions", "smtpd_relay_restrictions")
MOST_SENDER_BYTES = 1 << 20


class Opening(NamedTuple):
    service: str
    envelope: Envelope
    reply: str
    # The settings that decide who may relay.
    rules: List[str]

    def describe(self) -> str:
        client, sender, recipient, _ = self.envelope
        return f"{self.service} answers the client {client}, for mail from <{sender}> to <{recipient}>: {self.reply}"


def outsiders(networks: str, versions: List[int]) -> List[str]:
    """A network that is far too large need not contain one of OUTSIDERS, so it adds an address of its own."""
    found = [OUTSIDERS[version] for version in versions]
    for item in items(re.sub(r"[][]", "", networks)):
        with contextlib.suppress(ValueError):
            network = ipaddress.ip_network(item)
            if network.version in versions and network.prefixlen < SHORTEST_PREFIX[network.version]:
                inside = [network[network.num_addresses // 3 * third + 1] for third in (1, 2)]
                if ipaddress.ip_address(OUTSIDERS[network.version]) not in network:
                    found += [str(one) for one in inside if one.is_global][:1]
    return found


def forged_senders(smtpd: Service) -> Iterator[str]:
    """Anybody can give a sender, so a rule that lets one relay opens the relay."""
    rules = " ".join(smtpd.settings.get(f"smtpd_{name}_restrictions", "") for name in ("relay", "recipient"))
    for table in re.findall(r"check_sender_access[\s,]+(\S+:\{.*?\}|[^\s,]+)", rules):
        yield f"someone@{smtpd.settings['myhostname'].partition('.')[2] or 'localdomain'}"
        text, path = table, table.rpartition(":")[2]
        with contextlib.suppress(OSError):
            text = read_regular(path, MOST_SENDER_BYTES).decode("ascii", "replace") if path.startswith("/") else table
        permitted = re.search(r"(?im)(?:^|[{,] *)([\w.+-]+@)?(\w[\w.-]*)[ \t=]+(?:OK|permit)\b", text)
        if permitted:
            yield (permitted.group(1) or "someone@") + permitted.group(2)


def find_openings(questions: Questions) -> List[Opening]:
    questions.start(has_databases=False)
    settings = questions.configuration.settings
    versions = [4] * has_ipv4(settings) + [6] * (items(settings["inet_protocols"]) != ["ipv4"])
    openings = []
    for listener in questions.listeners:
        smtpd = listener.twin
        if not listener.is_public or smtpd.settings["smtpd_tls_req_ccert"].lower() == "yes":
            continue
        networks = smtpd.settings["mynetworks"] if "mynetworks" in smtpd.options else questions.networks
        clients, rules = outsiders(networks, versions), [networks, *(smtpd.settings.get(name, "") for name in RULES)]
        envelopes = [Envelope(client, FOREIGN_SENDER, FOREIGN_RECIPIENT) for client in clients]
        envelopes += [Envelope(clients[0], one, FOREIGN_RECIPIENT) for one in dict.fromkeys(forged_senders(smtpd))]
        for envelope in envelopes:
            answer = questions.ask(listener, envelope)
            if answer.is_accepted():
                openings.append(Opening(label(listener.service), envelope, answer.reply, rules))
    return openings


def added_openings(new: List[Opening], old: List[Opening]) -> List[Opening]:
    """A service that relays for a client with any sender does so with each one."""
    known = {(one.service, one.envelope) for one in old}
    added = [one for one in new if (one.service, one.envelope) not in known]
    return [one for one in added if (one.service, one.envelope._replace(sender=FOREIGN_SENDER)) not in known]
