"""Tells whether a process still looks after the pause of new connections that gracePeriod makes."""

from pathlib import Path
from typing import Optional

from pulumi_pacemaker.pacemaker import ocf


def table_name(service: str) -> str:
    return f"pulumi-pacemaker-{service}-pause"


def owner_file(service: str) -> Path:
    """While a pause is wanted, this file has the pid of the process that renews it."""
    return ocf.state_folder() / f"{service}.pause"


def owner_of(service: str) -> Optional[int]:
    try:
        return int(owner_file(service).read_text())
    except (OSError, ValueError):
        return None


def is_abandoned(service: str) -> bool:
    try:
        state = Path(f"/proc/{owner_of(service)}/stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return True
    return state in "TtZ"
