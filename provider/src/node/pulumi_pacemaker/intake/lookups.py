"""Asks tables and the resolver as Postfix's daemons do. Each function may give up root's rights, and may block."""

import contextlib
import os
import re
import socket
import tempfile
from functools import partial
from typing import List, Optional

from pulumi_pacemaker.base.bounded import HUNG, UNTESTED, Step
from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.base.opening import Refused
from pulumi_pacemaker.postfix.configuration import items
from pulumi_pacemaker.postfix.needs import sample_of
from pulumi_pacemaker.postfix.planned import read_text
from pulumi_pacemaker.postfix.reach import Origin, join_groups_of, lookup_error, lookup_messages

# A query can also fail because our key has the wrong form for it, which says nothing against the database.
DATABASE_DOWN = re.compile(rb"connect|Unable to bind|\bopen |unsupported dictionary type", re.IGNORECASE)
# The problem of a database of whose hosts only some answer.
DEGRADED = "degraded"
HOSTS = re.compile(r"(?m)^(hosts|server_host)[ \t]*=(.*(?:\n[ \t].*)*)")


def test_file_table(table: str, origin: Origin, lists_recipients: bool) -> Optional[str]:
    """Postfix opens these tables as root. postmap knows which file belongs to a table, and whether it is intact."""
    path = table.partition(":")[2]
    messages = os.fsdecode(lookup_messages(table, origin.folder))
    if "unsupported dictionary type" in messages:
        return "unsupported"
    if path not in messages:
        return None
    if "fatal: " in messages:
        return "missing" if "No such file" in messages else "damaged" if os.geteuid() == 0 else None
    # Postfix skips the lines that it cannot read, and then refuses their recipients as unknown.
    skipped = set(re.findall(re.escape(path) + r", line (\d+)", messages))
    return "damaged" if lists_recipients and len(skipped) > len(sample_of(path)) / 2 else None


def read_settings(table: str) -> str:
    """The file of a database's settings. It is empty if main.cf has them, or if the file cannot be read.

    Raises Refused for a file of which the mail owner must not get a copy.
    """
    try:
        return read_text(table.partition(":")[2])
    except Refused:
        raise
    except OSError:
        return ""


def hosts_of(table: str) -> List[str]:
    try:
        found = HOSTS.search(read_settings(table))
    except Refused:
        return []
    return items(found.group(2)) if found else []


def test_database(table: str, origin: Origin, seconds: float) -> Optional[str]:
    """Postfix goes on to the next host of a database, so it may do without some of them."""
    if os.geteuid() != 0:
        return UNTESTED
    path = table.partition(":")[2]
    if os.path.isabs(path) and not os.path.exists(path):
        return "missing"
    # The steps end before the caller's limit, so that a host which hangs does not hide one that has answered.
    steps = [Step(partial(query, table, host, origin), 0.9 * seconds) for host in hosts_of(table) or [""]]
    problems = [step.result() for step in steps]
    if None in problems:
        return DEGRADED if any(problems) else None
    return HUNG if HUNG in problems else str(problems[0])


def query(table: str, host: str, origin: Origin) -> Optional[str]:
    """Queries as the mail owner, whom a database may know by its user id."""
    owner = join_groups_of(origin.owner)
    settings = read_settings(table)
    # Postfix may read the settings before it gives up root's rights, so the mail owner gets a copy without a name.
    with tempfile.TemporaryFile(dir=SCRATCH, buffering=0) as copy:
        if settings:
            copy.write(os.fsencode(HOSTS.sub(lambda found: f"{found.group(1)} = {host}", settings)))
            os.fchown(copy.fileno(), owner, -1)
            # Postfix waits until a file that was just written is a second old.
            os.utime(copy.fileno(), (0, 0))
            os.dup2(copy.fileno(), 0)
            table = table.partition(":")[0] + ":/proc/self/fd/0"
        os.setuid(owner)
        error = lookup_error(table, origin.folder)
        return "damaged" if b"/proc/self/fd/0, line " in error else "down" if DATABASE_DOWN.search(error) else None


def enter(jail: Optional[str]) -> None:
    """A daemon in a chroot has the resolv.conf and the hosts file of the queue directory."""
    if jail and os.geteuid() == 0:
        os.chroot(jail)
        os.chdir("/")


def test_resolver(names: List[str], jail: Optional[str]) -> Optional[str]:
    """Any answer for one of the names passes, also that it does not exist."""
    os.environ["RES_OPTIONS"] = "timeout:1 attempts:1"
    enter(jail)
    for name in names:
        try:
            socket.getaddrinfo(os.fsencode(name + "."), None, socket.AF_INET)
        except socket.gaierror as error:
            if error.errno == socket.EAI_AGAIN:
                continue
        return None
    return "down"


def look_up_name(address: str, jail: Optional[str]) -> None:
    """smtpd does this for each client before it greets, and goes on whatever the result is."""
    enter(jail)
    with contextlib.suppress(OSError):
        socket.getnameinfo((address, 0), socket.NI_NAMEREQD)
