"""Finds the tables of aliases that a node lacks only because its Postfix has not started yet."""

import os
from typing import List

from pulumi_pacemaker.base.distributions import of_any_distribution
from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.digests import BUILT, Use, is_missing


def built_at_start(folder: str, alias_database: str) -> List[Use]:
    """RHEL's unit runs newaliases before each start. That command builds the tables of the default instance."""
    if folder != "/etc/postfix" or not any(map(os.path.exists, of_any_distribution("aliasScript"))):
        return []
    tables = [Use(path, kind) for kind, _, path in (table.partition(":") for table in items(alias_database))]
    return [
        one
        for one in tables
        if one.kind in BUILT and os.path.isfile(one.path) and is_missing(one.path + BUILT[one.kind])
    ]
