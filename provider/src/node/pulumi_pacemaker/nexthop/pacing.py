"""Decides when each route is tried. The health check and the commands share one record, which a reboot clears.

All times are those of the monotonic clock.
"""

import contextlib
import glob
import json
import os
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Sequence

from pulumi_pacemaker.base.cache import stamp_of
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.locks import lock
from pulumi_pacemaker.delivery.hops import parse_next_hop
from pulumi_pacemaker.delivery.retries import hops_folder
from pulumi_pacemaker.delivery.stalls import deliveries_in
from pulumi_pacemaker.nexthop.client import STEP_SECONDS, client_settings
from pulumi_pacemaker.nexthop.routes import DEFAULTS, Route, digest, routes_of
from pulumi_pacemaker.nexthop.trial import (
    SERVED,
    UNTESTED,
    Trial,
    is_in_stack,
    logs_in,
    own_addresses,
    try_route,
    with_own_interfaces,
)
from pulumi_pacemaker.pacemaker import background
from pulumi_pacemaker.postfix.configuration import Configuration, read_despite_tables
from pulumi_pacemaker.postfix.instance import stamp_of_configuration
from pulumi_pacemaker.postfix.maillog import read_log

# The pause between two trials. After a refusal, it begins with the shorter one, and grows with the refusal's age.
PAUSE_SECONDS = 300
SHORT_PAUSE_SECONDS = 30
# A next hop may block a client that it rejects often. After this many objections in a row, nothing shortens the pause.
MOST_OBJECTIONS = 3
# A refused login is not repeated for this long. The wait doubles, because a provider counts failures over hours.
FIRST_HOLD_SECONDS = 900
LONGEST_HOLD_SECONDS = 4 * 3600
# For all routes together.
TRIAL_SECONDS = scaled(20)

LASTING_REFUSAL = re.compile(r" said: (5|4\d\d[ -]4\.7\.)")


class Result(NamedTuple):
    name: str
    next_hop: str
    outcome: str
    reason: str
    is_certain: bool
    # While the login is not repeated, the end of that wait.
    held_until: float
    at: float
    # When the next hop has last served the route as it is now, or else when that was first tried.
    since: float
    has_served: bool
    objections: int
    # A digest of all that the client was given.
    stamp: str

    def is_due(self, now: float, most_seconds: float) -> bool:
        if self.objections >= MOST_OBJECTIONS:
            return now >= self.at + PAUSE_SECONDS
        is_refused = self.outcome not in (SERVED, UNTESTED)
        pause = max(SHORT_PAUSE_SECONDS, (self.at - self.since - PAUSE_SECONDS) / 2) if is_refused else PAUSE_SECONDS
        return now >= self.at + min(pause, most_seconds, PAUSE_SECONDS)


class Hold(NamedTuple):
    """A login that has failed."""

    failures: int
    at: float
    trial: Trial
    # Whether a delivery in the log ends the wait. Local users can write to the log, so it does only once.
    trusts_log: bool = True

    def until(self) -> float:
        return self.at + min(FIRST_HOLD_SECONDS << min(self.failures - 1, 10), LONGEST_HOLD_SECONDS)


def folder_for(configuration_folder: str) -> Path:
    return hops_folder() / digest(os.path.normpath(configuration_folder))


def files_in(value: str) -> List[str]:
    """The sources of the tables in a value, and the files that are built from them."""
    return sorted(one for path in re.findall(r":(/[^\s,{}]+)", value) for one in glob.glob(glob.escape(path) + "*"))


def account_of(route: Route) -> str:
    """This changes with the credentials."""
    tables = route.service.settings.get(f"{route.service.program}_sasl_password_maps", "")
    is_by_sender = route.name.startswith("sender_dependent_")
    host = parse_next_hop(route.next_hop).name
    return digest([host, is_by_sender and route.sender, tables, stamp_of(*files_in(tables))])


class Record:
    def __init__(self, folder: str) -> None:
        self.folder = folder
        self.file = folder_for(folder) / "record"
        self.results: Dict[str, Result] = {}
        self.holds: Dict[str, Hold] = {}
        # The tables that the routes depend on, and the state of all files at the last look.
        self.files: List[str] = []
        self.stamp = ""
        # Another release may have written other fields. Without the stamp, all routes are tried anew.
        with contextlib.suppress(OSError, ValueError, TypeError, LookupError):
            results, holds, files, stamp = json.loads(self.file.read_text())
            self.holds = {name: Hold(one[0], one[1], Trial(*one[2]), one[3]) for name, one in holds.items()}
            self.results = {name: Result(*one) for name, one in results.items()}
            self.files, self.stamp = files, stamp

    def present_stamp(self) -> str:
        return digest([stamp_of_configuration(self.folder), stamp_of(*self.files)])

    def save(self) -> None:
        # A reason may quote a setting.
        self.file.with_name("record.draft").touch(0o600)
        background.replace(self.file, json.dumps([self.results, self.holds, self.files, self.stamp]))


class Round:
    """The trials that are due at one moment."""

    def __init__(self, record: Record, configuration: Configuration, now: float, most_seconds: float) -> None:
        self.record = record
        self.configuration = configuration
        self.now = now
        self.most_seconds = most_seconds
        self.own = own_addresses()
        self.deadline = time.monotonic() + TRIAL_SECONDS

    def stamp_of(self, route: Route) -> str:
        settings = sorted(client_settings(route, self.configuration.built_in).items())
        return digest([route.next_hop, route.sender, route.recipients, settings, account_of(route)])

    def earlier(self, route: Route) -> Optional[Result]:
        result = self.record.results.get(route.name)
        return result if result and result.stamp == self.stamp_of(route) else None

    def is_due(self, route: Route) -> bool:
        earlier = self.earlier(route)
        return earlier is None or earlier.is_due(self.now, self.most_seconds)

    def has_delivered(self, route: Route, since: float) -> bool:
        log = read_log(self.configuration.settings, time.time() - (time.monotonic() - since))
        return any(one.hop and one.hop.name == parse_next_hop(route.next_hop).name for one in deliveries_in(log))

    def run(self, routes: List[Route]) -> None:
        record, holds = self.record, self.record.holds
        by_account: Dict[str, List[Route]] = {}
        for route in filter(self.is_due, routes):
            by_account.setdefault(account_of(route), []).append(route)
        # The hold that each account gets if its login fails. It is saved first, in case this process is killed.
        coming: Dict[str, Hold] = {}
        for account, group in by_account.items():
            hold = holds.get(account, Hold(0, 0, Trial(UNTESTED, "the last trial has not ended")))
            is_held = hold.failures > 0 and self.now < hold.until()
            if not is_held or (hold.trusts_log and self.has_delivered(group[0], hold.at)):
                coming[account] = Hold(hold.failures + 1, self.now, hold.trial, hold.trusts_log and not is_held)
                if any(logs_in(one.service.settings, one.service.program) for one in group):
                    holds[account] = coming[account]
        record.save()
        with ThreadPoolExecutor(max(len(by_account), 1)) as pool:
            list(pool.map(lambda one: self.try_account(one, by_account[one], coming.get(one)), by_account))
        record.results = {one.name: record.results[one.name] for one in routes}
        record.holds = {name: one for name, one in holds.items() if self.now < one.until() + LONGEST_HOLD_SECONDS}

    def try_account(self, account: str, routes: List[Route], coming: Optional[Hold]) -> None:
        """One route follows the other, so that a wrong password is sent once. Without `coming`, none is tried."""
        hold = None if coming else self.record.holds[account]
        for route in routes:
            is_held = hold is not None and logs_in(route.service.settings, route.service.program)
            trial = hold.trial if hold and is_held else self.try_once(route, account)
            if coming and trial.has_failed_login:
                hold = coming._replace(trial=trial, at=time.monotonic())
            self.note(route, trial, hold.until() if hold else 0)
        if hold:
            self.record.holds[account] = hold
        else:
            self.record.holds.pop(account, None)

    def try_once(self, route: Route, account: str) -> Trial:
        given = client_settings(route, self.configuration.built_in)
        settings = with_own_interfaces(given, route.service.program, self.own)
        if settings is None:
            return Trial(UNTESTED, "Postfix sends from an address that this node does not have now")
        if time.monotonic() + STEP_SECONDS > self.deadline:
            return Trial(UNTESTED, "the other routes have used up the time")
        return try_route(self.record.file.with_name(f"trial-{account}"), route, settings, self.deadline)

    def note(self, route: Route, trial: Trial, held_until: float) -> None:
        earlier, now, is_served = self.earlier(route), time.monotonic(), trial.outcome == SERVED
        has_served = is_served or (earlier is not None and earlier.has_served)
        # A next hop that has taken these addresses before does not refuse them for their own sake.
        if has_served and not is_served and LASTING_REFUSAL.search(trial.reason):
            trial = trial._replace(is_certain=True)
        objections = 1 + (earlier.objections if earlier else 0) if trial.is_objection() else 0
        since = earlier.since if earlier and not is_served else now
        found = trial.outcome, trial.reason, trial.is_certain, held_until
        self.record.results[route.name] = Result(
            route.name, route.next_hop, *found, now, since, has_served, objections, self.stamp_of(route)
        )


def try_next_hops(folder: str, floating: Sequence[str], most_seconds: float = PAUSE_SECONDS) -> List[Result]:
    """Tries the routes that are due, or whose result is older than `most_seconds`, and returns the results of all."""
    now, own_folder = time.monotonic(), folder_for(folder)
    for path in (hops_folder(), own_folder):
        path.mkdir(0o711, exist_ok=True)
        # The agents have a stricter umask, and Postfix's user must reach its own folders below.
        path.chmod(0o711)
    (own_folder / "lock").touch(0o600)
    with (own_folder / "lock").open("rb") as file:
        lock(file, TRIAL_SECONDS + scaled(10))
        record = Record(folder)
        is_due = any(one.is_due(now, most_seconds) for one in record.results.values())
        if is_due or most_seconds == 0 or record.stamp != record.present_stamp():
            for leftover in own_folder.glob("trial-*"):
                shutil.rmtree(str(leftover), ignore_errors=True)
            configuration = read_despite_tables(folder, DEFAULTS)
            settings = [pair for one in configuration.services for pair in one.settings.items()]
            tables = {value for name, value in settings if re.search(r"(password|transport|relayhost)_maps$", name)}
            record.files = files_in(" ".join(tables))
            stamp, trials = record.present_stamp(), Round(record, configuration, now, most_seconds)
            trials.run([one for one in routes_of(configuration) if not is_in_stack(one, {*trials.own, *floating})])
            record.stamp = stamp
            record.save()
        return list(record.results.values())


def can_try() -> bool:
    """SELinux would give the daemons other rights than those of the node's Postfix have."""
    enforce = Path("/sys/fs/selinux/enforce")
    return os.geteuid() == 0 and not (enforce.exists() and enforce.read_text().startswith("1"))
