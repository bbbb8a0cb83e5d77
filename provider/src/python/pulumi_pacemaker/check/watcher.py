"""Watches the network of this node between the monitors. It asks Pacemaker only while something is wrong."""

import json
import math
import select
import subprocess
import syslog
import time
from typing import Callable, Dict, Optional, Set, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check.bans import Bans
from pulumi_pacemaker.check.brief import Brief, attribute_of, read_brief
from pulumi_pacemaker.check.repairs import Repairs
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import Report, fields_of, rank_of
from pulumi_pacemaker.network.frames import packets_of
from pulumi_pacemaker.network.sensor import Sensor
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option

# A router may put its answers last while it is busy.
GATEWAY_SECONDS = 10
LOOK_SECONDS = 1
# Changes of the kernel's tables come in bursts.
BURST_SECONDS = 0.1


def changes_of(reports: Dict[str, Report]) -> Set[Tuple[str, int]]:
    return {(node, one.changes) for node, report in reports.items() for one in report.values() if one.changes}


class Watcher:
    def __init__(self, check: str, interval: float, brief: Brief) -> None:
        self.check = check
        self.node = option("CRM_meta_on_node")
        self.round_seconds = min(interval / 4, 1)
        rounds = max(3, math.ceil(float(option("timeout")) / self.round_seconds))
        self.changes = kernel.subscribe()
        self.sensor = Sensor(rounds, max(2 * rounds, math.ceil(GATEWAY_SECONDS / self.round_seconds)))
        self.bans = Bans(check, self.round_seconds)
        self.repairs = Repairs(self.sensor)
        self.cache = Cache()
        self.report: Report = {}
        self.others: Dict[str, Report] = {}
        self.published = ""
        self.troubles: object = []
        self.change_count = 0
        self.next_round = self.next_look = 0.0
        self.brief = brief
        self.compare()

    def watch(self, news: Callable[[], Optional[Brief]]) -> None:
        """`news` returns the brief of a monitor once. It raises SystemExit when the watcher must end."""
        while True:
            try:
                self.accept(news())
                self.step()
            except subprocess.SubprocessError as error:
                syslog.syslog(syslog.LOG_WARNING, f"the test of the network will try again: {error}")
                time.sleep(LOOK_SECONDS)
            self.wait()

    def accept(self, brief: Optional[Brief]) -> None:
        if brief is None:
            return
        earlier, self.brief = self.brief, brief
        # Pacemaker forgets the attributes of a node that it has lost sight of.
        self.published = brief.published.get(self.node, "")
        if brief.are_all_online and not earlier.are_all_online:
            self.repairs.note_fault()
        if brief != earlier:
            self.compare()

    def compare(self) -> None:
        earlier = changes_of(self.others)
        self.others = {node: one for node, one in self.brief.reports().items() if node != self.node}
        # A fault of another node can make a start fail on this one.
        if changes_of(self.others) - earlier:
            self.repairs.note_fault()
        self.sensor.update(self.brief.scope, list(self.others.values()))

    def wait(self) -> None:
        seconds = max(0.0, min(self.next_round, self.next_look) - time.monotonic())
        if select.select([self.changes], [], [], seconds)[0]:
            time.sleep(BURST_SECONDS)
            for _ in packets_of(self.changes):
                pass
            self.sensor.tables = kernel.read_tables()
            self.compare()

    def step(self) -> None:
        now = time.monotonic()
        if now >= self.next_round:
            self.sensor.next_round()
            self.next_round = time.monotonic() + self.round_seconds
        earlier = self.report
        if self.sensor.is_conclusive():
            self.report = self.sensor.report()
        troubles = [*rank_of(self.report), *(one for one in self.brief.ids if not self.repairs.can_start(one))]
        if troubles != self.troubles:
            self.troubles, self.change_count = troubles, self.change_count + 1
            self.repairs.note_fault()
        self.publish(earlier)
        if rank_of(self.report) != rank_of(earlier):
            self.look(now)
        elif not (rank_of(self.report) or self.bans.is_banning or self.repairs.may_be_needed(self.brief)):
            # The first look after a change of the addresses is late, so that it does not slow down a move.
            self.next_look = self.next_round + LOOK_SECONDS
        elif now >= self.next_look:
            self.look(now)
        # A node that is about to give way must not draw the clients back.
        if not self.bans.is_banning:
            self.repairs.announce(self.brief)

    def publish(self, earlier: Report) -> None:
        for address, one in self.report.items():
            if one.fault != (earlier[address].fault if address in earlier else ""):
                state = " ".join([one.fault or "no fault", *one.lost])
                syslog.syslog(
                    syslog.LOG_WARNING, f"the network of {address} on {one.interface or 'this node'}: {state}"
                )
        counted = {address: one._replace(changes=self.change_count) for address, one in self.report.items()}
        text = json.dumps(fields_of(counted), separators=(",", ":"))
        if self.report and text != self.published:
            cluster.publish(attribute_of(self.check), self.node, text)
            self.published = text

    def look(self, now: float) -> None:
        self.next_look = now + LOOK_SECONDS
        status = cluster.current_status(self.cache, self.check, option("service"))
        self.accept(read_brief(status, self.check, option("service"), self.node))
        parts = [
            one
            for name in (option("service"), *self.brief.ids.values())
            for one in cluster.elements_of(status.root, name)
        ]
        is_managed = all(one.get("managed") == "true" for one in parts if cluster.nodes_of([one]) <= {self.node})
        if self.report and is_managed and self.node in status.running_nodes(self.check):
            self.bans.review(status, self.report, self.others, now)
            if self.bans.is_banning:
                self.repairs.give_way(self.brief)
            self.repairs.review(status, self.brief)
            if self.bans.due is not None and self.bans.due > now:
                self.next_look = min(self.next_look, self.bans.due)
