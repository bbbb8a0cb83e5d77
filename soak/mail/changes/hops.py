"""The next hops of the rounds of changes. The arguments are HOST and the JSON list of each `Hop` of hops.ts.

It prints "ready", and then an `Arrival` or a `Refusal` of hops.ts on each line. A message whose Message-ID begins with
"queued" is deferred until a line arrives on stdin.
"""

import base64
import contextlib
import email
import json
import os
import socketserver
import ssl
import sys
import threading
import time
from typing import Any, Dict, Optional

# With this delay, Postfix has messages in its active queue, and starts further smtp processes.
DELIVERY_SECONDS = 0.15


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 100
    hop: Dict[str, Any]
    context: ssl.SSLContext
    takes_queued: threading.Event


class Session(socketserver.BaseRequestHandler):
    server: Server
    helo = sender = recipient = ""
    is_known = is_encrypted = False

    def handle(self) -> None:
        if self.server.hop.get("hangsUp"):
            return
        self.lines = self.request.makefile("rb")
        with contextlib.suppress(OSError, EOFError):
            self.say("220 next.lab.example")
            while True:
                self.answer(self.read().decode().strip())

    def read(self) -> bytes:
        line: bytes = self.lines.readline()
        if not line:
            raise EOFError
        return line

    def say(self, reply: str) -> None:
        self.request.sendall(f"{reply}\r\n".encode())

    def record(self, **fields: str) -> None:
        os.write(1, (json.dumps(dict(fields, hop=self.server.hop["name"])) + "\n").encode())

    def refusal(self) -> Optional[str]:
        hop = self.server.hop
        if hop.get("needsTls") and not self.is_encrypted:
            return "530 5.7.0 STARTTLS is required"
        if "login" in hop and not self.is_known:
            return "530 5.7.0 Authentication is required"
        return f"554 5.7.1 The name {self.helo} is unknown" if hop.get("helo", self.helo) != self.helo else None

    def answer(self, command: str) -> None:
        hop, verb, argument = self.server.hop, command[:4], command[5:]
        if verb == "EHLO":
            self.helo = argument
            self.say("250-next.lab.example\r\n" + ("250 STARTTLS" if hop.get("needsTls") else "250 AUTH PLAIN"))
        elif command == "STARTTLS":
            self.say("220 Go on")
            self.request = self.server.context.wrap_socket(self.request, server_side=True)
            self.lines, self.is_encrypted = self.request.makefile("rb"), True
        elif verb == "AUTH":
            self.is_known = b":".join(base64.b64decode(argument[6:]).split(b"\0")[1:]).decode() == hop.get("login")
            self.say("235 Ok" if self.is_known else "535 5.7.8 Wrong password")
        elif verb == "MAIL":
            self.sender, refusal = address_in(argument), self.refusal()
            if refusal:
                self.record(refusal=refusal)
            self.say(refusal or "250 Ok")
        elif verb == "RCPT":
            self.recipient = address_in(argument)
            self.say("250 Ok")
        elif verb == "DATA":
            self.receive()
        else:
            self.say("221 Bye" if verb == "QUIT" else "250 Ok")

    def receive(self) -> None:
        self.say("354 Go on")
        message_id = str(email.message_from_bytes(b"".join(iter(self.read, b".\r\n")))["Message-ID"])
        time.sleep(DELIVERY_SECONDS)
        if message_id.startswith("<queued") and not self.server.takes_queued.is_set():
            self.say("450 4.2.0 Try again later")
            return
        self.record(messageId=message_id, sender=self.sender, recipient=self.recipient)
        self.say("250 Ok")


def address_in(argument: str) -> str:
    return argument.partition("<")[2].partition(">")[0]


def main(host: str, hops: str) -> None:
    context, takes_queued = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), threading.Event()
    context.load_cert_chain("/etc/ssl/certs/ssl-cert-snakeoil.pem", "/etc/ssl/private/ssl-cert-snakeoil.key")
    for hop in json.loads(hops):
        server = Server((host, hop["port"]), Session)
        server.hop, server.context, server.takes_queued = hop, context, takes_queued
        threading.Thread(target=server.serve_forever, daemon=True).start()
    os.write(1, b"ready\n")
    for _ in sys.stdin:
        takes_queued.set()


main(*sys.argv[1:])
