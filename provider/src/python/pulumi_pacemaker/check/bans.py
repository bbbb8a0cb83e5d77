"""Keeps the address off this node while another node has a better network, by the health check's own ban."""

import syslog
import time
from pathlib import Path
from typing import Dict, Optional, Set, Tuple

from pulumi_pacemaker.check.memory import remove
from pulumi_pacemaker.network.attachment import RANKS, Report, is_cut_off, rank_of
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option, state_folder

# A ban outlasts its fault by this time, which doubles whenever the fault comes back.
FIRST_HOLD_SECONDS = 10
LONGEST_HOLD_SECONDS = 60
# After this time without a fault, a link no longer counts as flapping.
STEADY_SECONDS = 300
# The time that another node takes to publish the same fault.
PUBLISH_SECONDS = 0.4
# How much later than another node this one may recover from a fault that they share.
LAG_SECONDS = 3


def ban_file(check: str) -> Path:
    """The monitor publishes nothing while this file exists. It has the result that was published before."""
    return state_folder() / f"{check}.network-ban"


def lift(check: str) -> None:
    file = ban_file(check)
    if file.exists():
        if file.read_text() != "banned":
            cluster.publish(check, option("CRM_meta_on_node"), None)
        remove(file)


class Bans:
    def __init__(self, check: str, round_seconds: float) -> None:
        self.check = check
        self.node = option("CRM_meta_on_node")
        self.round_seconds = round_seconds
        self.is_banning = ban_file(check).exists()
        self.was_shared = False
        # While this node is worse than another one: the moment at which it gives way.
        self.due: Optional[float] = None
        self.hold_seconds = 0
        self.hold_until = time.monotonic() + FIRST_HOLD_SECONDS
        self.simulated: Optional[Tuple[cluster.Status, Set[str], bool]] = None

    def review(self, status: cluster.Status, own: Report, others: Dict[str, Report], now: float) -> None:
        """`now` is a moment before the status was read."""
        rank = rank_of(own)
        # A node without a report is no reason for a ban, and none to end one.
        ranks = {one: rank_of(others.get(one, {})) for one in status.online - {self.node}}
        better = {one for one in ranks if ranks[one] < rank and (one in others or self.is_banning)}
        if better:
            self.note_worse(own, now)
        else:
            self.due, self.was_shared = None, bool(rank)
        unfit = ("banned",) if is_cut_off(own) else ("banned", "failed")
        fit = {one for one in ranks if status.results.get(one) not in unfit}
        is_banned = status.results.get(self.node) == "banned"
        if self.due is not None and self.would_serve(status, better & fit):
            if now >= self.due and not (self.is_banning and is_banned):
                self.ban(status)
        elif self.is_banning:
            equals = {one for one in fit if ranks[one] <= rank}
            if not (is_banned and now < self.hold_until and self.would_serve(status, equals)):
                syslog.syslog(syslog.LOG_NOTICE, f"the network no longer keeps {option('address')} off this node")
                lift(self.check)
                self.is_banning = False

    def note_worse(self, own: Report, now: float) -> None:
        if self.due is None:
            # The other nodes notice a fault of the switch within one round. Other faults and repairs are less prompt.
            is_sudden = rank_of(own) >= [RANKS["silent"]] and not self.was_shared
            self.due = now + self.round_seconds + (PUBLISH_SECONDS if is_sudden else LAG_SECONDS)
            doubled = 2 * self.hold_seconds if now < self.hold_until + STEADY_SECONDS else 0
            self.hold_seconds = min(max(doubled, FIRST_HOLD_SECONDS), LONGEST_HOLD_SECONDS)
        self.hold_until = now + self.hold_seconds

    def would_serve(self, status: cluster.Status, nodes: Set[str]) -> bool:
        if not nodes:
            return False
        if self.simulated is None or self.simulated[:2] != (status, nodes):
            result = cluster.would_serve(option("address"), option("service"), status.nodes - nodes)
            self.simulated = (status, nodes, result)
        return self.simulated[2]

    def ban(self, status: cluster.Status) -> None:
        if not self.is_banning:
            ban_file(self.check).write_text(status.results.get(self.node, ""))
            syslog.syslog(syslog.LOG_ERR, f"banning {option('address')} from this node: another has a better network")
        self.is_banning = True
        cluster.publish(self.check, self.node, "banned")
