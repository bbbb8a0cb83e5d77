"""Chooses a recipient in each class of domain that Postfix serves. The recipient need not exist."""

import re
from typing import Dict, Iterator, List, Optional

from pulumi_pacemaker.postfix.configuration import has_ipv4, items
from pulumi_pacemaker.postfix.needs import ADDRESS_CLASSES, FILE_TABLE, sample_of

DOMAIN = re.compile(r"(?i)[a-z][a-z0-9-]*(\.[a-z0-9-]+)+|[0-9][a-z0-9.-]*\.[a-z][a-z0-9-]*")


def entries_of(domain_list: str) -> Iterator[str]:
    for item in items(domain_list):
        if item.startswith("/"):
            yield from items(" ".join(sample_of(item)))
        elif re.search(FILE_TABLE, item):
            yield from (line.split()[0] for line in sample_of(item[item.index("/") :]))
        else:
            # This also finds the keys of an inline table.
            yield re.sub(r"^(inline:)?\{+|=.*", "", item)


def domain_of(domain_list: str) -> Optional[str]:
    """A domain of the list. There is none if the list is empty, or has only patterns and databases."""
    return next(filter(DOMAIN.fullmatch, entries_of(domain_list)), None)


def recipients(settings: Dict[str, str]) -> List[str]:
    domains = [domain for name in ADDRESS_CLASSES for domain in [domain_of(settings.get(name, ""))] if domain]
    # Postfix always serves the addresses of its own interfaces.
    own = "[127.0.0.1]" if has_ipv4(settings) else "[IPv6:::1]"
    return [f"postmaster@{domain}" for domain in dict.fromkeys(domains or [own])]


def unreached_tables(settings: Dict[str, str]) -> List[str]:
    """The recipient tables of the classes that have domains, but none of those in `recipients`."""
    return [
        settings.get(maps, "")
        for name, maps in ADDRESS_CLASSES.items()
        if settings.get(name) and not domain_of(settings[name])
    ]
