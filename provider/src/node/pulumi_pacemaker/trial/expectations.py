"""Holds a configuration to the input `expect`. mail/configuration/model/policy.ts writes the file that has it."""

import ipaddress
import json
import re
from typing import List, NamedTuple, Optional

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.postfix.planned import read_text
from pulumi_pacemaker.trial.questions import Answer, Envelope, Listener, Questions


class Expected(NamedTuple):
    """`PostfixExpectation` in mail/configuration/postfixConfiguration.ts describes the fields."""

    client: str
    sender: str
    recipient: str
    result: str
    port: int
    login: str = ""
    nextHop: str = ""

    def describe(self) -> str:
        login = f" with the login {self.login}" if self.login else ""
        route = f" and go to {self.nextHop}" if self.nextHop else ""
        mail = f"mail from <{self.sender}> to <{self.recipient}>, sent by {self.client}{login} on port {self.port},"
        return f"{mail} should be {self.result}{route}"


def read_expectations(path: str) -> List[Expected]:
    return [Expected(**one) for one in json.loads(read_text(path))["expect"]]


def is_route(wanted: str, route: str) -> bool:
    """The program may name the transport, the next hop, or both."""
    transport, _, next_hop = route.partition(":")
    return re.sub(r":25$", "", wanted.lower()) in {
        re.sub(r":25$", "", one.lower()) for one in (route, transport, next_hop)
    }


def find_breach(expected: Expected, answer: Answer) -> Optional[str]:
    if answer.is_accepted() != (expected.result == "accepted"):
        return f"Postfix answers: {answer.reply}"
    if not expected.nextHop or any(is_route(expected.nextHop, route) for route in answer.routes):
        return None
    return f"Postfix sends it to {' and '.join(answer.routes)}" if answer.routes else "Postfix holds or discards it"


def listener_for(expected: Expected, listeners: List[Listener]) -> Optional[Listener]:
    """A client on the node meets a service at the loopback address, if the port has one."""
    is_remote = not ipaddress.ip_address(expected.client).is_loopback
    reachable = [one for one in listeners if one.port == expected.port and (one.is_public or not is_remote)]
    return min(reachable, key=lambda one: one.is_public, default=None)


def judge_expectations(questions: Questions, expectations: List[Expected]) -> List[Finding]:
    """Any client could get these replies, so they are not censored."""
    if expectations:
        questions.start(has_databases=True)
    findings = []
    for expected in expectations:
        listener = listener_for(expected, questions.listeners)
        if listener:
            envelope = Envelope(expected.client, expected.sender, expected.recipient, expected.login)
            answer = questions.ask(listener, envelope, finds_route=bool(expected.nextHop))
            is_untried = answer.is_fault() and bool(questions.databases)
            breach = f"Postfix answers: {answer.reply}" if is_untried else find_breach(expected, answer)
        else:
            is_untried = False
            breach = "Postfix has no service there for that client" if expected.result == "accepted" else None
        if breach:
            kind = "untried-expectation" if is_untried else "broken-expectation"
            findings.append(Finding(kind, expected.describe(), [OWN_WORDS + breach]))
    return findings
