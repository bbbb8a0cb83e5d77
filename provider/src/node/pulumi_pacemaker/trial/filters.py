"""Finds the transports of content filters that a change removes too early. Their mail would wait until it expires."""

from typing import List, Set

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.postfix.configuration import Configuration
from pulumi_pacemaker.postfix.filters import queued_filters


def transports_of(configuration: Configuration) -> Set[str]:
    return {one.name for one in configuration.services if one.type == "unix"}


def judge_removed_filters(old: Configuration, new: Configuration, serves: bool) -> List[Finding]:
    removed = transports_of(old) - transports_of(new)
    if not removed:
        return []
    filters = {
        "The running Postfix gives this filter to each new message.": {
            one.settings.get("content_filter", "") for one in old.services if serves
        },
        "A queued message names this filter.": queued_filters(old.settings["queue_directory"]),
    }
    return [
        Finding("removed-filter", name, [OWN_WORDS + reason])
        for reason, routes in filters.items()
        for name in sorted(removed & {route.partition(":")[0] for route in routes})
    ]
