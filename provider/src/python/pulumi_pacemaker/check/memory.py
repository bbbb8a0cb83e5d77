"""What the health check remembers on its node between two monitors. A stop of the check or a reboot clears it.

All times are those of the monotonic clock, so setting the time of day neither ends nor prolongs anything.
"""

import contextlib
import json
import time
from pathlib import Path
from typing import Any, Dict, List, Set

FIRST_BAN_SECONDS = 600
# How long the check must pass on a node before its earlier bans are forgotten.
RECOVERY_SECONDS = 600
# How long a resource that stays down can suspend the check.
MAX_WAIT_SECONDS = 120
# How often the check tries one remedy without a pass in between, and how long it then pauses.
MOST_TRIES = 3
TRY_PAUSE_SECONDS = 600
# The pause between two looks at the deliveries.
REVIEW_SECONDS = 20
MOST_VISITS = 200


def remove(*files: Path) -> None:
    for file in files:
        if file.exists():
            file.unlink()


class Memory:
    def __init__(self, check: str, folder: Path) -> None:
        self.file = folder / f"{check}.memory"
        self.facts: Dict[str, Any] = {}
        with contextlib.suppress(OSError, ValueError):
            self.facts = json.loads(self.file.read_text())
        # The times of the check's sessions at the port.
        self.visits: List[float] = self.facts.get("visits", [])

    def save(self) -> None:
        """The check also works on a file system that it cannot write."""
        with contextlib.suppress(OSError):
            self.file.write_text(json.dumps({**self.facts, "visits": self.visits[-MOST_VISITS:]}))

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

    def is_review_due(self) -> bool:
        return self.is_due("review", REVIEW_SECONDS)

    def may_try(self, remedy: str) -> bool:
        """Counts a try of a remedy, unless it has not helped several times in a row."""
        now, tries = time.monotonic(), self.facts.get(remedy, [])
        earlier = tries if tries and now - tries[-1] <= TRY_PAUSE_SECONDS else []
        if len(earlier) < MOST_TRIES:
            self.facts[remedy] = [*earlier, now]
        return len(earlier) < MOST_TRIES

    def may_unblock(self) -> bool:
        """A passed dialogue does not reset these tries."""
        return self.may_try("unblocks")

    def forget_faults(self) -> None:
        self.forget("unfit", "causes", "restarts", "retries")

    def begin_ban(self, causes: List[str]) -> None:
        """`causes` has the digests of the defects for which Postfix has failed on this node."""
        self.forget("recovery", "unfit", "may return")
        self.facts.update(ban=time.monotonic(), causes=causes)

    def has_failed_for(self, causes: List[str]) -> bool:
        return not set(causes).isdisjoint(self.facts.get("causes", []))

    def record_unfit(self) -> None:
        """From now on, the result of this passive node lasts for as long as a fault shows without Postfix."""
        self.facts.update(ban=time.monotonic(), unfit=True)

    def is_unfit(self) -> bool:
        return "unfit" in self.facts

    def ban_seconds(self) -> int:
        """Each ban that has expired doubles the next one. A ban that an operator or a drill has lifted does not."""
        return FIRST_BAN_SECONDS << int(self.facts.get("expired", 0))

    def has_ban_expired(self) -> bool:
        return self.age("ban") > self.ban_seconds()

    def record_expiry(self) -> None:
        self.facts["expired"] = self.facts.get("expired", 0) + 1

    def allow_return(self) -> None:
        """Lets Postfix be tried on this node again once its ban has ended."""
        self.facts["may return"] = True

    def may_return(self) -> bool:
        return "may return" in self.facts

    def record_pass(self) -> None:
        self.forget_faults()
        if "expired" in self.facts and self.age("recovery") > RECOVERY_SECONDS:
            self.forget("expired", "recovery")

    def wait_for(self, resources: Set[str]) -> Set[str]:
        """Records that exactly these resources are not ready, and returns those within the limit of the wait."""
        now, before = time.monotonic(), self.facts.get("waits", {})
        since = self.facts["waits"] = {resource: before.get(resource, now) for resource in resources}
        return {resource for resource in resources if now - since[resource] < MAX_WAIT_SECONDS}
