"""Records an SMTP dialogue with a mail service on another node, for the input `verify`."""

import base64
import contextlib
import socket
import ssl
from typing import Any, Dict, List, Optional


class Client:
    """Fills in `record`, which is a `Dialogue` of mail/intake/model/dialogue.ts."""

    def __init__(self, connection: socket.socket, record: Dict[str, Any], most_lines: int) -> None:
        self.connection = connection
        self.stream = connection.makefile("rb")
        self.record = record
        self.most_lines = most_lines

    def reply(self) -> List[str]:
        lines: List[str] = []
        while len(lines) < self.most_lines:
            line = self.stream.readline(2000)
            if not line:
                raise OSError("the connection was closed")
            lines.append(line.decode("utf-8", "replace").rstrip("\r\n"))
            self.record["wire"].append("< " + lines[-1])
            if lines[-1][3:4] != "-":
                return lines
        raise OSError("an answer without an end")

    def ask(self, command: str) -> List[str]:
        self.record["wire"].append("> " + command)
        self.connection.sendall(command.encode() + b"\r\n")
        return self.reply()

    def encrypt(self, name: Optional[str]) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        connection = context.wrap_socket(self.connection, server_hostname=name)
        self.connection, self.stream = connection, connection.makefile("rb")
        self.record.update(isEncrypted=True, certificate=base64.b64encode(connection.getpeercert(True) or b"").decode())

    def converse(self, tls: str, name: Optional[str]) -> None:
        if tls == "implicit":
            self.encrypt(name)
        self.record["greeting"] = self.reply()
        if self.record["greeting"][-1][:3] != "220":
            return
        hello = "EHLO " + (socket.gethostname() or "localhost")
        self.record["ehlo"] = self.ask(hello)
        if tls == "starttls" and "STARTTLS" in [line[4:].upper().split(" ")[0] for line in self.record["ehlo"][1:]]:
            answer = self.ask("STARTTLS")[-1]
            if answer[:3] != "220":
                raise OSError(answer)
            self.encrypt(name)
            self.record["ehlo"] = self.ask(hello)


def main(address: str, port: int, seconds: float, most_lines: int, tls: str, name: Optional[str] = None) -> object:
    record: Dict[str, Any] = {"isConnected": False, "isEncrypted": False, "wire": [], "greeting": [], "ehlo": []}
    client = None
    try:
        client = Client(socket.create_connection((address, port), seconds), record, most_lines)
        record["isConnected"] = True
        client.converse(tls, name)
    except Exception as error:
        record["error"] = str(error) or type(error).__name__
        if isinstance(error, socket.timeout):
            record["isTimedOut"] = True
    if client:
        with contextlib.suppress(Exception):
            client.ask("QUIT")
    return record
