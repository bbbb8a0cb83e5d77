"""Has Postfix's own client hold a session with a next hop, by an address verification probe that ends after RCPT.

The node's Postfix may be stopped, and would keep the result in its cache. So the probe runs in a Postfix of its own,
which has the node's settings for the client, an empty queue, no port, and no daemon that writes a notice. It has no
chroot, because only a start of the node's Postfix fills that. Nor has it a mount namespace, which would keep a spool
busy that the cluster wants to unmount.
"""

import contextlib
import os
import pwd
import re
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path
from typing import Dict, List, NamedTuple, Set

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.nexthop.routes import Route

STEP_SECONDS = scaled(7)
POLL_SECONDS = 0.02

# The parameters of Postfix that bear on the session of its client.
OF_CLIENT = re.compile(
    r"(smtp|lmtp|tls|openssl|cyrus|dns|dnssec|lmdb|berkeley)_.*|my(hostname|domain|origin)|inet_(interfaces|protocols)"
    r"|mail_owner|setgid_group|(daemon|meta|shlib)_directory|compatibility_level|default_database_type"
    r"|proxy_(interfaces|read_maps)|import_environment|known_tcp_ports|disable_dns_lookups|fallback_relay"
    r"|ignore_mx_lookup_error|send_cyrus_sasl_authzid|tcp_windowsize"
)
# With these, the client would write to the node's caches, report to somebody, or hide the status of the reply.
LEFT_OUT = re.compile(r".*_(cache_\w+|exchange_name|connection_reuse|tlsrpt_\w+|status_filter|verify_target|timeout)")
TIMEOUTS = ("connect", "helo", "lhlo", "starttls", "xforward", "mail", "rcpt", "rset", "quit")

MASTER_CF = """\
cleanup unix n - n - 0 cleanup
qmgr unix n - n - 1 qmgr
rewrite unix - - n - - trivial-rewrite
verify unix - - n - 1 verify
proxymap unix - - n - - proxymap
tlsmgr unix - - n - 1 tlsmgr
postlog unix-dgram n - n - 1 postlogd
probe unix - - n - 1 {program}
"""
QUEUES = "active corrupt defer deferred flush hold incoming private public".split()


class Reply(NamedTuple):
    # "deliverable" or "undeliverable". It is empty if the probe has had no result.
    status: str
    # Postfix's words for the result, or for why there is none.
    reason: str
    # The log also has the servers that the client has tried before the last one.
    log: List[str] = []
    has_crashed: bool = False


def client_settings(route: Route, built_in: Set[str]) -> Dict[str, str]:
    """The site's own parameters stay, because they may describe a database."""
    return {
        name: value
        for name, value in route.service.settings.items()
        if name not in built_in or (OF_CLIENT.fullmatch(name) and not LEFT_OUT.fullmatch(name))
    }


def install(folder: Path, route: Route, settings: Dict[str, str]) -> None:
    owner = pwd.getpwnam(settings["mail_owner"])
    for path in (folder, folder / "queue", folder / "queue/pid"):
        path.mkdir()
        path.chmod(0o755)
    for path in (folder / "data", *(folder / "queue" / name for name in QUEUES)):
        path.mkdir(0o700)
        os.chown(str(path), owner.pw_uid, owner.pw_gid)
    values = {
        **settings,
        **{f"{route.service.program}_{step}_timeout": f"{STEP_SECONDS}s" for step in TIMEOUTS},
        **dict.fromkeys(("mydestination", "mynetworks", "relay_domains", "notify_classes", "address_verify_map"), ""),
        "queue_directory": f"{folder}/queue",
        "data_directory": f"{folder}/data",
        "maillog_file": f"{folder}/log",
        "maillog_file_prefixes": str(folder),
        "default_transport": f"probe:{route.next_hop}",
        "in_flow_delay": "0",
        "address_verify_sender": route.sender,
        f"{route.service.program}_connection_cache_on_demand": "no",
    }
    if "import_environment" in values:
        values["import_environment"] += f" MAIL_CONFIG={folder}"
    main = "".join(f"{name} = {value.replace('$', '$$')}\n" for name, value in values.items())
    for name, text in (("main.cf", main), ("master.cf", MASTER_CF.format(program=route.service.program)), ("log", "")):
        # A value may be a password.
        (folder / name).touch(0o600)
        (folder / name).write_bytes(text.encode("utf-8", "surrogateescape"))
        # Postfix waits until a file that was just written is a second old.
        os.utime(str(folder / name), (0, 0))


def ask_to_verify(folder: Path, recipient: str) -> bool:
    """Returns False while the master does not listen yet."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as verify:
        verify.settimeout(STEP_SECONDS)
        verify.connect(str(folder / "queue/private/verify"))
        verify.sendall(b"request\0query\0address\0" + os.fsencode(recipient) + b"\0\0")
        verify.shutdown(socket.SHUT_WR)
        while verify.recv(4096):
            pass
        return True
    return False


def await_reply(folder: Path, recipient: str, master: "subprocess.Popen[bytes]", deadline: float) -> Reply:
    is_asked = False
    while True:
        has_ended = master.poll() is not None or time.monotonic() > deadline
        log = (folder / "log").read_bytes().decode("utf-8", "replace").split("\n")[:-1]
        for line in log:
            result = re.match(r"[^\]]*\]: \w+: to=<.*?, status=(\w+) \((.*)\)$", line)
            if result:
                # The client sends QUIT after it has logged the result, and a next hop may mind a session without that.
                time.sleep(5 * POLL_SECONDS)
                return Reply(result.group(1), result.group(2), log)
        # Only the name of the daemon is given, because its words may quote a setting.
        fatal = [one for line in log for one in re.findall(r"^[^\]]*/([\w-]+)\[\d+\]: (?:fatal|panic): ", line)]
        if fatal:
            return Reply("", f"Postfix's {fatal[0]} has failed", log, has_crashed=True)
        if has_ended:
            return Reply("", "Postfix has given no result", log)
        is_asked = is_asked or ask_to_verify(folder, recipient)
        time.sleep(POLL_SECONDS)


def probe(folder: Path, route: Route, settings: Dict[str, str], recipient: str, deadline: float) -> Reply:
    """The folder exists only meanwhile."""
    try:
        install(folder, route, settings)
        # With -e, the master also ends if this process is killed.
        seconds = max(int(deadline - time.monotonic()), 0) + 2
        # Whoever looks for the node's Postfix by the name of its process must not find this one.
        (folder / "hop-trial").symlink_to(os.path.join(settings["daemon_directory"], "master"))
        argv = [str(folder / "hop-trial"), "-c", str(folder), "-e", str(seconds)]
        master = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        try:
            return await_reply(folder, recipient, master, deadline)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(master.pid, signal.SIGKILL)
            master.wait()
    finally:
        shutil.rmtree(str(folder), ignore_errors=True)
