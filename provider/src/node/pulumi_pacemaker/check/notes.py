"""What the sensors of Postfix keep between two tests, for as long as the daemon runs.

All times are those of the monotonic clock, so setting the time of day neither ends nor prolongs anything.
"""

import time
from typing import Any, Dict, List, Set

from pulumi_pacemaker.decision.restarts import Tries

# How long a resource that stays down can suspend the check.
MAX_WAIT_SECONDS = 120
MOST_VISITS = 200


class Notes:
    def __init__(self, facts: Dict[str, Any]) -> None:
        self.facts = facts

    def visits(self) -> List[float]:
        """The times of the check's sessions at the port."""
        visits: List[float] = self.facts.get("visits", [])[-MOST_VISITS:]
        self.facts["visits"] = visits
        return visits

    def forget(self, *names: str) -> None:
        for name in names:
            self.facts.pop(name, None)

    def age(self, name: str) -> float:
        """The seconds since the moment with this name. A missing moment is set to the present."""
        now = time.monotonic()
        return now - float(self.facts.setdefault(name, now))

    def is_due(self, name: str, seconds: float) -> bool:
        is_due = self.age(name) >= seconds
        if is_due:
            self.facts[name] = time.monotonic()
        return is_due

    def may_unblock(self) -> bool:
        """A passed dialogue does not reset these tries."""
        tries = Tries(*self.facts.get("unblocking", [])).spend(time.monotonic())
        if tries:
            self.facts["unblocking"] = tries
        return tries is not None

    def wait_for(self, resources: Set[str]) -> Set[str]:
        """Records that exactly these resources are not ready, and returns those within the limit of the wait."""
        now, before = time.monotonic(), self.facts.get("waits", {})
        since = self.facts["waits"] = {resource: before.get(resource, now) for resource in resources}
        return {resource for resource in resources if now - since[resource] < MAX_WAIT_SECONDS}
