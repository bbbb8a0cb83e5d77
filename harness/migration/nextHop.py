"""A next hop that takes mail only after a login, and prints the Message-ID and the client of each message.

The arguments are HOST PORT USER PASSWORD. The domain later.test is deferred until a line on stdin says otherwise.
"""

import base64
import contextlib
import re
import socketserver
import sys
import threading

HOST, PORT, USER, PASSWORD = sys.argv[1:]
LOGIN = b"AUTH PLAIN " + base64.b64encode(f"\0{USER}\0{PASSWORD}".encode())
deferring, output = threading.Event(), threading.Lock()


class Session(socketserver.StreamRequestHandler):
    is_known = False

    def handle(self) -> None:
        # Postfix does not wait for the answer to QUIT.
        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"220 next.lab.example\r\n")
            for line in self.rfile:
                self.wfile.write(self.answer(line.strip()) + b"\r\n")

    def answer(self, line: bytes) -> bytes:
        if line.startswith(b"EHLO"):
            return b"250-next.lab.example\r\n250 AUTH PLAIN"
        if line.startswith(b"AUTH"):
            self.is_known = line == LOGIN
            return b"235 ok" if self.is_known else b"535 5.7.8 wrong password"
        if line == b"QUIT":
            return b"221 bye"
        if not self.is_known:
            return b"530 5.7.0 authentication required"
        if line.startswith(b"RCPT") and b"@later.test" in line and deferring.is_set():
            return b"450 4.2.0 try again later"
        return self.receive() if line == b"DATA" else b"250 ok"

    def receive(self) -> bytes:
        self.wfile.write(b"354 go on\r\n")
        text = b""
        for line in self.rfile:
            if line == b".\r\n":
                for found in re.findall(rb"^Message-I[Dd]: (\S+)", text, re.MULTILINE)[:1]:
                    with output:
                        print(found.decode(), self.client_address[0], flush=True)
                break
            text += line
        return b"250 ok"


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 100


deferring.set()
threading.Thread(target=Server((HOST, int(PORT)), Session).serve_forever, daemon=True).start()
print("ready", flush=True)
for order in sys.stdin:
    (deferring.set if order.strip() == "defer" else deferring.clear)()
