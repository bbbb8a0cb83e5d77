"""Starts Postfix, holds the dialogues that are a JSON list on standard input, and prints the replies of each."""

import json
import re
import socket
import subprocess
import sys
from typing import List


def hold(client: str, port: int, writes: List[str]) -> List[str]:
    """Waits for one reply after each write, and for all others after the last one."""
    with socket.create_connection(("127.0.0.1", port), 60, (client, 0)) as connection:
        lines = (line.decode().rstrip() for line in connection.makefile("rb"))
        replies = (re.sub(r"queued as \w+", "queued", line) for line in lines if line[3:4] != "-")
        heard = [next(replies, "closed")]
        try:
            for text in writes:
                connection.sendall(text.encode())
                heard.append(next(replies, "closed"))
            heard.extend(replies)
        except ConnectionError:
            heard.append("closed")
    return heard


# The clients can have these addresses, which are in no network of an interface.
subprocess.check_call(["ip", "route", "add", "local", "10.0.0.0/8", "dev", "lo"])
subprocess.check_call(["/usr/lib/postfix/sbin/master", "-w"])
print(json.dumps([hold(**dialogue) for dialogue in json.load(sys.stdin)]))
