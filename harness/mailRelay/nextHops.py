"""The servers to which a relay hands mail. They verify each DKIM signature with dkimpy.

The argument is a JSON list of [NAME, HOST, PORT]. Each line of stdin is a `HopPolicy` of nextHops.ts, and each line of
stdout a `HopRecord`. The server "smarthost" takes mail only inside TLS and after a login.
"""

import base64
import contextlib
import email
import importlib
import json
import os
import socketserver
import ssl
import sys
import threading
from typing import Any, Dict, Optional

dkim = importlib.import_module("dkim")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 100
    name: str
    policy: Dict[str, Any]


def record(**fields: object) -> None:
    os.write(1, (json.dumps(fields) + "\n").encode())


def verified_by(text: bytes, records: Dict[str, str]) -> Optional[str]:
    """The name of the DNS record whose key has made the signature, "invalid", or None without a signature."""
    if "DKIM-Signature" not in email.message_from_bytes(text):
        return None
    asked = []

    def look_up(name: bytes, timeout: int = 0) -> bytes:
        asked.append(name.decode().rstrip(".").lower())
        return records.get(asked[-1], "").encode()

    return asked[0] if dkim.verify(text, dnsfunc=look_up) else "invalid"


class Session(socketserver.StreamRequestHandler):
    server: Server

    def handle(self) -> None:
        self.is_encrypted = self.is_known = False
        with contextlib.suppress(OSError, EOFError):
            if self.connection.getsockname()[1] == 465:
                self.encrypt()
            self.say(f"220 {self.server.name}.lab.example")
            while True:
                self.answer(self.read().decode().strip())

    def read(self) -> bytes:
        line = self.rfile.readline()
        if not line:
            raise EOFError
        return line

    def say(self, reply: str) -> None:
        self.connection.sendall(f"{reply}\r\n".encode())

    def encrypt(self) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.server.policy["certificate"])
        self.connection = context.wrap_socket(self.connection, server_side=True)
        self.rfile, self.is_encrypted = self.connection.makefile("rb"), True

    def answer(self, command: str) -> None:
        verb, needs_login = command[:4].upper(), self.server.name == "smarthost"
        if verb == "EHLO" and needs_login:
            self.say("250-smarthost\r\n250-AUTH PLAIN\r\n250 " + ("8BITMIME" if self.is_encrypted else "STARTTLS"))
        elif verb == "STAR":
            self.say("220 Go on")
            self.encrypt()
        elif verb == "AUTH":
            login = ":".join(base64.b64decode(command.split()[2]).decode().split("\0")[1:])
            record(login=login)
            self.is_known = self.is_encrypted and login in self.server.policy["logins"]
            self.say("235 Ok" if self.is_known else "535 5.7.8 Wrong password")
        elif verb == "MAIL" and needs_login and not self.is_known:
            self.say("530 5.7.0 Log in first")
        elif verb == "DATA":
            self.receive()
        else:
            self.say("221 Bye" if verb == "QUIT" else "250 Ok")

    def receive(self) -> None:
        self.say("354 Go on")
        text = b"".join(iter(self.read, b".\r\n"))
        signer = verified_by(text, self.server.policy["records"])
        record(messageId=email.message_from_bytes(text)["Message-ID"], hop=self.server.name, signer=signer)
        self.say("250 Ok")


def main(places: str) -> None:
    policy: Dict[str, Any] = {}
    for name, host, port in json.loads(places):
        server = Server((host, port), Session)
        server.name, server.policy = name, policy
        threading.Thread(target=server.serve_forever, daemon=True).start()
    for line in sys.stdin:
        policy.update(json.loads(line))
        record(applied=True)


main(*sys.argv[1:])
