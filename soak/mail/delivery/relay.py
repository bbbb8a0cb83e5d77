"""A relay that treats its peers differently. The arguments are HOST and PORT.

Each line of stdin is a `RelayPolicy` of relay.ts, and is answered with "applied". The other lines of stdout are the
Message-IDs of the messages that it has accepted.
"""

import contextlib
import email
import json
import os
import socketserver
import sys
import threading
from typing import Dict, List


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 100
    policy: Dict[str, List[str]]


class Session(socketserver.StreamRequestHandler):
    server: Server

    def handle(self) -> None:
        with contextlib.suppress(OSError, EOFError):
            self.say("220 relay.lab.example")
            while True:
                self.say(self.answer(self.read().decode()))

    def read(self) -> bytes:
        line = self.rfile.readline()
        if not line:
            raise EOFError
        return line

    def say(self, reply: str) -> None:
        if self.client_address[0] not in self.server.policy.get("ignores", []):
            self.wfile.write(f"{reply}\r\n".encode())

    def answer(self, command: str) -> str:
        verb, policy = command[:4], self.server.policy
        if verb == "RCPT" and self.client_address[0] in policy.get("refuses", []):
            return "554 5.7.1 Relay access denied"
        if verb == "RCPT" and any(f"<{one}>" in command for one in policy.get("defers", [])):
            return "450 4.2.0 Try again later"
        if verb == "DATA":
            self.say("354 Go on")
            message = email.message_from_bytes(b"".join(iter(self.read, b".\r\n")))
            if "A test message." in message.as_string():
                os.write(1, f"{message['Message-ID']}\n".encode())
        return "221 Bye" if verb == "QUIT" else "250 Ok"


def main(host: str, port: str) -> None:
    server = Server((host, int(port)), Session)
    server.policy = {}
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for line in sys.stdin:
        server.policy = json.loads(line)
        os.write(1, b"applied\n")


main(*sys.argv[1:])
