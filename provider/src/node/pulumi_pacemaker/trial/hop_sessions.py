"""Finds the next hops that refuse the new settings, and take the present ones. No message is sent."""

import os
import tempfile
import time
from pathlib import Path
from typing import Callable, Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.distributions import of_any_distribution
from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.delivery.hops import parse_next_hop
from pulumi_pacemaker.nexthop.client import client_settings
from pulumi_pacemaker.nexthop.pacing import TRIAL_SECONDS, can_try, try_next_hops
from pulumi_pacemaker.nexthop.routes import DEFAULTS, Route, routes_of
from pulumi_pacemaker.nexthop.trial import (
    PARTLY,
    REFUSED,
    SERVED,
    UNREACHABLE,
    UNTESTED,
    Trial,
    is_in_stack,
    logs_in,
    own_addresses,
    try_route,
    with_own_interfaces,
)
from pulumi_pacemaker.postfix.configuration import read_configuration
from pulumi_pacemaker.postfix.sasl import mechanism_package
from pulumi_pacemaker.trial import sandbox
from pulumi_pacemaker.trial.harms import name_of_harm
from pulumi_pacemaker.trial.hops import OF_SESSION, changed_files
from pulumi_pacemaker.trial.recipients import source_of
from pulumi_pacemaker.trial.sandbox import Result

RANKS = {REFUSED: 0, UNREACHABLE: 0, PARTLY: 1, SERVED: 2}


class ChangedRoute(NamedTuple):
    old: Route
    new: Route
    # Those of the new client.
    settings: Dict[str, str]
    harm: str


def with_new_files(root: str, paths: List[str], work: Callable[[], Result]) -> Result:
    """Does the work in a process that sees the staged files at their real paths, and has the node's network."""

    def enter() -> Result:
        shown = [path for path in paths if os.path.isfile(root + path)]
        while not all(os.path.isdir(os.path.dirname(path)) for path in shown):
            shown = [path if os.path.isdir(os.path.dirname(path)) else os.path.dirname(path) for path in shown]
        sandbox.replace_paths({path: root + path for path in shown}, tempfile.mkdtemp(prefix="view-", dir=root))
        return work()

    return sandbox.in_background(enter, has_namespaces=True)(None)


def changed_routes(folder: str, root: str, paths: List[str]) -> List[ChangedRoute]:
    old, new = read_configuration(folder, also=DEFAULTS), read_configuration(folder, root + folder, DEFAULTS)
    old_routes, changed = routes_of(old), []
    for route in with_new_files(root, paths, lambda: routes_of(new)) if old_routes else []:
        same = [one for one in old_routes if one.name == route.name]
        same += [one for one in old_routes if one.next_hop == route.next_hop]
        if not same:
            continue
        before, after = client_settings(same[0], old.built_in), client_settings(route, new.built_in)
        # A site's own parameter matters only through those that refer to it.
        differing = sorted(pair for pair in before.items() ^ after.items() if pair[0] in new.built_in)
        files = changed_files([value for name, value in after.items() if OF_SESSION.fullmatch(name)], root)
        # The package derives these tables from the next hops, and a probe does not read them.
        files = [path for path in files if not os.path.basename(path).startswith("pulumi-pacemaker-")]
        if differing or files or same[0].next_hop != route.next_hop:
            particulars = [os.fsencode(repr((same[0].next_hop, route.next_hop, differing)))]
            particulars += [source_of(path, prefix) for path in files for prefix in ("", root)]
            changed.append(ChangedRoute(same[0], route, after, name_of_harm("next-hop", particulars, is_secret=True)))
    return changed


def try_new_routes(routes: List[ChangedRoute], root: str) -> List[Trial]:
    """One follows the other, so that a wrong password is sent once."""
    own, deadline, scratch = own_addresses(), time.monotonic() + TRIAL_SECONDS, tempfile.mkdtemp(dir=root)
    os.chmod(scratch, 0o711)
    failed: Dict[str, Trial] = {}
    trials = []
    for _, route, given, _ in routes:
        settings, host = with_own_interfaces(given, route.service.program, own), parse_next_hop(route.next_hop).name
        trial = failed.get(host) or Trial(UNTESTED)
        if settings and host not in failed and time.monotonic() < deadline:
            trial = try_route(Path(scratch) / "hop", route, settings, deadline)
        if trial.has_failed_login:
            failed[host] = trial
        trials.append(trial)
    return trials


def lacks_package(route: ChangedRoute) -> bool:
    program = route.new.service.program
    has_authorities = any(map(os.path.exists, of_any_distribution("authorityBundles")))
    return logs_in(route.settings, program) and not (
        has_authorities and mechanism_package(program, route.settings, {})[1]
    )


def judge(route: ChangedRoute, outcome_before: str, trial: Trial) -> Optional[Finding]:
    is_worse = RANKS.get(trial.outcome, RANKS[SERVED]) < RANKS[outcome_before]
    # Another server may object to the addresses of the probe, and still take real mail.
    is_doubtful = trial.outcome == REFUSED and trial.is_objection() and route.old.next_hop != route.new.next_hop
    if not is_worse or is_doubtful:
        return None
    kind = "unprepared-hop" if lacks_package(route) else "next-hop"
    return Finding(kind, route.harm, [f"{OWN_WORDS}{route.new.next_hop}: {trial.reason}"])


def judge_change(folder: str, root: str, paths: List[str], floating: List[str], accept: List[str]) -> List[Finding]:
    """The new files are below `root`. A login whose refusal is accepted is not sent again."""
    if not can_try():
        return []
    here = {*own_addresses(), *floating}
    routes = [one for one in changed_routes(folder, root, paths) if not is_in_stack(one.new, here)]
    routes = [one for one in routes if one.harm not in accept]
    # The present settings come first, because their record knows the logins that must not be repeated.
    before = {one.name: one.outcome for one in try_next_hops(folder, floating, 0)} if routes else {}
    routes = [one for one in routes if RANKS.get(before.get(one.old.name, UNTESTED))]
    trials = with_new_files(root, paths, lambda: try_new_routes(routes, root)) if routes else []
    findings = [judge(route, before[route.old.name], trial) for route, trial in zip(routes, trials)]
    return list({one.subject: one for one in findings if one}.values())
