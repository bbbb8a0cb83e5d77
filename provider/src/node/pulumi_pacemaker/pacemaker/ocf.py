"""What the OCF agents of this package share of the OCF interface."""

import os
from pathlib import Path


def option(name: str) -> str:
    return os.environ["OCF_RESKEY_" + name]


def state_folder() -> Path:
    """The folder for what an agent remembers. A reboot empties it."""
    return Path(os.environ.get("HA_RSCTMP", "/run/resource-agents"))


def seconds(name: str) -> float:
    """The interval or the timeout of the operation."""
    return int(option(f"CRM_meta_{name}")) / 1000
