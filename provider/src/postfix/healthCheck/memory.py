"""What the health check remembers on its node between two monitors. A stop of the check or a reboot clears it."""

import json
import os
import time
from pathlib import Path
from typing import Dict, Set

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


def age(file: Path) -> float:
    """The seconds since the file was written. A missing file is created."""
    if not file.exists():
        file.touch()
    return time.time() - file.stat().st_mtime


def remove(*files: Path) -> None:
    for file in files:
        if file.exists():
            file.unlink()


def count_try(file: Path) -> bool:
    """Counts a try of a remedy, unless it has not helped several times in a row."""
    earlier = "" if age(file) > TRY_PAUSE_SECONDS else file.read_text()
    if earlier.count("\n") >= MOST_TRIES:
        return False
    file.write_text(earlier + "tried\n")
    return True


class Memory:
    def __init__(self, check: str, folder: Path) -> None:
        # This file is as old as the ban. It has content once the check has passed on another node.
        self.ban = folder / f"{check}.ban"
        # This file has a line for each ban that has expired.
        self.expired = folder / f"{check}.expired"
        # This file is as old as the first dialogue that passed after the last ban.
        self.recovery = folder / f"{check}.recovery"
        # This file has the time since which the check has waited for each resource.
        self.waits = folder / f"{check}.waits"
        # This file exists while this node is banned for a fault that shows without Postfix.
        self.unfit = folder / f"{check}.unfit"
        # This file exists while the ban is for refusals of clients that no test of this node has explained.
        self.unexplained = folder / f"{check}.unexplained"
        # These files have a line for each try of a remedy since the last pass.
        self.tries = {remedy: folder / f"{check}.{remedy}" for remedy in ("restarts", "retries")}
        # This file has a line for each restart that was to get deliveries going. A passed dialogue does not reset it.
        self.unblocks = folder / f"{check}.unblocks"
        # This file is as old as the last look at the deliveries.
        self.review = folder / f"{check}.review"

    def clear(self) -> None:
        remove(self.ban, self.expired, self.recovery, self.waits, self.unfit, *self.tries.values())
        remove(self.unblocks, self.review, self.unexplained)

    def may_try(self, remedy: str) -> bool:
        return count_try(self.tries[remedy])

    def may_unblock(self) -> bool:
        return count_try(self.unblocks)

    def is_review_due(self) -> bool:
        is_due = age(self.review) >= REVIEW_SECONDS
        if is_due:
            self.review.touch()
        return is_due

    def forget_faults(self) -> None:
        remove(self.unfit, self.unexplained, *self.tries.values())

    def begin_ban(self, is_unexplained: bool = False) -> None:
        self.ban.write_text("")
        remove(self.recovery, self.unfit, self.unexplained)
        if is_unexplained:
            self.unexplained.touch()

    def ban_seconds(self) -> int:
        """Each ban that has expired doubles the next one. A ban that an operator or a drill has lifted does not."""
        return FIRST_BAN_SECONDS << (self.expired.read_text().count("\n") if self.expired.exists() else 0)

    def has_ban_expired(self) -> bool:
        return age(self.ban) > self.ban_seconds()

    def record_expiry(self) -> None:
        with self.expired.open("a") as file:
            file.write("expired\n")

    def has_passed_elsewhere(self) -> bool:
        return self.ban.stat().st_size > 0

    def record_pass_elsewhere(self) -> None:
        ban = self.ban.stat()
        if ban.st_size == 0:
            self.ban.write_text("passed elsewhere")
            os.utime(str(self.ban), (ban.st_atime, ban.st_mtime))

    def record_pass(self) -> None:
        self.forget_faults()
        if self.expired.exists() and age(self.recovery) > RECOVERY_SECONDS:
            remove(self.expired, self.recovery)

    def wait_for(self, resources: Set[str]) -> Set[str]:
        """Records that exactly these resources are not ready, and returns those within the limit of the wait."""
        now = time.monotonic()
        before: Dict[str, float] = json.loads(self.waits.read_text() or "{}") if self.waits.exists() else {}
        since = {resource: before.get(resource, now) for resource in resources}
        if since != before:
            self.waits.write_text(json.dumps(since))
        return {resource for resource in resources if now - since[resource] < MAX_WAIT_SECONDS}
