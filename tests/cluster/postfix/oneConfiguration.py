"""The next hops and the clients of oneConfiguration.ts. They run on a node, and write what they see into FOLDER."""

import contextlib
import smtplib
import socketserver
import sys
import threading
import time
from pathlib import Path

FOLDER = Path("/run/one-configuration")


def record(name: str, line: str) -> None:
    with (FOLDER / name).open("a") as file:
        print(line, file=file)


def await_file(name: str) -> None:
    deadline = time.monotonic() + 100
    while not (FOLDER / name).exists() and time.monotonic() < deadline:
        time.sleep(0.05)


class Provider(socketserver.StreamRequestHandler):
    """Records its port with the sender of each message."""

    def handle(self) -> None:
        self.wfile.write(b"220 provider\r\n")
        sender = ""
        for line in self.rfile:
            if line.startswith(b"MAIL"):
                sender = line.decode().strip()
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
                record("arrived", f"{self.connection.getsockname()[1]} {sender}")
            self.wfile.write(b"250 ok\r\n")


def providers() -> None:
    socketserver.TCPServer.allow_reuse_address = True
    for port in (2601, 2602):
        threading.Thread(target=socketserver.ThreadingTCPServer(("127.0.0.1", port), Provider).serve_forever).start()


def send() -> None:
    with smtplib.SMTP("127.0.0.1") as client:
        client.sendmail("app@lab.example", "user@remote.example", "Subject: test\r\n\r\nA test message.")
    await_file("arrived")


def idle() -> None:
    """Keeps a session open until the file "go" exists, and then records the reply to a recipient."""
    client = smtplib.SMTP("127.0.0.1")
    client.ehlo()
    record("idle", "open")
    await_file("go")
    try:
        client.mail("app@lab.example")
        record("idle", str(client.rcpt("user@moved.example")[0]))
    except smtplib.SMTPServerDisconnected:
        record("idle", "closed")


def slow() -> None:
    """Sends the lines of one message until the file "go" exists, and records the reply to it."""
    client = smtplib.SMTP("127.0.0.1")
    client.ehlo()
    client.mail("app@lab.example")
    client.rcpt("user@remote.example")
    client.docmd("DATA")
    record("slow", "open")
    reply = "closed"
    with contextlib.suppress(smtplib.SMTPServerDisconnected):
        while not (FOLDER / "go").exists():
            time.sleep(0.1)
            client.send("A line.\r\n")
        reply = str(client.docmd(".")[0])
    record("slow", reply)


if __name__ == "__main__":
    {"providers": providers, "send": send, "idle": idle, "slow": slow}[sys.argv[1]]()
