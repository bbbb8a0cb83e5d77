"""Small servers for Postfix to ask. The arguments are KIND ADDRESS PORT DATA, where DATA is a JSON file.

milter  accepts every message.
policy  has no objection. If the policy context is "greylist", it defers each new triplet for a second.
        It hangs up on the sender "provoker".
table   serves the tables of DATA: all as a socketmap on PORT, and each as a tcp: table on one of the following ports.
dns     knows the names and addresses of DATA in both directions, and no others.
"""

import contextlib
import json
import os
import socket
import socketserver
import struct
import sys
import threading
import time
from typing import Dict, Optional
from urllib.parse import quote, unquote

GREYLIST_SECONDS = 1
TYPE_A, TYPE_PTR = 1, 12
ANSWER, NO_SUCH_NAME = 0x8580, 0x8583


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


class Milter(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        with contextlib.suppress(OSError, struct.error):
            while True:
                command = self.rfile.read(struct.unpack("!I", self.rfile.read(4))[0])[:1]
                if command == b"Q":
                    return
                # Macros, an abort and the end of a session get no reply.
                if command not in b"DAK":
                    reply = b"O" + struct.pack("!III", 6, 0, 0) if command == b"O" else b"c"
                    self.wfile.write(struct.pack("!I", len(reply)) + reply)


def policy_server(address: str, port: int) -> Server:
    first_seen: Dict[str, float] = {}

    def action(request: Dict[str, str]) -> bytes:
        triplet = " ".join(request.get(name, "") for name in ("client_address", "sender", "recipient"))
        now = time.monotonic()
        is_new = now - first_seen.setdefault(triplet, now) < GREYLIST_SECONDS
        return b"DEFER_IF_PERMIT Greylisted" if is_new and request.get("policy_context") == "greylist" else b"DUNNO"

    class Policy(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            request: Dict[str, str] = {}
            for line in self.rfile:
                name, _, value = line.decode(errors="replace").strip().partition("=")
                request[name] = value
                if name == "sender" and value.startswith("provoker@"):
                    return
                if not name:
                    self.wfile.write(b"action=" + action(request) + b"\n\n")
                    request = {}

    return Server((address, port), Policy)


def tcp_table_server(address: str, port: int, table: Dict[str, str]) -> Server:
    class TcpTable(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            for line in self.rfile:
                value = table.get(unquote(line.decode().strip().partition(" ")[2]))
                self.wfile.write((f"200 {quote(value)}\n" if value else "500 not found\n").encode())

    return Server((address, port), TcpTable)


def socketmap_server(address: str, port: int, tables: Dict[str, Dict[str, str]]) -> Server:
    class Socketmap(socketserver.StreamRequestHandler):
        def read_netstring(self) -> Optional[str]:
            length = b""
            while not length.endswith(b":"):
                digit = self.rfile.read(1)
                if not digit:
                    return None
                length += digit
            return self.rfile.read(int(length[:-1]) + 1)[:-1].decode()

        def handle(self) -> None:
            for request in iter(self.read_netstring, None):
                name, _, key = request.partition(" ")
                value = tables.get(name, {}).get(key)
                reply = f"OK {value}" if value else "NOTFOUND "
                self.wfile.write(f"{len(reply)}:{reply},".encode())

    return Server((address, port), Socketmap)


def name_server(address: str, port: int, hosts: Dict[str, str]) -> socketserver.UDPServer:
    records = {(name, TYPE_A): socket.inet_aton(host) for name, host in hosts.items()}
    for name, host in hosts.items():
        encoded = b"".join(bytes([len(label)]) + label.encode() for label in [*name.split("."), ""])
        records.setdefault((".".join(reversed(host.split("."))) + ".in-addr.arpa", TYPE_PTR), encoded)

    class Names(socketserver.DatagramRequestHandler):
        def handle(self) -> None:
            header = self.rfile.read(12)
            labels = list(iter(lambda: self.rfile.read(ord(self.rfile.read(1))), b""))
            kind = struct.unpack("!HH", self.rfile.read(4))[0]
            question = self.request[0][12 : self.rfile.tell()]
            asked = b".".join(labels).decode().lower()
            data = records.get((asked, kind))
            flags = ANSWER if any(asked == known for known, _ in records) else NO_SUCH_NAME
            answer = b"\xc0\x0c" + struct.pack("!HHIH", kind, 1, 60, len(data)) + data if data else b""
            self.wfile.write(header[:2] + struct.pack("!5H", flags, 1, bool(data), 0, 0) + question + answer)

    return socketserver.UDPServer((address, port), Names)


def main(kind: str, address: str, port: int, data_file: str) -> None:
    with open(data_file) as file:
        data = json.load(file)
    server: socketserver.BaseServer
    if kind == "table":
        for offset, table in enumerate(data.values(), 1):
            threading.Thread(target=tcp_table_server(address, port + offset, table).serve_forever, args=(60,)).start()
        server = socketmap_server(address, port, data)
    elif kind == "dns":
        server = name_server(address, port, data)
    else:
        server = policy_server(address, port) if kind == "policy" else Server((address, port), Milter)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    server.serve_forever(60)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4])
