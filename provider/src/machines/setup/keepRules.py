"""Loads the rules that close the cluster's ports, and loads them again whenever something else changes them.

A reload of a firewall usually removes every table. The rules also follow the node's own files: each node in
corosync.conf is admitted, even one that was added by hand, and the port of each replicated disk is closed.

keepRules.py RULES COROSYNC_CONF DRBD_FOLDER
"""

import glob
import os
import re
import select
import socket
import subprocess
import sys
import time
from typing import Dict, List, Optional, Tuple

TABLE = "pulumi_pacemaker_ports"

NETLINK_NETFILTER = 12
NFNLGRP_NFTABLES = 7

READ_FILES_SECONDS = 1
RESOLVE_SECONDS = 60
NFT_TIMEOUT_SECONDS = 20


def read(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except FileNotFoundError:
        return ""


class Resolver:
    """Remembers the addresses of each host, so that a name server that is down shuts no node out."""

    def __init__(self) -> None:
        self.known: Dict[str, Tuple[float, List[str]]] = {}

    def resolve(self, host: str) -> List[str]:
        expiry, addresses = self.known.get(host, (0.0, []))
        if time.monotonic() >= expiry:
            try:
                addresses = sorted({str(one[4][0]).split("%")[0] for one in socket.getaddrinfo(host, None)})
            except (OSError, UnicodeError):
                pass
            self.known[host] = (time.monotonic() + RESOLVE_SECONDS, addresses)
        return addresses


def further_elements(corosync_conf: str, drbd_folder: str, resolver: Resolver) -> str:
    """The commands that add the nodes of corosync.conf, and the ports of the replicated disks."""
    hosts = re.findall(r"(?m)^\s*ring\d_addr\s*:\s*(\S+)", read(corosync_conf))
    disks = "".join(map(read, sorted(glob.glob(os.path.join(drbd_folder, "pulumi-pacemaker-*.res")))))
    elements = [("nodes_ip6" if ":" in one else "nodes_ip", one) for host in hosts for one in resolver.resolve(host)]
    elements += [("tcp_ports", port) for port in re.findall(r"\{ address [^;]*:(\d+);", disks)]
    return "".join(f"add element inet {TABLE} {name} {{ {value} }}\n" for name, value in elements)


def listing() -> Optional[bytes]:
    command = ["nft", "--numeric", "list", "table", "inet", TABLE]
    result = subprocess.run(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=NFT_TIMEOUT_SECONDS, check=False
    )
    return result.stdout if result.returncode == 0 else None


def load(script: str) -> Optional[bytes]:
    """Returns the table as the kernel then has it."""
    subprocess.run(["nft", "-f", "-"], input=script.encode(), timeout=NFT_TIMEOUT_SECONDS, check=True)
    return listing()


def was_touched(events: socket.socket) -> bool:
    """Waits for a while, and returns whether the kernel has reported a change of the table."""
    is_touched = False
    while select.select([events], [], [], 0 if is_touched else READ_FILES_SECONDS)[0]:
        try:
            if TABLE.encode() not in events.recv(65536):
                break
        except OSError:
            pass  # The kernel has dropped reports, among which there may have been one about the table.
        is_touched = True
    return is_touched


def notify_systemd() -> None:
    path = os.environ.get("NOTIFY_SOCKET")
    if path:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.sendto(b"READY=1", re.sub("^@", "\0", path))


def main() -> None:
    rules_file, corosync_conf, drbd_folder = sys.argv[1:]
    events = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    events.bind((0, 1 << (NFNLGRP_NFTABLES - 1)))
    # The cluster's daemons wait for this, so it comes before any name is looked up.
    rules = script = read(rules_file)
    loaded = load(script)
    notify_systemd()
    resolver = Resolver()
    is_touched = False
    while True:
        if is_touched and (loaded is None or listing() != loaded):
            print("The rules were changed or removed, and are loaded again.", flush=True)
            loaded = load(script)
        wanted = rules + further_elements(corosync_conf, drbd_folder, resolver)
        if wanted != script:
            script, loaded = wanted, load(wanted)
        is_touched = was_touched(events)


main()
