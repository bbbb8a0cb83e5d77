"""Holds one SMTP dialogue with the local Postfix, and tells a busy Postfix from a hung one."""

import ipaddress
import os
import re
import socket
import ssl
import subprocess
from typing import List, NamedTuple, Optional

IMPLICIT_TLS_PORT = 465
MAX_REPLY_BYTES = 65536


class Process(NamedTuple):
    pid: int
    name: str
    parent: int
    is_stopped: bool


class TcpSocket(NamedTuple):
    is_listening: bool
    is_backlog_full: bool
    local_host: str
    peer_port: str
    owners: List[Process]


class Dialogue:
    """An SMTP session. After a timeout, `greet` can be called again to go on waiting."""

    def __init__(self, ip: str, port: int, timeout: float) -> None:
        family, loopback = (socket.AF_INET6, "::1") if ":" in ip else (socket.AF_INET, "127.0.0.1")
        # Postfix may listen at the floating address only. In hot standby it listens at all addresses.
        self.host = str(ipaddress.ip_address(ip)) if is_local(ip) else loopback
        self.port = port
        self.received = b""
        self.connection = socket.socket(family)
        self.connection.settimeout(timeout)
        # Postfix looks up the client's name before it greets. The name of the loopback address needs no DNS server.
        self.connection.bind((loopback, 0))
        self.own_port = str(self.connection.getsockname()[1])

    def connect(self) -> None:
        self.connection.connect((self.host, self.port))
        if self.port == IMPLICIT_TLS_PORT:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            self.connection = context.wrap_socket(self.connection, do_handshake_on_connect=False)

    def greet(self) -> bytes:
        if isinstance(self.connection, ssl.SSLSocket):
            self.connection.do_handshake()
        return self.reply()

    def send(self, command: bytes) -> bytes:
        self.connection.sendall(command + b"\r\n")
        return self.reply()

    def reply(self) -> bytes:
        """Reads a reply up to its last line, and returns its code."""
        while len(self.received) < MAX_REPLY_BYTES:
            last_line = re.search(rb"^(\d{3})(?: .*|\r?)\n", self.received, re.MULTILINE)
            if last_line:
                self.received = self.received[last_line.end() :]
                return last_line.group(1)
            data = self.connection.recv(4096)
            if not data:
                raise ConnectionError("the connection was closed without a reply")
            self.received += data
        raise ConnectionError("the reply is not SMTP")


def probe(ip: str, port: int, timeout: float) -> Optional[str]:
    """Returns what is wrong, or None. Every SMTP reply counts as healthy, because a refusal may be Postfix's policy."""
    dialogue = Dialogue(ip, port, timeout)
    try:
        try:
            dialogue.connect()
            code = dialogue.greet()
        except socket.timeout:
            sockets = sockets_on(port)
            if not is_in_session(sockets, dialogue.own_port):
                is_healthy = is_queued(sockets, dialogue.own_port) and is_busy(sockets, dialogue.host, timeout)
                return None if is_healthy else f"no greeting within {timeout:g} s"
            # A busy Postfix may have accepted the connection only just now.
            code = dialogue.greet()
        if code == b"220" and dialogue.send(b"EHLO localhost") != b"421":
            dialogue.send(b"QUIT")
        return None
    except OSError as error:
        return str(error)
    finally:
        dialogue.connection.close()


def is_local(ip: str) -> bool:
    route = subprocess.run(["ip", "route", "get", ip], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return route.stdout.startswith(b"local ")


def is_in_session(sockets: List[TcpSocket], own_port: str) -> bool:
    """Whether a running smtpd has our connection. postscreen does not count: it delays the greeting on purpose."""
    owners = [owner for one in sockets if one.peer_port == own_port for owner in one.owners]
    return any(owner.name != "postscreen" and not owner.is_stopped for owner in owners)


def is_queued(sockets: List[TcpSocket], own_port: str) -> bool:
    """Whether our connection has reached Postfix's socket, or lacks only room there. A firewall may have dropped it."""
    return any(one.peer_port == own_port or one.is_backlog_full for one in sockets)


def is_busy(sockets: List[TcpSocket], host: str, timeout: float) -> bool:
    """Whether the master works, and a running child of it has a client. That may be us, held by postscreen."""
    listeners = [one for one in sockets if one.is_listening]
    exact = [one for one in listeners if one.local_host == host]
    wildcard = [one for one in listeners if one.local_host in ("*", "0.0.0.0", "::")]
    masters = [owner for one in exact or wildcard for owner in one.owners if owner.name == "master"]
    workers = [owner for one in sockets if not one.is_listening for owner in one.owners if not owner.is_stopped]
    return any(
        any(worker.parent == master.pid for worker in workers) and starts_services(master, timeout)
        for master in set(masters)
    )


def starts_services(master: Process, timeout: float) -> bool:
    """Has the master start showq, which only reads the queue and has a process limit of its own."""
    if master.is_stopped:
        return False
    with socket.socket(socket.AF_UNIX) as showq:
        showq.settimeout(timeout)
        try:
            # The master's working directory is the queue directory.
            showq.connect(os.path.join("/proc", str(master.pid), "cwd/public/showq"))
            showq.recv(1)
        except socket.timeout:
            return False
        except OSError:
            # master.cf has no showq service, which says nothing against the master.
            pass
    return True


def sockets_on(port: int) -> List[TcpSocket]:
    text = subprocess.check_output(["ss", "-Htanp", f"sport = :{port}"]).decode("utf-8", "replace")
    sockets = []
    for line in text.splitlines():
        state, waiting, backlog, local, peer = line.split()[:5]
        processes = [read_process(int(pid)) for pid in re.findall(r",pid=(\d+),", line)]
        host = local.rpartition(":")[0].strip("[]")
        owners = [process for process in processes if process]
        is_listening = state == "LISTEN"
        # Of a listening socket, ss prints the connections that wait and their limit.
        is_full = is_listening and int(waiting) >= int(backlog)
        sockets.append(TcpSocket(is_listening, is_full, host, peer.rpartition(":")[2], owners))
    return sockets


def read_process(pid: int) -> Optional[Process]:
    try:
        with open(f"/proc/{pid}/stat") as file:
            head, _, tail = file.read().rpartition(")")
    except OSError:
        return None
    state, parent = tail.split()[:2]
    return Process(pid, head.partition("(")[2], int(parent), state in "Tt")
