# Connects to the address of a Postfix stack and waits for its greeting. It needs no privileges. The first argument is a
# GreetingRequest (greeting.ts) as JSON; a Greeting is printed as JSON.
import glob
import json
import re
import socket
import struct
import subprocess
import sys
import time
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

Result = Dict[str, Any]

KNOWN_PORTS = {"smtp": 25, "smtps": 465, "submissions": 465, "submission": 587}
POLL_SECONDS = 0.25


class Listener(NamedTuple):
    port: int
    # Whether it listens at all addresses of the node.
    is_shared: bool
    # How many sessions it serves at once; 0 if its processes do not limit them.
    limit: int
    # False where the greeting is held back by design: postscreen, TLS from the first byte, a proxy protocol.
    greets_at_once: bool


def output_lines(argv: List[str]) -> List[str]:
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr.decode("utf-8", "replace"))
    return done.stdout.decode("utf-8", "replace").splitlines()


def postconf(folder: str, *words: str) -> List[str]:
    # Without mynetworks, postconf fails where inet_interfaces names an address that is on another node.
    return output_lines(["/usr/sbin/postconf", "-c", folder, "-omynetworks=", *words])


def words_of(value: str) -> List[str]:
    return value.replace(",", " ").split()


def packed(address: str) -> bytes:
    return socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address.split("%")[0])


def covers(host: str, address: str) -> bool:
    """Whether an entry of inet_interfaces, or the host of a service in master.cf, includes the address."""
    if host in ("all", "loopback-only"):
        return host == "all"
    try:
        found = [packed(str(one[4][0])) for one in socket.getaddrinfo(host.strip("[]"), None)]
    except OSError:
        return False
    wanted = packed(address)
    return wanted in found or bytes(len(wanted)) in found


def port_of(name: str) -> int:
    return int(name) if name.isdigit() else KNOWN_PORTS.get(name) or socket.getservbyname(name, "tcp")


def is_disabled(service: str, patterns: str) -> bool:
    for pattern in words_of(patterns):
        if pattern.lstrip("!") in ("inet", service + "/inet", service + ".inet"):
            return not pattern.startswith("!")
    return False


def listeners(folder: str, address: str) -> List[Listener]:
    """The SMTP services that Postfix's configuration puts at the address."""
    names = [
        "inet_interfaces",
        "inet_protocols",
        "master_service_disable",
        "default_process_limit",
        "smtpd_tls_wrappermode",
        "smtpd_upstream_proxy_protocol",
    ]
    main = dict(zip(names, postconf(folder, "-hx", *names)))
    if not {"all", "ipv6" if ":" in address else "ipv4"} & set(words_of(main["inet_protocols"].lower())):
        return []
    found = []
    for line in postconf(folder, "-Mx"):
        name, kind, _, _, _, _, most, command = line.split()[:8]
        if kind != "inet" or command not in ("smtpd", "postscreen"):
            continue
        if is_disabled(name, main["master_service_disable"]):
            continue
        name = re.sub(r"\$[{(]?(\w+)[})]?", lambda match: "".join(postconf(folder, "-hx", match.group(1))), name)
        host, _, port = name.rpartition(":")
        hosts = [host] if host else words_of(main["inet_interfaces"].lower())
        if not any(covers(one, address) for one in hosts):
            continue
        settings = {**main, **dict(re.findall(r"-o\s*{?\s*(\w+)\s*=([^\s}]*)", line))}
        is_smtpd = command == "smtpd"
        waits = settings["smtpd_tls_wrappermode"].lower() == "yes" or settings["smtpd_upstream_proxy_protocol"] != ""
        limit = int(main["default_process_limit"] if most == "-" else most)
        found.append(Listener(port_of(port), not host, limit if is_smtpd else 0, is_smtpd and not waits))
    return found


def read_text(path: str) -> str:
    """Returns nothing for a process that has ended or is hidden, and for the table of a protocol that is off."""
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def in_kernel_notation(address: str) -> str:
    return "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", packed(address)))


def accepted_clients(listener: Listener, address: str) -> List[str]:
    """The clients that a process has accepted. A connection that still waits in the backlog has no inode."""
    ending = ("" if listener.is_shared else in_kernel_notation(address)) + f":{listener.port:04X}"
    rows = [line.split() for name in ("tcp", "tcp6") for line in read_text("/proc/net/" + name).splitlines()[1:]]
    return [row[2] for row in rows if row[1].endswith(ending) and row[3] != "0A" and row[9] != "0"]


def is_master_suspended(units: List[str]) -> bool:
    for folder in glob.glob("/proc/[0-9]*"):
        if re.match(r"\d+ \(master\) [Tt] ", read_text(folder + "/stat")):
            groups = read_text(folder + "/cgroup").splitlines()
            if any(group.rpartition("/")[2] in units for group in groups):
                return True
    return False


def why_not_accepted(request: Result, listener: Listener) -> Optional[Result]:
    """What the node itself shows of why no process takes a connection."""
    if not request["isLocal"]:
        return None
    if is_master_suspended(request["units"]):
        return {"outcome": "suspended"}
    if 0 < listener.limit <= len(accepted_clients(listener, request["address"])):
        return {"outcome": "busy", "limit": listener.limit}
    return None


def judge_reply(connection: socket.socket, reply: bytes) -> Result:
    line = reply.decode("ascii", "replace").splitlines()[0]
    if line.startswith("220 "):
        # After "220-", postscreen would take a command for the mark of a spammer.
        try:
            connection.sendall(b"QUIT\r\n")
            connection.recv(512)
        except OSError:
            pass
    # A 5xx is a policy about this client, and shows that Postfix works.
    return {"outcome": "answered" if line.startswith(("220", "5")) else "declined", "reply": line}


def await_greeting(request: Result, listener: Listener, connection: socket.socket) -> Result:
    own: Tuple[str, int] = connection.getsockname()[:2]
    client = f"{in_kernel_notation(own[0])}:{own[1]:04X}"
    started = time.monotonic()
    connection.settimeout(POLL_SECONDS)
    while True:
        try:
            reply = connection.recv(512)
            return judge_reply(connection, reply) if reply else {"outcome": "closed"}
        except socket.timeout:
            pass
        except OSError:
            return {"outcome": "closed"}
        if not request["isLocal"] and not listener.greets_at_once:
            if time.monotonic() - started > request["acceptSeconds"]:
                return {"outcome": "unknown", "error": "its greeting is delayed by design"}
            continue
        # Another node cannot see whether the connection was accepted.
        is_accepted = not request["isLocal"] or client in accepted_clients(listener, request["address"])
        if is_accepted and not listener.greets_at_once:
            return {"outcome": "answered"}
        cause = None if is_accepted else why_not_accepted(request, listener)
        # The last free process may have taken this very connection in the meantime.
        if cause and client not in accepted_clients(listener, request["address"]):
            return cause
        seconds = request["greetSeconds" if is_accepted else "acceptSeconds"]
        if time.monotonic() - started > seconds:
            return {"outcome": "silent", "seconds": seconds}


def connect(request: Result, listener: Listener) -> Result:
    address = request["address"]
    # smtpd looks up the client's name before it greets, and that of the loopback address needs no DNS server.
    source = ("::1" if ":" in address else "127.0.0.1", 0) if request["isLocal"] and "%" not in address else None
    try:
        connection = socket.create_connection((address, listener.port), request["acceptSeconds"], source)
    except OSError as error:
        # Between two nodes, a firewall may be the reason.
        outcome = "unreachable" if request["isLocal"] else "unknown"
        cause = why_not_accepted(request, listener) if isinstance(error, socket.timeout) else None
        return cause or {"outcome": outcome, "error": error.strerror or str(error)}
    with connection:
        return await_greeting(request, listener, connection)


def probe(request: Result) -> Result:
    found = listeners(output_lines(request["findFolder"])[-1], request["address"])
    if not found:
        return {"outcome": "not configured"}
    listener = min(found, key=lambda one: (one.port != request["port"], not one.greets_at_once, one.port))
    return {"port": listener.port, **connect(request, listener)}


print(json.dumps(probe(json.loads(sys.argv[1]))))
