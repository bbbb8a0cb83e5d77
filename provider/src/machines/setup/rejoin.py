"""Keeps a node that has crashed out of the cluster for as long as the others may still be fencing it.

Fencing by watchdog is only a wait. Pacemaker resets a node that has rejoined when that wait ends. systemd runs this
before corosync and sbd. See docs/decisions/0020-a-crashed-node-waits.md.

rejoin.py MARK COROSYNC_CONF CIB WAIT_SECONDS
"""

import os
import re
import socket
import sys
import time
from typing import Dict, List, Optional, Set, Tuple

# What a waiting node sends to corosync's port of the others. Anything else that arrives there is from corosync.
WAITING = b"pulumi-pacemaker: waiting to rejoin"

# A Pacemaker that has just started waits for 20 s before it elects a DC, which then fences the missing nodes.
STARTUP_SECONDS = 30

MARGIN_SECONDS = 10

# A waiting node sends at least once a second.
SILENCE_SECONDS = 10


def read(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def settings(conf: str, key: str) -> List[str]:
    return re.findall(r"^\s*%s\s*:\s*(\S+)" % key, conf, re.MULTILINE)


def number(conf: str, key: str, default: float) -> float:
    values = settings(conf, key)
    return float(values[-1]) if values else default


def fencing_seconds(conf: str, cib: str, least_wait: float) -> float:
    """Returns how long running nodes need to miss a node and to fence it."""
    further_nodes = max(0, len(settings(conf, "ring0_addr")) - 2)
    token = number(conf, "token", 3000) + further_nodes * number(conf, "token_coefficient", 650)
    vote = number(conf, "sync_timeout", 30000) if settings(conf, "model") else 0
    detection = (token + number(conf, "consensus", 1.2 * token) + vote) / 1000
    units = {"": 1, "s": 1, "ms": 0.001, "m": 60}
    stored = re.findall(r'name="(?:stonith|fencing)-watchdog-timeout" value="(\d+)\s*(ms|m|s|)', cib)
    wait = max([least_wait] + [int(count) * units[unit] for count, unit in stored])
    return max(detection, STARTUP_SECONDS) + wait + MARGIN_SECONDS


def fences_unseen_nodes(cib: str) -> bool:
    """Whether a cluster that starts fences the nodes that are missing."""
    return set(re.findall(r'name="startup-fencing" value="([^"]*)"', cib)) != {"false"}


def first_link_port(conf: str) -> int:
    for section in re.findall(r"^\s*interface\s*{([^}]*)}", conf, re.MULTILINE):
        if number(section, "linknumber", 0) == 0:
            return int(number(section, "mcastport", 5405))
    return 5405


class Wait:
    """Decides from what the other nodes send whether this one may start."""

    def __init__(self, peers: Set[str], seconds: float, now: float, needs_all: bool = True) -> None:
        self.peers = peers
        self.needs_all = needs_all
        self.began = now
        self.seconds = seconds
        self.end = now + seconds
        self.last_waiting: Dict[str, float] = {}
        self.running: Set[str] = set()

    def is_waiting(self, peer: str, now: float) -> bool:
        return peer in self.last_waiting and now - self.last_waiting[peer] < SILENCE_SECONDS

    def is_enough(self, waiting_peers: int, now: float) -> bool:
        """While a majority waits, no other node has the quorum to fence it. A late node must not be fenced either."""
        if waiting_peers == len(self.peers):
            return True
        is_majority = 2 * (waiting_peers + 1) > len(self.peers) + 1
        return is_majority and not self.needs_all and not self.running and now - self.began >= SILENCE_SECONDS

    def hear(self, peer: str, is_waiting: bool, now: float) -> None:
        if is_waiting:
            self.last_waiting[peer] = now
            self.running.discard(peer)
            if self.is_enough(sum(self.is_waiting(other, now) for other in self.peers), now):
                self.end = now
        elif peer not in self.running:
            # The first node to run, if it has waited until now, has not begun to fence. Any other may begin now.
            if not self.is_waiting(peer, now):
                self.end = now + self.seconds
            elif not self.running:
                self.end = now
            self.last_waiting.pop(peer, None)
            self.running.add(peer)


def listen(conf: str, port: int) -> Tuple[Optional[socket.socket], Set[str]]:
    """Returns a socket at this node's address on the first link, and the addresses of the other nodes."""
    own = None
    peers = set()
    for name in settings(conf, "ring0_addr"):
        family, kind, _, _, address = socket.getaddrinfo(name, port, type=socket.SOCK_DGRAM)[0]
        # A bind would also succeed for a foreign address, with ip_nonlocal_bind.
        with socket.socket(family, kind) as route:
            route.connect(address)
            is_own = route.getsockname()[0] == address[0]
        if is_own:
            own = socket.socket(family, kind)
            own.bind(address)
        else:
            peers.add(str(address[0]))
    return own, peers


def wait_for_fencing(conf: str, seconds: float, needs_all: bool) -> None:
    port = first_link_port(conf)
    try:
        link, peers = listen(conf, port)
    except OSError as error:
        print("Cannot listen for the other nodes: %s" % error, flush=True)
        link = None
    if link is None:
        time.sleep(seconds)
        return
    wait = Wait(peers, seconds, time.monotonic(), needs_all)
    limit = time.monotonic() + 2 * seconds
    next_call = 0.0
    with link:
        link.settimeout(0.5)
        while time.monotonic() < min(wait.end, limit):
            if time.monotonic() >= next_call:
                next_call = time.monotonic() + 0.5
                announce(link, peers - wait.running, port)
            try:
                data, sender = link.recvfrom(len(WAITING) + 1)
            except socket.timeout:
                continue
            if sender[0] in peers:
                wait.hear(sender[0], data == WAITING, time.monotonic())
        # A node that has only just begun to listen has not heard this one yet.
        announce(link, peers - wait.running, port)


def announce(link: socket.socket, peers: Set[str], port: int) -> None:
    for peer in peers:
        try:
            link.sendto(WAITING, (peer, port))
        except OSError:
            # The network may be the reason for the reset.
            continue


def main(mark: str, conf_path: str, cib_path: str, least_wait: str) -> None:
    """The mark names the boot in which the cluster stack was started. A clean stop removes it."""
    boot = read("/proc/sys/kernel/random/boot_id")
    if read(mark) not in ("", boot):
        conf, cib = read(conf_path), read(cib_path)
        seconds = fencing_seconds(conf, cib, float(least_wait))
        print("This node did not stop cleanly. The others may be fencing it for %d s." % seconds, flush=True)
        wait_for_fencing(conf, seconds, fences_unseen_nodes(cib))
    with open(mark, "w") as file:
        file.write(boot)
        file.flush()
        os.fsync(file.fileno())


if __name__ == "__main__":
    main(*sys.argv[1:])
