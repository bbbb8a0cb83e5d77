"""Three slow clients, each of which keeps a local smtpd busy again and again. The argument is for how many seconds."""

import contextlib
import os
import socket
import sys
import threading
import time

SESSION_SECONDS = 4


def occupy(end: float) -> None:
    while time.monotonic() < end:
        with socket.socket() as connection:
            connection.settimeout(30)
            with contextlib.suppress(OSError):
                connection.connect(("127.0.0.1", 25))
                connection.recv(1000)
            time.sleep(SESSION_SECONDS)


child = os.fork()
if child:
    print(child)
else:
    for _ in range(3):
        threading.Thread(target=occupy, args=(time.monotonic() + int(sys.argv[1]),)).start()
