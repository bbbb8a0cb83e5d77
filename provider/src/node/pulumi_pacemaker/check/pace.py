"""Decides when Postfix is tested. A node on which nothing happens tests it seldom."""

import math
from typing import Optional

from pulumi_pacemaker.decision.facts import Settings

# For this long after a client, a change of the cluster or a doubt, a test follows each interval.
ACTIVE_SECONDS = 60
# Otherwise the pause has this many intervals, up to the limit.
IDLE_INTERVALS = 10
LONGEST_IDLE_SECONDS = 60
# A test for no other reason than a change of the cluster waits this long, so that it does not slow down a move.
MOVE_SECONDS = 2


class Pace:
    def __init__(self, settings: Settings, now: float) -> None:
        self.interval = settings.interval
        self.idle_seconds = max(self.interval, min(IDLE_INTERVALS * self.interval, LONGEST_IDLE_SECONDS))
        self.tested_at = self.suspected_at = self.calm_until = -math.inf
        # The last change or doubt, the last client of Postfix, and the last connection to any server of this node.
        self.changed_at = self.client_at = self.connected_at = now

    def note_change(self, now: float) -> None:
        if not self.is_active(now):
            self.calm_until = now + MOVE_SECONDS
        self.changed_at = now

    def has_changed_lately(self, now: float) -> bool:
        return now < self.changed_at + ACTIVE_SECONDS

    def is_active(self, now: float) -> bool:
        return self.has_changed_lately(now) or now < self.client_at + ACTIVE_SECONDS

    def is_due(self, is_asked: bool, suspected_since: Optional[float], now: float) -> bool:
        """A Postfix that is only busy stays under suspicion, so that causes at most one test in each interval."""
        if suspected_since is not None and now >= self.suspected_at + self.interval:
            self.suspected_at = now
            return True
        # Any other connection is worth one test. A poll each minute must not keep the node active.
        pause = self.interval if self.is_active(now) or self.connected_at > self.tested_at else self.idle_seconds
        return is_asked or now >= max(self.tested_at + pause, self.calm_until)
