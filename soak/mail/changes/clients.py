"""Sends numbered messages from several clients until stdin closes, and prints each `Attempt` of clients.ts as JSON.

The arguments are HOST, the prefix of the Message-IDs, the JSON list of the envelopes, which are used in turn, and the
two times of `Pace`.
"""

import itertools
import json
import os
import smtplib
import sys
import threading
from typing import Dict

CLIENTS = 3


def attempt(host: str, patience: float, message_id: str, sender: str, recipient: str) -> Dict[str, object]:
    result: Dict[str, object] = {"messageId": message_id, "sender": sender, "recipient": recipient, "isAccepted": False}
    try:
        with smtplib.SMTP(host, 25, "client.lab.example", patience) as smtp:
            smtp.sendmail(sender, [recipient], f"Message-ID: {message_id}\r\n\r\nA test message.\r\n")
            result["isAccepted"] = True
            smtp.quit()
    except OSError as error:
        # This includes the errors of SMTP.
        result["error"] = repr(error)
    return result


def main(host: str, prefix: str, envelopes_json: str, pause: str, patience: str) -> None:
    envelopes, numbers, has_ended = json.loads(envelopes_json), itertools.count(1), threading.Event()

    def send() -> None:
        while not has_ended.wait(float(pause)):
            number = next(numbers)
            message_id, envelope = f"<{prefix}-{number}@soak.lab.example>", envelopes[number % len(envelopes)]
            result = attempt(host, float(patience), message_id, **envelope)
            os.write(1, (json.dumps(result) + "\n").encode())

    for _ in range(CLIENTS):
        threading.Thread(target=send).start()
    sys.stdin.read()
    has_ended.set()


main(*sys.argv[1:])
