"""The sensor of the network. It sends its rounds of requests, and asks for a step whenever there is news."""

import json
import math
from typing import List, Optional

from pulumi_pacemaker.check.brief import Brief, attribute_of
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.facts import Address, Facts
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import NO_LINK, Report, fields_of, holder_of
from pulumi_pacemaker.network.kernel import Tables
from pulumi_pacemaker.network.sensor import Sensor
from pulumi_pacemaker.pacemaker import cluster

# A router may put its answers last while it is busy.
GATEWAY_SECONDS = 10


class Watcher:
    def __init__(self, stepper: Stepper, tables: Tables, announcer: Announcer) -> None:
        self.stepper = stepper
        self.announcer = announcer
        self.settings, self.node = stepper.settings, stepper.node
        rounds = self.settings.silent_rounds()
        gateway_rounds = max(2 * rounds, math.ceil(GATEWAY_SECONDS / self.settings.round_seconds()))
        self.sensor = Sensor(tables, announcer.allowance, rounds, gateway_rounds)
        self.brief: Optional[Brief] = None
        self.report: Report = {}
        self.troubles: List[object] = []
        self.change_count = 0
        stepper.sensors.append(self.sense)
        stepper.followers.append(self.follow_step)

    def next_round(self) -> None:
        earlier = self.sensor.heard()
        self.sensor.next_round()
        if self.sensor.heard() != earlier:
            self.renew_report()

    def follow_tables(self, tables: Tables) -> None:
        self.sensor.tables = tables
        self.sensor.update(self.sensor.scope, self.sensor.peers)
        self.renew_report()

    def follow_step(self) -> None:
        stepper = self.stepper
        if stepper.brief != self.brief:
            if stepper.brief.scope != self.sensor.scope:
                stepper.alarm.set()
            self.brief = stepper.brief
            self.sensor.update(self.brief.scope, [one.report for one in stepper.facts.peers if one.report])
            self.renew_report()
        announced = [one.subject for one in stepper.decision.actions if one.kind is Do.ANNOUNCE]
        self.announcer.announce(self.sensor.tables, announced)

    def renew_report(self) -> None:
        earlier = self.report
        if self.sensor.is_conclusive():
            found = self.sensor.report()
            troubles: List[object] = [(ip, one.fault) for ip, one in found.items() if one.fault]
            troubles += [ip for ip in found if not self.is_findable(ip)]
            self.troubles, self.change_count = troubles, self.change_count + (troubles != self.troubles)
            self.report = {ip: one._replace(changes=self.change_count) for ip, one in found.items()}
        if self.report != earlier:
            self.stepper.alarm.set()

    def sense(self, facts: Facts) -> Facts:
        """This runs in the child of a step."""
        brief, notes = self.stepper.brief, self.stepper.children.notes
        text = json.dumps(fields_of(self.report), separators=(",", ":"))
        # Pacemaker forgets the attributes of a node that it has lost sight of.
        if self.report and not text == notes.get("report") == brief.published.get(self.node):
            cluster.publish(attribute_of(self.stepper.check), self.node, text)
            notes["report"] = text
        known = brief.ids if brief.scope == self.sensor.scope else {}
        return facts._replace(report=self.report or None, addresses=tuple(self.address_of(ip, brief) for ip in known))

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
