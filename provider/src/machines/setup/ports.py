# Tests the paths between this machine and the others. All machines run it at the same time. The argument is JSON:
# "udp" lists [source, destination, port, is_outgoing], and "tcp" lists [destination, port]. It prints JSON with the
# indexes of the incoming UDP paths and of the TCP paths that are blocked. An optional "timeoutFactor" multiplies the
# time limits.
import json
import select
import socket
import sys
import threading
import time
from typing import Dict, List, Set, Tuple

LIMIT_SECONDS = 8.0
# A machine that has heard all others goes on sending for this long, because the last of them has only just started.
LINGER_SECONDS = 0.3
PAUSE_SECONDS = 0.05

Path = Tuple[str, str, int, bool]


def family_of(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def payload_of(path: Path) -> bytes:
    return "<pulumi-pacemaker {} {} {}>".format(*path[:3]).encode()


def send(path: Path) -> None:
    source, destination, port, _ = path
    try:
        with socket.socket(family_of(source), socket.SOCK_DGRAM) as sender:
            sender.bind((source, 0))
            sender.sendto(payload_of(path), (destination, port))
    except OSError:
        pass  # The receiver reports the path.


def find_blocked_udp(paths: List[Path], factor: float) -> List[int]:
    awaited: Dict[int, bytes] = {index: payload_of(path) for index, path in enumerate(paths) if not path[3]}
    # A raw socket gets what the firewall has let in, even if corosync has the port.
    listeners = [
        socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_UDP) for family in {family_of(path[0]) for path in paths}
    ]
    deadline = time.monotonic() + (LIMIT_SECONDS * factor if paths else 0)
    while time.monotonic() < deadline:
        for path in paths:
            if path[3]:
                send(path)
        pause_end = time.monotonic() + PAUSE_SECONDS
        while time.monotonic() < pause_end:
            for listener in select.select(listeners, [], [], PAUSE_SECONDS)[0]:
                packet = listener.recv(2048)
                awaited = {i: text for i, text in awaited.items() if text not in packet}
        if not awaited:
            deadline = min(deadline, time.monotonic() + LINGER_SECONDS * factor)
    return sorted(awaited)


def main() -> None:
    request = json.loads(sys.argv[1])
    factor = request.get("timeoutFactor", 1)
    blocked_tcp: Set[int] = set()

    def connect(index: int, address: str, port: int) -> None:
        try:
            socket.create_connection((address, port), LIMIT_SECONDS * factor).close()
        except ConnectionRefusedError:
            pass  # The machine answers, and the service is not installed yet.
        except OSError:
            blocked_tcp.add(index)

    threads = [
        threading.Thread(target=connect, args=(index, address, port))
        for index, (address, port) in enumerate(request["tcp"])
    ]
    for thread in threads:
        thread.start()
    blocked_udp = find_blocked_udp(request["udp"], factor)
    for thread in threads:
        thread.join()
    print(json.dumps({"udp": blocked_udp, "tcp": sorted(blocked_tcp)}))


main()
