"""Runs the start commands of a unit as systemd would: with its environment, its output, its paths and its capabilities.

A restriction that is left out here, such as a filter of system calls, can only make a start pass.
"""

import contextlib
import ctypes
import glob
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import uuid
from typing import Dict, List, NamedTuple, Optional

from pulumi_pacemaker.base.units import OWN_FOLDERS, SEARCH_PATH, Properties, properties_of
from pulumi_pacemaker.trial import sandbox

PR_CAPBSET_DROP = 24
# These reach past the namespaces: SYS_MODULE, SYS_RAWIO, SYS_ADMIN, SYS_BOOT, SYS_TIME and SYSLOG.
OUTREACHING_CAPABILITIES = (16, 17, 21, 22, 25, 34)
SYSTEM_FOLDERS = {"yes": ["/usr", "/boot"], "full": ["/usr", "/boot", "/etc"], "strict": ["/"]}
HOME_FOLDERS = ["/home", "/root", "/run/user"]


class Command(NamedTuple):
    program: str
    argv: List[str]
    may_fail: bool
    # The prefix "+", which lifts the restrictions of the unit.
    is_privileged: bool
    # Whether systemd goes on without waiting for its end.
    stays: bool


def find_unit(names: List[str], folder: str) -> Properties:
    """Returns the unit that starts the instance. Without one, it describes a unit that runs "postfix start"."""
    with contextlib.suppress(FileNotFoundError):
        # The template also has an instance for the default Postfix, which counts only if the plain unit is a wrapper.
        for name in sorted(names, key=lambda name: "@" in name):
            unit = properties_of(name)
            is_wrapper = all(os.path.basename(program) == "true" for program, *_ in unit.get("ExecStart", []))
            if not is_wrapper and environment_of(unit).get("MAIL_CONFIG", folder) == folder:
                return unit
    argv = ["/usr/sbin/postfix", "-c", folder, "start"]
    return {"Id": "Postfix", "Type": "forking", "ExecStart": [[argv[0], argv, False]], "StandardOutput": "journal"}


def start_commands(unit: Properties) -> List[Command]:
    commands = []
    for setting in ("ExecStartPre", "ExecStart"):
        stays = setting == "ExecStart" and unit["Type"] not in ("forking", "oneshot")
        # Before version 243, systemd does not tell which commands are privileged.
        for program, argv, flags, *_ in unit.get(setting + "Ex") or unit.get(setting, []):
            if isinstance(flags, bool):
                flags = ["privileged", *["ignore-failure"] * flags]
            commands.append(Command(program, argv, "ignore-failure" in flags, "privileged" in flags, stays))
    return commands


def environment_of(unit: Properties) -> Dict[str, str]:
    assignments = [f"PATH={':'.join(SEARCH_PATH)}", f"INVOCATION_ID={uuid.uuid4().hex}", *unit.get("Environment", [])]
    for pattern, _ in unit.get("EnvironmentFiles", []):
        for path in sorted(glob.glob(pattern)):
            with contextlib.suppress(OSError, ValueError), open(path, errors="surrogateescape") as file:
                assignments += [" ".join(shlex.split(line)) for line in file if re.match(r"\s*\w+=", line)]
    return {name: value for name, _, value in (one.partition("=") for one in assignments)}


def expanded(argv: List[str], environment: Dict[str, str]) -> List[str]:
    words = []
    for word in argv:
        if re.fullmatch(r"\$\w+", word):
            words += shlex.split(environment.get(word[1:], ""))
        else:
            words.append(re.sub(r"\$(\$)|\$\{(\w+)\}", lambda one: one[1] or environment.get(one[2], ""), word))
    return words


def own_folders(unit: Properties) -> List[str]:
    return [f"{base}/{name}" for setting, base in OWN_FOLDERS.items() for name in unit.get(setting, [])]


def protect_paths(unit: Properties) -> None:
    """A path that the unit may not even read is only made read-only."""
    protected = SYSTEM_FOLDERS.get(unit.get("ProtectSystem", ""), []) + unit.get("ReadOnlyPaths", [])
    protected += unit.get("InaccessiblePaths", []) + HOME_FOLDERS * (unit.get("ProtectHome", "no") != "no")
    writable = ["/dev", *unit.get("ReadWritePaths", []), *own_folders(unit)]
    writable += ["/tmp", "/var/tmp"] * bool(unit.get("PrivateTmp"))
    is_protected = {os.path.realpath(path.lstrip("-+")): path not in writable for path in protected + writable}
    sandbox.system_call("unshare", sandbox.CLONE_NEWNS)
    for path in sorted(set(filter(os.path.exists, is_protected)) - {"/"}):
        sandbox.mount(path, path, sandbox.MS_BIND | sandbox.MS_REC)
    for target, options in sandbox.mounts().items():
        nearest = max((path for path in is_protected if sandbox.is_within(target, path)), key=len, default="")
        if is_protected.get(nearest):
            sandbox.make_read_only(target, options)


def limit_capabilities(allowed: int) -> None:
    for number in range(64):
        if number in OUTREACHING_CAPABILITIES or not allowed >> number & 1:
            # The kernel does not know the highest numbers.
            with contextlib.suppress(OSError):
                sandbox.system_call("prctl", PR_CAPBSET_DROP, ctypes.c_ulong(number))


def run_command(
    unit: Properties, command: Command, journal: socket.socket, terminal: Optional[int] = None
) -> "subprocess.Popen[bytes]":
    """The journal is a socket, which unlike a file cannot be opened as /dev/stdout. A terminal takes the errors."""

    def confine() -> None:
        if not command.is_privileged:
            protect_paths(unit)
        limit_capabilities(-1 if command.is_privileged else unit.get("CapabilityBoundingSet", -1))

    def stream(setting: Optional[str]) -> int:
        return journal.fileno() if re.match(r"journal|kmsg|syslog", setting or "") else file.fileno()

    for folder in own_folders(unit):
        os.makedirs(folder, exist_ok=True)
    environment = environment_of(unit)
    output, errors = unit.get("StandardOutput"), unit.get("StandardError", "inherit")
    folder = unit.get("WorkingDirectory", "").lstrip("!-")
    with tempfile.NamedTemporaryFile(dir="/dev/shm", delete=False) as file:
        return subprocess.Popen(
            expanded(command.argv, environment),
            executable=shutil.which(command.program, path=":".join(SEARCH_PATH)) or command.program,
            env=environment,
            cwd=folder if os.path.isdir(folder) else "/",
            stdin=subprocess.DEVNULL,
            stdout=stream(output),
            stderr=terminal or stream(output if errors == "inherit" else errors),
            start_new_session=True,
            preexec_fn=confine,
        )
