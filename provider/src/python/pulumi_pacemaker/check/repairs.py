"""Undoes what a fault of the network leaves behind: a lost or a stray address, a fail count, a router's old entry."""

import syslog
import time
from typing import Dict, Tuple

from pulumi_pacemaker.check import recovery
from pulumi_pacemaker.check.brief import Brief
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import RANKS, holder_of
from pulumi_pacemaker.network.sensor import Sensor
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option

# The kernel and Pacemaker must disagree for this long, so that a start or a stop is not taken for a fault.
PROOF_SECONDS = 2
RETRY_SECONDS = 15
# A failure of an address is put down to the network for this long after a fault.
AFTERMATH_SECONDS = 60
# After a move or a fault, the address is announced every second for this long.
EAGER_SECONDS = 30
REFRESH_SECONDS = 10


class Repairs:
    def __init__(self, sensor: Sensor) -> None:
        self.sensor = sensor
        self.node = option("CRM_meta_on_node")
        # When each repair that an address needs is due.
        self.due: Dict[Tuple[str, str], float] = {}
        self.aftermath_until = 0.0
        self.eager_until = 0.0
        self.announced = 0.0

    def note_fault(self) -> None:
        self.aftermath_until = time.monotonic() + AFTERMATH_SECONDS
        self.eager_until = time.monotonic() + EAGER_SECONDS

    def is_held(self, address: str) -> bool:
        return bool(holder_of(self.sensor.tables, address))

    def is_findable(self, address: str) -> bool:
        """Whether IPaddr2 finds the interface. If not, its start fails, and its stop leaves the address."""
        return bool(self.sensor.attachments[address].subnet or self.sensor.scope.nics[address])

    def can_start(self, address: str) -> bool:
        return RANKS[self.sensor.attachments[address].fault] < RANKS["down"] and self.is_findable(address)

    def give_way(self, brief: Brief) -> None:
        """The next node could not start an IPv6 address that this one still answers for."""
        for address, resource in brief.ids.items():
            if self.is_held(address) and not self.is_findable(address):
                self.carry_out("remove", address, resource)

    def may_be_needed(self, brief: Brief) -> bool:
        is_misplaced = any(self.is_held(one) != (one in brief.placed) for one in brief.ids)
        return is_misplaced or bool(self.due) or (bool(brief.failed) and time.monotonic() < self.aftermath_until)

    def needed_for(self, address: str, status: cluster.Status, brief: Brief) -> str:
        resource = brief.ids[address]
        is_placed = address in brief.placed
        if status.on_node(resource, self.node) and not is_placed:
            # Pacemaker is at work, or a stop has failed.
            return ""
        if self.is_held(address) and not is_placed and status.running_nodes(resource):
            return "remove"
        if not self.can_start(address):
            return ""
        if is_placed and not self.is_held(address):
            return "restart"
        return "clean up" if address in brief.failed and time.monotonic() < self.aftermath_until else ""

    def review(self, status: cluster.Status, brief: Brief) -> None:
        now = time.monotonic()
        needed = [(address, self.needed_for(address, status, brief)) for address in brief.ids]
        self.due = {one: self.due.get(one, now + PROOF_SECONDS) for one in needed if one[1]}
        if any(repair == "restart" for _, repair in needed):
            self.note_fault()
        for (address, repair), due in self.due.items():
            if now >= due:
                self.due[address, repair] = now + RETRY_SECONDS
                self.carry_out(repair, address, brief.ids[address])

    def carry_out(self, repair: str, address: str, resource: str) -> None:
        if repair == "restart":
            syslog.syslog(syslog.LOG_ERR, f"{address} has vanished from this node")
            recovery.request(resource, self.node)
        elif repair == "remove":
            syslog.syslog(syslog.LOG_WARNING, f"removing {address}: {resource} belongs on another node")
            link = self.sensor.tables.links[holder_of(self.sensor.tables, address)]
            kernel.delete_address(link, address)
            self.sensor.tables = kernel.read_tables()
        else:
            syslog.syslog(syslog.LOG_NOTICE, f"clearing the failure of {resource}: its network is back")
            # Without --force, the failures of the whole group would be cleared.
            cluster.clear_failure(resource, self.node, "--force")

    def announce(self, brief: Brief) -> None:
        """While a node is offline, it may have the address too, and the two must not take turns at the router."""
        now, addresses = time.monotonic(), list(filter(self.is_held, brief.placed))
        if not addresses:
            self.eager_until = now + EAGER_SECONDS
        is_eager = now < self.eager_until
        if (is_eager or brief.are_all_online) and now >= self.announced + (1 if is_eager else REFRESH_SECONDS):
            self.announced = now
            for address in addresses:
                hearing = self.sensor.hearings.get(holder_of(self.sensor.tables, address))
                if hearing:
                    hearing.port.announce(address)
