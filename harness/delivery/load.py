"""Sends numbered messages from several clients until stdin closes, and prints each `Session` of load.ts as JSON.

The arguments are HOST PORT RECIPIENT RUN CLIENTS PATIENCE SHORTEST LONGEST. The last three are seconds: the timeout of
a client, and the length of a session.
"""

import itertools
import json
import random
import smtplib
import sys
import threading
import time
from typing import Dict


def hold_session(
    host: str, port: int, recipient: str, message_id: str, patience: float, seconds: float
) -> Dict[str, object]:
    began = time.time()
    session: Dict[str, object] = {"messageId": message_id, "began": began * 1000, "isAccepted": False}
    try:
        with smtplib.SMTP(host, port, "client.lab.example", patience) as smtp:
            session["waitMs"] = (time.time() - began) * 1000
            smtp.ehlo()
            time.sleep(seconds)
            smtp.sendmail("", [recipient], f"To: {recipient}\r\nMessage-ID: {message_id}\r\n\r\nA test message.\r\n")
            session["isAccepted"] = True
            smtp.quit()
    except OSError as error:
        # This includes the errors of SMTP.
        session["error"] = repr(error)
    return session


def main(
    host: str, port: str, recipient: str, run: str, clients: str, patience: str, shortest: str, longest: str
) -> None:
    numbers, has_ended, output = itertools.count(1), threading.Event(), threading.Lock()

    def send(index: int) -> None:
        # The sessions begin evenly spread, so that one has always just begun.
        has_ended.wait(float(longest) * index / int(clients))
        while not has_ended.is_set():
            seconds = random.uniform(float(shortest), float(longest))
            message_id = f"<{run}-{next(numbers)}@soak.lab.example>"
            session = hold_session(host, int(port), recipient, message_id, float(patience), seconds)
            with output:
                print(json.dumps(session), flush=True)
            if "error" in session:
                has_ended.wait(0.5)

    for index in range(int(clients)):
        threading.Thread(target=send, args=[index]).start()
    sys.stdin.read()
    has_ended.set()


main(*sys.argv[1:])
