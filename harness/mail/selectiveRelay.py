"""A relay that treats its peers differently. The arguments are HOST and PORT.

Each line of stdin is a `RelayPolicy` of selectiveRelay.ts. Each line of stdout is a `RelayRecord`.
"""

import contextlib
import email
import json
import os
import re
import socket
import socketserver
import sys
import threading
from typing import Any, Dict


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 100
    policy: Dict[str, Any]


def record(**fields: object) -> None:
    os.write(1, (json.dumps(fields) + "\n").encode())


class Session(socketserver.StreamRequestHandler):
    server: Server

    def handle(self) -> None:
        record(source=self.client_address[0])
        with contextlib.suppress(OSError, EOFError):
            self.say(self.refusal("CONNECT") or "220 relay.lab.example")
            while True:
                command = self.read().decode()
                self.say(self.refusal(command) or self.answer(command))

    def read(self) -> bytes:
        line = self.rfile.readline()
        if not line:
            raise EOFError
        return line

    def say(self, reply: str) -> None:
        if self.client_address[0] not in self.server.policy.get("ignores", []):
            self.wfile.write(f"{reply}\r\n".encode())

    def refusal(self, command: str) -> str:
        source = self.client_address[0]
        for rule in self.server.policy.get("rules", []):
            if re.match(rule["command"], command) and source in rule.get("sources", [source]):
                record(refusal=rule["reply"])
                return str(rule["reply"])
        return ""

    def answer(self, command: str) -> str:
        verb, policy = command[:4], self.server.policy
        if verb == "RCPT" and self.client_address[0] in policy.get("refuses", []):
            return "554 5.7.1 Relay access denied"
        if verb == "RCPT" and any(f"<{one}>" in command for one in policy.get("defers", [])):
            return "450 4.2.0 Try again later"
        if verb == "EHLO" and policy.get("offersLogin"):
            return "250-relay.lab.example\r\n250 AUTH PLAIN"
        if verb == "DATA":
            return self.receive()
        return {"AUTH": "235 Ok", "QUIT": "221 Bye"}.get(verb, "250 Ok")

    def receive(self) -> str:
        self.say("354 Go on")
        message = email.message_from_bytes(b"".join(iter(self.read, b".\r\n")))
        refusal, text = self.refusal("END"), message.as_string()
        if not refusal and "A test message." in text:
            ids = [part["Message-ID"] for part in message.walk() if "Message-ID" in part]
            record(arrived=ids[0])
            if "Action: failed" in text:
                record(returned=ids[-1])
        return refusal or "250 Ok"


def main(host: str, port: str) -> None:
    Server.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
    server = Server((host, int(port)), Session)
    server.policy = {}
    threading.Thread(target=server.serve_forever, daemon=True).start()
    for line in sys.stdin:
        server.policy = json.loads(line)
        record(applied=True)


main(*sys.argv[1:])
