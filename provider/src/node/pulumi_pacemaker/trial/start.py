"""Tries whether the node's unit starts on the staged files. A reload passes files with which it does not.

The unit's own commands run in an overlay of the node, with an empty queue and without a network. What fails there with
the present files too is not held against the change, because the cause may be the overlay.
"""

import contextlib
import filecmp
import os
import re
import select
import socket
import subprocess
import tempfile
from typing import Callable, Dict, List, NamedTuple, Optional, Sequence, Set

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding, is_complaint
from pulumi_pacemaker.base.limits import ADVICE
from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.base.owners import read_processes, read_text
from pulumi_pacemaker.base.units import Properties
from pulumi_pacemaker.postfix.configuration import Configuration, ports_of, read_configuration
from pulumi_pacemaker.trial import network, overlay, sandbox
from pulumi_pacemaker.trial.throwaway import QUEUES, without_time
from pulumi_pacemaker.trial.unit import Command, find_unit, run_command, start_commands

MOST_LOG_BYTES = 1 << 20


class Attempt(NamedTuple):
    unit: Properties
    configuration: Configuration
    # The staged copy of each path.
    copies: Dict[str, str]
    # The ports of the present files.
    own_ports: List[int]
    # The numbers of the commands that fail with the present files too.
    skipped: Set[int]


class Failure(NamedTuple):
    # The number of the command, or 0 if all have succeeded.
    command: int
    lines: List[str]


class Log:
    """What is sent to syslog, printed to the journal or a terminal, or written to maillog_file."""

    def __init__(self, path: str, terminal: Sequence[int]) -> None:
        self.path = path
        # The two ends, or nothing on a node that has no terminals.
        self.terminal = terminal
        self.syslog = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.syslog.bind("/dev/log")
        os.chmod("/dev/log", 0o666)
        self.printed, self.journal = socket.socketpair()
        self.received = b""

    def read(self, seconds: float) -> None:
        sources = [self.syslog.fileno(), self.printed.fileno(), *self.terminal[:1]]
        ready = select.select(sources, [], [], seconds)[0]
        while ready:
            self.received += os.read(ready[0], 65536) + b"\n" * (ready[0] == self.syslog.fileno())
            ready = select.select(sources, [], [], 0)[0]

    def lines(self) -> List[str]:
        self.read(0)
        lines = [without_time(line) for line in self.received.decode("utf-8", "replace").splitlines()]
        with contextlib.suppress(OSError):
            written = read_regular(self.path, MOST_LOG_BYTES).decode("utf-8", "replace").splitlines()
            # The time and the host name come first.
            lines += [line.split(None, 4)[-1] for line in written if is_complaint(line) or "daemon started" in line]
        return lines


def prepare_node(attempt: Attempt, scratch: str) -> Log:
    unit, configuration, copies, own_ports, _ = attempt
    hosts = network.enter_network(configuration, own_ports)
    terminal: Sequence[int] = ()
    with contextlib.suppress(OSError):
        terminal = os.openpty()
    overlay.enter_overlay(scratch, not unit.get("PrivateDevices"))
    for path, copy in copies.items():
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if not os.path.exists(path):
            sandbox.make_mount_point(path, copy)
        if os.path.basename(path) == "main.cf":
            # Postfix waits until a main.cf that was just written is a second old.
            os.utime(copy, (0, 0))
        sandbox.mount(copy, path, sandbox.MS_BIND)
    if hosts:
        with open("/etc/hosts", "a", encoding="utf-8") as file:
            file.writelines(f"\n{address} {host}\n" for host, addresses in hosts.items() for address in addresses)
    queue, log = configuration.settings["queue_directory"], os.path.realpath(configuration.settings["maillog_file"])
    for path in filter(os.path.isdir, (f"{queue}/{name}" for name in [*QUEUES, "pid"])):
        overlay.cover_with_empty(path)
    if os.path.isfile(log):
        # The first write would copy the whole log into memory.
        overlay.cover_with_empty(log)
    return Log(log, terminal)


def succeeds(unit: Properties, command: Command, log: Log, terminal: Optional[int] = None) -> bool:
    try:
        process = run_command(unit, command, log.journal, terminal)
    except OSError:
        return False
    while process.poll() is None:
        if command.stays and any("daemon started" in line for line in log.lines()):
            return True
        log.read(0.01)
    return process.returncode == 0


def reasons_of(unit: Properties, command: Command, log: Log, earlier: List[str]) -> List[str]:
    def logged() -> List[str]:
        # A warning may quote the value of an unused parameter, which may be a secret.
        return [line for line in log.lines() if line not in earlier and ": warning: " not in line]

    if log.terminal and not any(map(is_complaint, logged())):
        # If Postfix cannot write its log, it says so only on a terminal.
        succeeds(unit, command, log, log.terminal[1])
    return logged()


def try_start(attempt: Attempt, scratch: str) -> Optional[Failure]:
    log = prepare_node(attempt, scratch)
    for number, command in enumerate(start_commands(attempt.unit), 1):
        earlier = log.lines()
        if number not in attempt.skipped and not succeeds(attempt.unit, command, log) and not command.may_fail:
            # The arguments may have a secret.
            what = f"{OWN_WORDS}Command {number} of the start, {command.program}, fails."
            return Failure(number, [what, *reasons_of(attempt.unit, command, log, earlier)])
    # As process 1, we inherit a master that has ended.
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    if read_processes(read_text(attempt.configuration.settings["queue_directory"] + "/pid/master.pid").split()):
        return None
    return Failure(0, [OWN_WORDS + "No master process is running after the start."])


def judge_start(names: List[str], folder: str, root: str, copies: Dict[str, str], new: Configuration) -> List[Finding]:
    unit = find_unit(names, folder)
    scratch = tempfile.mkdtemp(prefix="start-", dir=root)
    try:
        old: Optional[Configuration] = read_configuration(folder)
    except subprocess.CalledProcessError:
        old = None
    staged = Attempt(unit, new, copies, ports_of(old or new), set())

    def failure_of(attempt: Attempt) -> Optional[Failure]:
        return sandbox.in_background(lambda: try_start(attempt, scratch), has_namespaces=True)(None)

    while True:
        failure = failure_of(staged)
        if not failure:
            return []
        before = failure_of(staged._replace(configuration=old, copies={})) if old else failure
        if not before:
            return [Finding("new-start", unit["Id"], failure.lines)]
        # A command of the operator may need the network or systemd. Postfix's own faults are in its log.
        if not 0 < before.command < len(start_commands(unit)) or any("fatal: " in line for line in before.lines):
            return [Finding("start", unit["Id"], failure.lines)]
        staged.skipped.add(before.command)


def is_table(path: str, configuration: Configuration) -> bool:
    """Whether the file is a lookup table or its source. Only the daemons open those."""
    values = {value for service in configuration.services for value in service.settings.values()}
    tables = {table for value in values for table in re.findall(r"\w:(/[^\s,{}]+)", value)}
    return not tables.isdisjoint([path, os.path.splitext(path)[0]])


def begin_start_trial(
    names: List[str], folder: str, root: str, paths: List[str], new: Configuration
) -> Callable[[float], List[Finding]]:
    """The returned function waits for the findings for the given time. The unit has one of the names."""
    copies = {path: root + path for path in paths if os.path.isfile(root + path)}
    others = [path for path in copies if not is_table(path, new)]
    if all(os.path.isfile(path) and filecmp.cmp(path, copies[path], shallow=False) for path in others):
        return lambda _: []
    result = sandbox.in_background(lambda: judge_start(names, folder, root, copies, new))

    def await_findings(seconds: float) -> List[Finding]:
        try:
            return result(seconds)
        except TimeoutError:
            return [Finding("incomplete", "", [f"{OWN_WORDS}The start of the unit did not end in time. {ADVICE}"])]

    return await_findings
