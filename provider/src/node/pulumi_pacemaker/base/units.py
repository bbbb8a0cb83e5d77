"""Finds out whether systemd would refuse to start a unit, without starting it. Needs systemd 243 or newer."""

import contextlib
import grp
import json
import os
import pwd
import re
import shutil
import subprocess
import sys
import time
from typing import Any, Dict, Iterator, List, NamedTuple, Set

from pulumi_pacemaker.base.limits import scaled

Properties = Dict[str, Any]

# systemd-analyze would test these on its own process.
OF_THE_MANAGER = re.compile(r"(Condition|Assert)(User|Group|Capability|Environment|Credential)$")
# Where systemd looks for a program that is named without a folder.
SEARCH_PATH = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
# systemd creates these before it runs a command.
OWN_FOLDERS = {
    "RuntimeDirectory": "/run",
    "StateDirectory": "/var/lib",
    "CacheDirectory": "/var/cache",
    "LogsDirectory": "/var/log",
    "ConfigurationDirectory": "/etc",
}


class Provided(NamedTuple):
    """What Pacemaker brings to a node, and what a standby therefore lacks by design."""

    units: List[str]
    mounts: List[str]


def run(*argv: str) -> "subprocess.CompletedProcess[bytes]":
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=scaled(15), check=False)


def properties_of(unit: str) -> Properties:
    """Empty if systemd does not answer. `systemctl show` cannot print conditions."""
    path = "/org/freedesktop/systemd1/unit/" + re.sub(r"[^A-Za-z]", lambda one: f"_{ord(one.group()):02x}", unit)
    method = ("org.freedesktop.DBus.Properties", "GetAll", "s", "")
    answer = run("busctl", "--json=short", "call", "org.freedesktop.systemd1", path, *method)
    found = json.loads(answer.stdout.decode())["data"][0] if answer.returncode == 0 else {}
    return {name: value["data"] for name, value in found.items()}


def is_active(unit: Properties) -> bool:
    return unit.get("ActiveState") not in ("inactive", "failed")


def can_judge(path: str, later: List[str]) -> bool:
    """False for a path that this user may not look at, or that is in one of the folders which come later."""
    try:
        os.stat(path)
    except PermissionError:
        return False
    except OSError:
        pass
    return not any(f"{os.path.realpath(path)}/".startswith(f"{os.path.realpath(one)}/") for one in later)


def unmet(unit: Properties, kind: str, provided: Provided) -> Iterator[str]:
    """`kind` is "Conditions" or "Asserts". Of those that are written with "|", one has to hold."""
    tests: Dict[bool, List[str]] = {False: [], True: []}
    for name, is_alternative, is_negated, value, _ in unit[kind]:
        # A unit that runs may itself have created the file that must be absent.
        is_hidden = value.startswith("/") and (
            (is_negated and is_active(unit)) or not can_judge(value, provided.mounts)
        )
        text = f"{name}={'|' * is_alternative}{'!' * is_negated}{value}"
        tests[is_alternative].append("" if is_hidden or OF_THE_MANAGER.match(name) else text)
    for texts in [*([one] for one in tests[False]), tests[True]]:
        if texts and all(texts):
            answer = run("systemd-analyze", "condition", *(one.replace("%", "%%") for one in texts))
            if re.search(rb"^(Conditions|Asserts) failed", answer.stderr, re.MULTILINE):
                yield f"{' or '.join(texts)} does not hold"


def missing_files(unit: Properties, provided: Provided) -> Iterator[str]:
    if unit.get("RootDirectory") or unit.get("RootImage") or unit.get("BindPaths") or unit.get("BindReadOnlyPaths"):
        return
    own = [f"{base}/{name}" for setting, base in OWN_FOLDERS.items() for name in unit.get(setting, [])]
    commands = [one for name in ("ExecStartPre", "ExecStart", "ExecStartPost") for one in unit.get(name, [])]
    programs = [path for path, _, is_optional, *_ in commands if not is_optional]
    needed = [
        *(path for path, is_optional in unit.get("EnvironmentFiles", []) if not (is_optional or "*" in path)),
        # An optional path has a prefix in these settings.
        unit.get("WorkingDirectory", ""),
        *(path for name in ("ReadWritePaths", "ReadOnlyPaths", "InaccessiblePaths") for path in unit.get(name, [])),
    ]
    folders = ":".join(unit.get("ExecSearchPath") or SEARCH_PATH)
    yield from (
        f"{one} is not installed" for one in programs if "/" not in one and not shutil.which(one, os.F_OK, folders)
    )
    for path in programs + needed:
        if path.startswith("/") and can_judge(path, provided.mounts + own):
            if not os.path.exists(path):
                yield f"{path} does not exist"
            elif path in programs and not os.stat(path).st_mode & 0o111:
                yield f"{path} is not executable"


def missing_accounts(unit: Properties) -> Iterator[str]:
    for setting, look_up in (("User", pwd.getpwnam), ("Group", grp.getgrnam)):
        name = unit.get(setting, "")
        if name and not name.isdigit() and not unit.get("DynamicUser"):
            try:
                look_up(name)
            except KeyError:
                yield f"the {setting.lower()} {name} does not exist"


def obstacles(unit: Properties, provided: Provided, seen: Set[str]) -> Iterator[str]:
    """The reasons for which the start of a loaded unit fails. An unmet condition only skips it."""
    yield from unmet(unit, "Asserts", provided)
    yield from missing_files(unit, provided)
    yield from missing_accounts(unit)
    limit_ends = (unit["StateChangeTimestampMonotonic"] + unit["StartLimitIntervalUSec"]) / 1e6
    if unit.get("Result") == "start-limit-hit" and time.monotonic() < limit_ends:
        yield "it has reached its start limit"
    for setting in ("Requisite", "BindsTo", "Requires"):
        for name in unit[setting]:
            is_provided = name in provided.units or (provided.mounts and name.endswith((".mount", ".device")))
            if not is_provided and name not in seen and not name.endswith(".slice"):
                seen.add(name)
                for reason in dependency_faults(setting, properties_of(name), provided, seen):
                    yield f"it needs {name}: {reason}"


def dependency_faults(setting: str, unit: Properties, provided: Provided, seen: Set[str]) -> Iterator[str]:
    if unit and unit["LoadState"] != "loaded":
        yield f"its LoadState is {unit['LoadState']}"
    elif not is_active(unit):
        if setting == "Requisite" or unit["Id"].endswith(".device"):
            yield "it is not active"
        skips = list(unmet(unit, "Conditions", provided))
        if not skips:
            yield from obstacles(unit, provided, seen)
        elif setting == "BindsTo":
            yield from skips


def refusal_of(name: str, provided: Provided) -> str:
    """Empty if no reason is known."""
    with contextlib.suppress(FileNotFoundError, subprocess.TimeoutExpired):
        unit = properties_of(name)
        if not unit:
            return ""
        if unit["LoadState"] != "loaded":
            return f"its LoadState is {unit['LoadState']}"
        if unit["RefuseManualStart"]:
            return "it has RefuseManualStart=yes"
        return next(unmet(unit, "Conditions", provided), "") or next(obstacles(unit, provided, {name}), "")
    return ""


def main() -> None:
    request = json.loads(sys.argv[1])
    reasons = {unit: refusal_of(unit, Provided(**request["provided"])) for unit in request["units"]}
    print(json.dumps([{"unit": unit, "reason": reason} for unit, reason in reasons.items() if reason]))
