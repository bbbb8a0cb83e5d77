"""The trial of a configuration before it replaces anything. Arguments: FOLDER COPY_OF_FOLDER DECLARED_PATH..."""

import contextlib
import functools
import os
import signal
import socket
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from typing import List, Optional

import sandbox
from configuration import Service, has_ipv4, label, read_configuration, speaks_smtp
from dependencies import Dependency, answers, dependencies_in
from findings import Finding, is_complaint, print_findings
from session import REPLY_SECONDS, Address, Session
from throwaway import ThrowawayPostfix, is_fatal

# node.py ends a command after 60 s.
TRIAL_SECONDS = 50


def failure(subject: str, log: List[str], replies: List[str]) -> Finding:
    complaints = [line for line in log if is_complaint(line)]
    # The cause comes first, because only the first lines are quoted.
    complaints.sort(key=lambda line: ": warning: " in line)
    # Postfix wanted to write outside of its queue and data directories, which only the sandbox forbids.
    is_ours = any("Read-only file system" in line for line in complaints)
    return Finding("incomplete" if is_ours else "fails", subject, replies + complaints)


def has_errors(log: List[str]) -> bool:
    """A daemon logs an error for each table that it cannot open, also if our addresses never get to that table."""
    return any(is_fatal(line) or line.split(" ")[1:2] == ["error:"] for line in log)


def wake(address: Address) -> None:
    """Wakes a daemon as the master's timer does. It closes the connection once it has started and read the request."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(REPLY_SECONDS)
        connection.connect(address)
        connection.sendall(b"W\0")
        connection.recv(1)


def try_session(
    postfix: ThrowawayPostfix, service: Service, source: str, needed: List[Dependency]
) -> Optional[Finding]:
    """Holds one session. If it fails for lack of another server, it is held again without that server."""
    while True:
        begin = len(postfix.log)
        session = Session(service, postfix.address_of(service), source)
        has_ended = postfix.run_client(session.run)
        replies = [fault.text for fault in session.faults] if has_ended else []
        log = postfix.log[begin:]
        # Behind postscreen, it is an smtpd of the type "pass" that asks other servers.
        servers = [one for one in postfix.services if one.type == "pass" and service.program == "postscreen"]
        missing = dependencies_in(log, (servers or [service])[0])
        needed.extend(missing)
        if not replies and not has_errors(postfix.log):
            return None
        options_before = repr(postfix.options)
        for dependency in missing:
            if dependency.kind == "database":
                postfix.replace_table(dependency.endpoint)
            for one in [service, *servers]:
                postfix.options[label(one)].update(dependency.bypass)
        if repr(postfix.options) == options_before:
            # A database that is named in another table cannot be replaced.
            lacks_database = any(dependency.kind == "database" for dependency in dependencies_in(postfix.log, service))
            if lacks_database and all("451 4.3." in reply for reply in replies) and not has_errors(postfix.log):
                return None
            # An smtpd reports a bad certificate when it starts, which may have been for an earlier session.
            return failure(label(service), log if any(map(is_complaint, log)) else postfix.log, replies)
        if not postfix.start():
            return failure("master", postfix.log, [])


def try_services(postfix: ThrowawayPostfix, stranger: str, needed: List[Dependency]) -> Optional[Finding]:
    """Returns the first failure: after it, the master delays the start of daemons."""
    if not postfix.start():
        return failure("master", postfix.log, [])
    for service in filter(speaks_smtp, postfix.services):
        # permit_mynetworks spares a local client the restrictions that follow it.
        for source in (postfix.loopback, stranger):
            finding = try_session(postfix, service, source, needed)
            if finding:
                return finding
    for service in postfix.services:
        if service.program in ("qmgr", "pickup") and service.type == "unix":
            postfix.run_client(functools.partial(wake, postfix.address_of(service)))
            if has_errors(postfix.log):
                return failure(label(service), postfix.log, [])
    return None


def run_trial(folder: str, copy: str, paths: List[str], scratch: str) -> List[Finding]:
    configuration = read_configuration(copy)
    real_queue = "/proc/self/fd/%d" % os.open(configuration.settings["queue_directory"], os.O_RDONLY)
    sandbox.make_read_only_except(scratch)
    postfix = ThrowawayPostfix(configuration, folder, scratch)
    postfix.install(copy[: -len(folder)], paths)
    # These addresses are reserved for documentation, so that they are not in mynetworks.
    stranger = "203.0.113.113" if has_ipv4(configuration.settings) else "2001:db8:113::113"
    needed: List[Dependency] = []
    with sandbox.private_network(stranger):
        finding = try_services(postfix, stranger, needed)
        postfix.stop()
    if finding:
        return [finding]
    distinct = list({(one.endpoint, one.is_chrooted): one for one in needed}.values())
    with ThreadPoolExecutor(8) as pool:
        answered = list(pool.map(lambda one: answers(one, configuration, real_queue, scratch), distinct))
    return [Finding(one.kind, "", [one.endpoint]) for one, is_up in zip(distinct, answered) if not is_up]


def main() -> None:
    folder, copy, *paths = sys.argv[1:]
    os.umask(0o022)
    scratch = tempfile.mkdtemp(prefix="trial-", dir=copy[: -len(folder)])
    try:
        child = sandbox.fork_into_namespaces()
    except OSError as error:
        print_findings([Finding("no-sandbox", "", [str(error)])])
        return
    if child != 0:
        supervise(child)
        return
    try:
        print_findings(run_trial(folder, copy, paths, scratch))
    except subprocess.CalledProcessError as error:
        print_findings([Finding("incomplete", "", [str(error)])])
    except OSError as error:
        print_findings(
            [Finding("no-sandbox" if isinstance(error, PermissionError) else "incomplete", "", [str(error)])]
        )


def supervise(child: int) -> None:
    def give_up(*_: object) -> None:
        os.kill(child, signal.SIGKILL)
        print_findings([Finding("incomplete", "", [f"it did not end within {TRIAL_SECONDS} s"])])

    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(TRIAL_SECONDS)
    os.waitpid(child, 0)
