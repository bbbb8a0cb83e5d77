"""Reads the table of what differs between distributions. common/distributions.ts describes its fields."""

import json
import pkgutil
import shutil
from typing import Any, Dict, List

Distribution = Dict[str, Any]


def distributions() -> Dict[str, Distribution]:
    table: Dict[str, Distribution] = json.loads(pkgutil.get_data("pulumi_pacemaker", "distributions.json") or b"")
    return table


def of_any_distribution(field: str) -> List[Any]:
    """Returns the values that any family has in a field, each once. A node may mix the paths of several families."""
    values: List[Any] = []
    for family in distributions().values():
        for value in family[field] if isinstance(family[field], list) else [family[field]]:
            if value is not None and value not in values:
                values.append(value)
    return values


def own_distribution() -> Distribution:
    """Returns the family whose package manager this machine has, and the last one if it has none of them."""
    families = list(distributions().values())
    return next((one for one in families if shutil.which(one["packageTool"], path="/usr/bin:/bin")), families[-1])
