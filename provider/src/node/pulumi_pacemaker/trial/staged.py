"""The trial of a configuration before it replaces anything.

Arguments: UNITS POLICY EXPECTATION FOLDER COPY_OF_FOLDER DECLARED_PATH...
"""

import contextlib
import functools
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from typing import List, NamedTuple, Optional

from pulumi_pacemaker.base.findings import Finding, is_complaint, print_findings
from pulumi_pacemaker.base.limits import ADVICE, scaled
from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    Service,
    has_ipv4,
    label,
    read_configuration,
    speaks_smtp,
    with_helpers,
)
from pulumi_pacemaker.postfix.reach import ATTEMPT_SECONDS, Origin
from pulumi_pacemaker.postfix.servers import Server, is_new, is_same, named_servers, sockets_of
from pulumi_pacemaker.postfix.session import REPLY_SECONDS, Address, Session
from pulumi_pacemaker.trial import sandbox
from pulumi_pacemaker.trial.dependencies import BYPASSES, dependencies_in
from pulumi_pacemaker.trial.filters import judge_removed_filters
from pulumi_pacemaker.trial.harms import Policy
from pulumi_pacemaker.trial.hops import begin_hop_trial
from pulumi_pacemaker.trial.jail import judge_jails, services_in_empty_jail
from pulumi_pacemaker.trial.policy import PolicyTrial
from pulumi_pacemaker.trial.recipients import judge_recipients
from pulumi_pacemaker.trial.start import begin_start_trial
from pulumi_pacemaker.trial.throwaway import ThrowawayPostfix, is_fatal
from pulumi_pacemaker.trial.transports import MAX_TABLE_BYTES, judge_transports, missing_transports
from pulumi_pacemaker.trial.verdict import Expectation, judge_servers

# The wait for servers comes before this. node.py ends the whole command after 130 s, which it also scales.
TRIAL_SECONDS = scaled(50)


class Change(NamedTuple):
    folder: str
    # The new files are below this folder, at their full paths.
    root: str
    paths: List[str]
    configuration: Configuration
    # None if postconf cannot read the present files.
    old: Optional[Configuration]
    servers: List[Server]
    old_servers: List[Server]
    expectation: Expectation
    # What the files show without a trial.
    findings: List[Finding]


def failure(subject: str, log: List[str], replies: List[str]) -> Finding:
    complaints = [line for line in log if is_complaint(line)]
    # The cause comes first, because only the first lines are quoted.
    complaints.sort(key=lambda line: ": warning: " in line)
    # Only the sandbox forbids writing outside of the queue and data directories, and has no DNS.
    is_ours = any("Read-only file system" in line or "fatal: host/service " in line for line in complaints)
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


def try_session(postfix: ThrowawayPostfix, service: Service, source: str, needed: List[Server]) -> Optional[Finding]:
    """Holds one session. If it fails for lack of another server, it is held again without that server."""
    while True:
        begin = len(postfix.log)
        session = Session(service, postfix.address_of(service), source)
        has_ended = postfix.run_client(session.run)
        replies = [fault.text for fault in session.faults] if has_ended else []
        log = postfix.log[begin:]
        involved = with_helpers(service, postfix.services)
        missing = dependencies_in(log, involved[-1])
        needed.extend(missing)
        has_passed = not replies and not has_errors(postfix.log)
        # A missing server can cause a refusal that looks like policy, and that hides the faults behind it.
        if has_passed and not missing:
            return None
        options_before = repr(postfix.options)
        for dependency in missing:
            if dependency.kind == "database":
                postfix.replace_table(dependency.endpoint)
            for one in involved:
                postfix.options[label(one)].update(BYPASSES[dependency.kind])
        if repr(postfix.options) == options_before:
            if has_passed:
                return None
            # A database that is named in another table cannot be replaced.
            lacks_database = any(dependency.kind == "database" for dependency in dependencies_in(postfix.log, service))
            if lacks_database and all("451 4.3." in reply for reply in replies) and not has_errors(postfix.log):
                return None
            # An smtpd reports a bad certificate when it starts, which may have been for an earlier session.
            return failure(label(service), log if any(map(is_complaint, log)) else postfix.log, replies)
        if not postfix.start():
            return failure("master", postfix.log, [])


def try_services(postfix: ThrowawayPostfix, stranger: str, needed: List[Server]) -> Optional[Finding]:
    """Returns the first failure: after it, the master delays the start of daemons."""
    if not postfix.start():
        return failure("master", postfix.log, [])
    for service in filter(speaks_smtp, postfix.own_services):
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


def is_mentioned(server: Server, root: str, paths: List[str]) -> bool:
    for path in paths:
        with contextlib.suppress(OSError), open_regular(path, root=root or "/") as opened:
            if os.fsencode(server.endpoint) in opened.read(MAX_TABLE_BYTES):
                return True
    return False


def judge(change: Change, servers: List[Server], origin: Origin, seconds: int, old_root: str = "") -> List[Finding]:
    """`old_root` leads to the node's own files, if the sandbox covers them."""

    def is_added(server: Server) -> bool:
        if server in change.servers:
            return is_new(server, change.old_servers)
        return is_mentioned(server, change.root, change.paths) and not is_mentioned(server, old_root, change.paths)

    return judge_servers(servers, is_added, change.configuration, origin, change.expectation._replace(seconds=seconds))


def run_trial(change: Change, policy: PolicyTrial, origin: Origin, old_root: str, scratch: str) -> List[Finding]:
    last_attempt = time.monotonic() + TRIAL_SECONDS - ATTEMPT_SECONDS - 1
    configuration = change.configuration
    sandbox.make_read_only_except(scratch)
    postfix = ThrowawayPostfix(configuration, change.folder, scratch)
    postfix.install(change.root, change.paths)
    ask_policy = policy.prepare(postfix)
    # These addresses are reserved for documentation, so that they are not in mynetworks.
    stranger = "203.0.113.113" if has_ipv4(configuration.settings) else "2001:db8:113::113"
    needed: List[Server] = []
    hosts = sorted({one[0] for server in change.servers for one in sockets_of(server) if not isinstance(one, str)})
    with sandbox.private_network(stranger), postfix.resolving(hosts):
        finding = try_services(postfix, stranger, needed)
        of_policy = [] if finding else ask_policy()
        postfix.stop()
    if finding:
        return [finding]
    # The lookup in a database reads its new files at their real paths, so it needs the sandbox's mounts.
    remaining = [server for server in change.servers if not sockets_of(server)]
    remaining += [server for server in needed if not any(is_same(server, named) for named in change.servers)]
    seconds = min(change.expectation.seconds, int(last_attempt - time.monotonic()))
    return of_policy + judge(change, remaining, origin, seconds, old_root)


def read_change(expectation: str, folder: str, copy: str, *paths: str) -> Change:
    new = read_configuration(folder, copy, ["alias_database"])
    expected = Expectation(**json.loads(expectation))
    expected = expected._replace(seconds=scaled(expected.seconds))
    old: Optional[Configuration]
    try:
        old = read_configuration(folder)
        findings = judge_removed_filters(old, new, expected.serves)
        old_servers, missing_before = named_servers(old), missing_transports(old)
        jailed_before = services_in_empty_jail(old)
    except subprocess.CalledProcessError:
        # The change may be the repair of a configuration that postconf cannot read.
        old, findings, old_servers, missing_before, jailed_before = None, [], [], set(), set()
    root = copy[: -len(folder)]
    findings += judge_transports(missing_transports(new, root), missing_before)
    findings += judge_jails(services_in_empty_jail(new, root), jailed_before)
    findings += judge_recipients(old, new, root) if old else []
    return Change(folder, root, list(paths), new, old, named_servers(new), old_servers, expected, findings)


def main() -> None:
    sandbox.end_with_parent()
    os.umask(0o022)
    change, stated = read_change(*sys.argv[3:]), Policy(**json.loads(sys.argv[2]))
    policy = PolicyTrial(stated, change.folder, change.root, change.configuration)
    await_hops = begin_hop_trial(
        change.folder, change.root, change.paths, change.old, change.configuration, change.expectation.addresses, stated
    )
    await_start = begin_start_trial(sys.argv[1].split(), change.folder, change.root, change.paths, change.configuration)
    settings, expectation = change.configuration.settings, change.expectation
    scratch = tempfile.mkdtemp(prefix="trial-", dir=change.root)
    # The sandbox's mounts do not cover what is opened before it exists.
    old_root = "/proc/self/fd/%d" % os.open("/", os.O_RDONLY)
    queue = "/proc/self/fd/%d" % os.open(settings["queue_directory"], os.O_RDONLY)
    origin = Origin(settings["mail_owner"], queue, scratch, expectation.addresses)
    findings = judge(change, list(filter(sockets_of, change.servers)), origin, expectation.seconds)
    findings += change.findings
    try:
        child = sandbox.fork_into_namespaces()
    except OSError as error:
        print_findings(findings + [Finding("no-sandbox", "", [str(error)])])
        return
    if child != 0:
        supervise(child, findings)
        return
    deadline = time.monotonic() + TRIAL_SECONDS - 1
    try:
        findings += run_trial(change, policy, origin, old_root, scratch)
        if not any(finding.kind == "fails" for finding in findings):
            findings += await_start(max(0, deadline - time.monotonic()))
            findings += await_hops(max(0, deadline - time.monotonic()))
    except (subprocess.CalledProcessError, OSError) as error:
        findings.append(Finding("no-sandbox" if isinstance(error, PermissionError) else "incomplete", "", [str(error)]))
    print_findings(findings)


def supervise(child: int, findings: List[Finding]) -> None:
    def give_up(*_: object) -> None:
        os.kill(child, signal.SIGKILL)
        print_findings(findings + [Finding("incomplete", "", [f"it did not end within {TRIAL_SECONDS} s. {ADVICE}"])])

    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(TRIAL_SECONDS)
    os.waitpid(child, 0)
