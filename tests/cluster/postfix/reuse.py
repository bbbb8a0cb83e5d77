"""Sends segments past the rule against reuse, and prints what became of them. Run it in a new network namespace.

The arguments are the installed package, the server's address, and whether nft "knows" the rule.
"""

import importlib
import os
import select
import socket
import subprocess
import sys
from unittest.mock import patch

SEGMENTS = (b"RSET\r\n", b"RSET\r\nis a command.\r\n", b".\r\nRSET\r\n", b"QUIT\r\n")


def main(package: str, address: str, nft: str) -> None:
    loader = {"__name__": "loader"}
    with open(package) as file:
        exec(file.read(), loader)
    os.environ.update(OCF_RESKEY_ports="25")
    if nft != "knows":
        patch("pulumi_pacemaker.tasks.rules.reuse_table", return_value="an unknown statement").start()
    subprocess.check_call(["ip", "link", "set", "lo", "up"])
    subprocess.check_call(["ip", "address", "add", address, "dev", "lo", *(["nodad"] if ":" in address else [])])
    listener = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    listener.bind((address, 25))
    listener.listen()
    pairs = [(socket.create_connection((address, 25)), listener.accept()[0]) for _ in SEGMENTS]
    sessions = importlib.import_module("pulumi_pacemaker.tasks.pause").Sessions("mx", {address}, 0)
    sessions.count()
    for segment, (client, server) in zip(SEGMENTS, pairs):
        client.sendall(segment)
        (ready,) = select.select([client, server], [], [], 30)[0]
        try:
            print("passed" if ready.recv(100) == segment else "altered")
        except ConnectionResetError:
            print("reset")
    sessions.next_renewal = 0
    print(sessions.count())


main(*sys.argv[1:])
