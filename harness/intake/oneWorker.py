"""A milter, policy server or SMTP filter with one worker, which serves one connection at a time.

The arguments are KIND, a port or the path of a socket, a STYLE, and the path of a flag file. A request with the word
"slow" takes for as long as that file exists, and one with the word "deadlock" waits for a lock that nobody releases.

serial  accepts a connection when the worker is free.
queued  accepts each connection at once, and keeps it for the worker.
mute    accepts and reads each connection at once, and never answers.
"""

import contextlib
import os
import queue
import socket
import struct
import sys
import threading
import time
from io import BufferedRWPair

KIND, PLACE, STYLE, FLAG = sys.argv[1:]


def work_on(request: bytes) -> None:
    if b"slow" in request or b"deadlock" in request:
        print("working", flush=True)
    while b"slow" in request and os.path.exists(FLAG):
        time.sleep(0.1)
    if b"deadlock" in request:
        threading.Event().wait()


def send(stream: BufferedRWPair, reply: bytes) -> None:
    stream.write(reply)
    stream.flush()


def milter(stream: BufferedRWPair) -> None:
    while True:
        request = stream.read(struct.unpack("!I", stream.read(4))[0])
        work_on(request)
        if request[:1] == b"Q":
            return
        # Macros, an abort and the end of a session get no reply.
        if request[:1] not in b"DAK":
            reply = b"O" + struct.pack("!III", 6, 0, 0) if request[:1] == b"O" else b"c"
            send(stream, struct.pack("!I", len(reply)) + reply)


def policy(stream: BufferedRWPair) -> None:
    for line in stream:
        work_on(line)
        if line == b"\n":
            send(stream, b"action=DUNNO\n\n")


def smtp_filter(stream: BufferedRWPair) -> None:
    send(stream, b"220 filter\r\n")
    for line in stream:
        work_on(line)
        if line == b"QUIT\r\n":
            return
        if line == b"DATA\r\n":
            send(stream, b"354 go on\r\n")
            any(one == b".\r\n" for one in stream)
        send(stream, b"250 scanned\r\n")


def serve(connection: socket.socket) -> None:
    with contextlib.suppress(OSError, struct.error), connection, connection.makefile("rwb") as stream:
        if STYLE == "mute":
            stream.read()
        else:
            {"milter": milter, "policy": policy, "filter": smtp_filter}[KIND](stream)


def main() -> None:
    listener = socket.socket(socket.AF_INET if PLACE.isdigit() else socket.AF_UNIX)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.bind(("127.0.0.1", int(PLACE)) if PLACE.isdigit() else PLACE)
    listener.listen(16)
    print(listener.getsockname()[1] if PLACE.isdigit() else PLACE, flush=True)
    if "NOTIFY_SOCKET" in os.environ:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])
    waiting: "queue.Queue[socket.socket]" = queue.Queue()

    def work() -> None:
        while True:
            serve(waiting.get())

    if STYLE == "queued":
        threading.Thread(target=work).start()
    while True:
        connection = listener.accept()[0]
        if STYLE == "serial":
            serve(connection)
        elif STYLE == "queued":
            waiting.put(connection)
        else:
            threading.Thread(target=serve, args=(connection,)).start()


main()
