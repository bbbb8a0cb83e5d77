"""What the sensors of Postfix keep between two tests, for as long as the daemon runs.

All times are those of the monotonic clock, so setting the time of day neither ends nor prolongs anything.
"""

import time
from typing import Any, Dict, List, Set

from pulumi_pacemaker.decision.restarts import Tries

# How long a resource that stays down can suspend the check.
MAX_WAIT_SECONDS = 120
MOST_SESSIONS = 200


class Notes:
    def __init__(self, values: Dict[str, Any]) -> None:
        self.values = values

    def session_times(self) -> List[float]:
        """The times of the check's sessions at the port."""
        session_times: List[float] = self.values.get("visits", [])[-MOST_SESSIONS:]
        self.values["visits"] = session_times
        return session_times

    def forget(self, *names: str) -> None:
        for name in names:
            self.values.pop(name, None)

    def age(self, name: str) -> float:
        """The seconds since the moment with this name. A missing moment is set to the present."""
        now = time.monotonic()
        return now - float(self.values.setdefault(name, now))

    def is_due(self, name: str, seconds: float) -> bool:
        is_due = self.age(name) >= seconds
        if is_due:
            self.values[name] = time.monotonic()
        return is_due

    def may_unblock(self) -> bool:
        """Counts a restart by unblock.py, and returns False if there have been too many. A pass does not reset that."""
        tries = Tries(*self.values.get("unblocking", [])).spend(time.monotonic())
        if tries:
            self.values["unblocking"] = tries
        return tries is not None

    def wait_for(self, resources: Set[str]) -> Set[str]:
        """Records that exactly these resources are not ready, and returns those within the limit of the wait."""
        now, before = time.monotonic(), self.values.get("waits", {})
        since = self.values["waits"] = {resource: before.get(resource, now) for resource in resources}
        return {resource for resource in resources if now - since[resource] < MAX_WAIT_SECONDS}
