"""Finds the services that would look up names in a chroot jail which nothing fills. The trial's own jail hides that."""

import os
from typing import List, Set

from pulumi_pacemaker.base.distributions import of_any_distribution
from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.postfix.configuration import Configuration, is_chrooted, label

# The daemons that look up the names of clients and of next hops.
RESOLVING_PROGRAMS = ("dnsblog", "lmtp", "qmqpd", "smtp", "smtpd")


def services_in_empty_jail(configuration: Configuration, root: str = "") -> Set[str]:
    """A new file is below `root`."""
    resolver = configuration.settings["queue_directory"] + "/etc/resolv.conf"
    signs = [resolver, *of_any_distribution("jailScript"), *of_any_distribution("jailHook")]
    if any(os.path.exists(prefix + path) for path in signs for prefix in (root, "")):
        return set()
    return {label(one) for one in configuration.services if one.program in RESOLVING_PROGRAMS and is_chrooted(one)}


def judge_jails(services: Set[str], services_before: Set[str]) -> List[Finding]:
    advice = OWN_WORDS + 'Set its chroot field, the third after the type, to "n".'
    return [Finding("jail" if one in services_before else "new-jail", one, [advice]) for one in sorted(services)]
