"""Decides whether a change can bear on the sessions with the next hops. Only then are they tried."""

import filecmp
import os
import re
from typing import Callable, Dict, List, Optional, Pattern, Tuple

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.base.limits import ADVICE
from pulumi_pacemaker.postfix.configuration import Configuration
from pulumi_pacemaker.postfix.entries import differing_parts, entries_of
from pulumi_pacemaker.trial import sandbox
from pulumi_pacemaker.trial.harms import Policy
from pulumi_pacemaker.trial.recipients import source_of

ROUTING_TABLES = re.compile(r"\w*(transport|relayhost)_maps")
OF_SESSION = re.compile(r"(smtp|lmtp|tls)_\w+")


def settings_of(configuration: Configuration) -> Dict[Tuple[str, str], str]:
    return {(one.name, name): value for one in configuration.services for name, value in one.settings.items()}


def changed_files(values: List[str], root: str) -> List[str]:
    """The files that the values name, and that have another content below `root`."""
    named = {os.path.normpath(path) for value in values for path in re.findall(r"(?<![\w/])/[^\s,{}]+", value)}
    staged = sorted(path for path in named if os.path.isfile(root + path))
    return [path for path in staged if not os.path.isfile(path) or not filecmp.cmp(path, root + path, shallow=False)]


def has_changed_entry(path: str, root: str) -> bool:
    """A new route has no old settings to compare with."""
    before, after = map(entries_of, differing_parts(source_of(path), source_of(path, root)))
    return any(before.get(key, value) != value for key, value in after.items())


def can_matter(old: Configuration, new: Configuration, root: str) -> bool:
    settings = settings_of(new)

    def files_of(names: Pattern[str]) -> List[str]:
        return changed_files(list({value for (_, name), value in settings.items() if names.fullmatch(name)}), root)

    # Only one of the two was read with the default of alias_database.
    differing = {name for (_, name), _ in settings.items() ^ settings_of(old).items()} - {"alias_database"}
    is_of_server = all(name.startswith(("smtpd_", "postscreen_")) for name in differing)
    return (
        not is_of_server
        or bool(files_of(OF_SESSION))
        or any(has_changed_entry(path, root) for path in files_of(ROUTING_TABLES))
    )


def begin_hop_trial(
    folder: str,
    root: str,
    paths: List[str],
    old: Optional[Configuration],
    new: Configuration,
    floating: List[str],
    policy: Policy,
) -> Callable[[float], List[Finding]]:
    """The returned function waits for the findings for the given time."""
    if not old or not can_matter(old, new, root):
        return lambda _: []

    def work() -> List[Finding]:
        # The import takes longer than the rest of a usual change.
        from pulumi_pacemaker.trial.hop_sessions import judge_change

        return judge_change(folder, root, paths, floating, policy.accept)

    result = sandbox.in_background(work)

    def await_findings(seconds: float) -> List[Finding]:
        try:
            return result(seconds)
        except TimeoutError:
            return [Finding("incomplete", "", [f"{OWN_WORDS}The next hops did not answer in time. {ADVICE}"])]

    return await_findings
