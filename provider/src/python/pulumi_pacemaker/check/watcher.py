"""The sensor of the network. It runs between the monitors, and asks Pacemaker whenever there is news."""

import json
import math
import select
import subprocess
import syslog
import time
from typing import Callable, List, Optional

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check.brief import Brief, attribute_of
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.decide import LOOK_SECONDS
from pulumi_pacemaker.decision.facts import Address, Facts
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import NO_LINK, Report, fields_of, holder_of
from pulumi_pacemaker.network.frames import packets_of
from pulumi_pacemaker.network.sensor import Sensor
from pulumi_pacemaker.pacemaker import cluster

# A router may put its answers last while it is busy.
GATEWAY_SECONDS = 10
# Changes of the kernel's tables come in bursts.
BURST_SECONDS = 0.1


class Watcher:
    def __init__(self, check: str) -> None:
        self.stepper = Stepper(check, Cache())
        self.settings, self.node = self.stepper.settings, self.stepper.node
        seconds = self.settings.round_seconds()
        rounds = max(3, math.ceil(self.settings.timeout / seconds))
        self.changes = kernel.subscribe()
        self.sensor = Sensor(rounds, max(2 * rounds, math.ceil(GATEWAY_SECONDS / seconds)))
        self.brief: Optional[Brief] = None
        self.report: Report = {}
        self.troubles: List[object] = []
        self.change_count = 0
        self.next_round = self.next_look = 0.0
        self.next_announcement = math.inf
        self.published = ""
        self.failed_looks = 0

    def watch(self, exchange: Callable[[], str]) -> None:
        """Returns when Pacemaker is gone. `exchange` raises SystemExit when the monitors have ended."""
        news = ""
        while self.failed_looks * LOOK_SECONDS < self.settings.fresh_seconds():
            earlier, news = news, exchange()
            if news != earlier:
                self.look_soon()
            try:
                self.work()
                self.wait()
            except subprocess.SubprocessError as error:
                syslog.syslog(syslog.LOG_WARNING, f"the test of the network cannot act: {error}")
                self.failed_looks, self.next_look = self.failed_looks + 1, 0
                time.sleep(LOOK_SECONDS)

    def look_soon(self) -> None:
        """The look is late, so that it does not slow down a move."""
        self.next_look = min(self.next_look, time.monotonic() + LOOK_SECONDS)

    def wait(self) -> None:
        seconds = max(0.0, min(self.next_round, self.next_look, self.next_announcement) - time.monotonic())
        if select.select([self.changes], [], [], seconds)[0]:
            time.sleep(BURST_SECONDS)
            for _ in packets_of(self.changes):
                pass
            earlier, self.sensor.tables = self.sensor.tables, kernel.read_tables()
            if self.sensor.tables != earlier:
                self.sensor.update(self.sensor.scope, self.sensor.peers)
                self.look_soon()

    def work(self) -> None:
        if self.brief and time.monotonic() >= self.next_round:
            self.sensor.next_round()
            self.next_round = time.monotonic() + self.settings.round_seconds()
        if self.renew_report() or time.monotonic() >= self.next_look:
            self.look()
        elif time.monotonic() >= self.next_announcement:
            self.look(self.settings.fresh_seconds() / 2 if self.next_look == math.inf else 0)

    def renew_report(self) -> bool:
        """Returns whether it has changed."""
        earlier = self.report
        if self.sensor.is_conclusive():
            found = self.sensor.report()
            troubles: List[object] = [(ip, one.fault) for ip, one in found.items() if one.fault]
            troubles += [ip for ip in found if not self.is_findable(ip)]
            self.troubles, self.change_count = troubles, self.change_count + (troubles != self.troubles)
            self.report = {ip: one._replace(changes=self.change_count) for ip, one in found.items()}
        return self.report != earlier

    def look(self, status_seconds: float = 0) -> None:
        decision = self.stepper.step(self.sense, status_seconds)
        self.failed_looks, self.next_look = 0, decision.wake_at or math.inf
        self.next_announcement = decision.announce_at or math.inf
        for action in decision.actions:
            hearing = self.sensor.hearings.get(holder_of(self.sensor.tables, action.subject))
            if action.kind is Do.ANNOUNCE and hearing:
                hearing.port.announce(action.subject)

    def sense(self, facts: Facts) -> Facts:
        brief = self.stepper.brief
        if brief != self.brief:
            self.brief = brief
            self.sensor.update(brief.scope, [one.report for one in facts.peers if one.report])
            self.renew_report()
        text = json.dumps(fields_of(self.report), separators=(",", ":"))
        # Pacemaker forgets the attributes of a node that it has lost sight of.
        if self.report and not text == self.published == brief.published.get(self.node):
            cluster.publish(attribute_of(self.stepper.check), self.node, text)
            self.published, self.stepper.cib_version = text, None
        addresses = tuple(self.address_of(ip, brief) for ip in brief.ids)
        return facts._replace(report=self.report or None, addresses=addresses)

    def is_findable(self, ip: str) -> bool:
        return bool(self.sensor.attachments[ip].subnet or self.sensor.scope.nics[ip])

    def address_of(self, ip: str, brief: Brief) -> Address:
        status, resource, attachment = self.stepper.status, brief.ids[ip], self.sensor.attachments[ip]
        link, is_placed = self.sensor.tables.links.get(attachment.interface), ip in brief.placed
        is_held = bool(holder_of(self.sensor.tables, ip) or (is_placed and link and ip in link.addresses))
        if is_placed:
            # While a restart for new parameters waits for the grace period, the kernel has the old address.
            is_changing = not is_held and resource in cluster.stopping_on(self.node)
        else:
            is_changing = bool(status.on_node(resource, self.node))
        return Address(
            ip,
            resource,
            is_held,
            has_link=attachment.fault not in NO_LINK,
            is_findable=self.is_findable(ip),
            is_placed=is_placed,
            is_changing=is_changing,
            runs_elsewhere=bool(status.running_nodes(resource) - {self.node}),
            has_failed=ip in brief.failed,
        )
