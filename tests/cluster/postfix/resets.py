"""Ends two of three connections, and prints what each client sees. Run it in a new network namespace.

The arguments are the installed package, the server's address, and whether the kernel "can" destroy a socket.
"""

import importlib
import os
import select
import socket
import subprocess
import sys
from unittest.mock import patch


def main(package: str, address: str, kernel: str) -> None:
    with open(package) as file:
        exec(file.read(), {"__name__": "loader"})
    os.environ.update(OCF_RESKEY_ports="25")
    if kernel != "can":
        patch("pulumi_pacemaker.tasks.resets.destroy").start()
    subprocess.check_call(["ip", "link", "set", "lo", "up"])
    subprocess.check_call(["ip", "address", "add", address, "dev", "lo", *(["nodad"] if ":" in address else [])])
    listener = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    listener.bind((address, 25))
    listener.listen()
    pairs = [(socket.create_connection((address, 25)), listener.accept()[0]) for _ in range(3)]
    sessions = importlib.import_module("pulumi_pacemaker.tasks.pause").Sessions("mx", {address}, 0)
    ending = importlib.import_module("pulumi_pacemaker.tasks.ending").Ending({address}, "postfix")
    spared = pairs[2][0].getsockname()[:2]
    ending.reset(sessions, [one for one in ending.connections() if one.client != spared])
    pairs[2][1].sendall(b"open")
    for client, _ in pairs:
        try:
            print(client.recv(100).decode() if select.select([client], [], [], 30)[0] else "nothing")
        except ConnectionResetError:
            print("reset")
    print(sessions.count())


main(*sys.argv[1:])
