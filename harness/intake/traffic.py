"""Tries to send a message for each line of JSON on stdin, as a mail server does, and prints a line of JSON about it.

The arguments are HOST SECONDS, where SECONDS is how long the client waits for each reply. traffic.ts has the fields.
"""

import json
import smtplib
import ssl
import sys
import threading
import time
from contextlib import closing, suppress
from typing import Dict, Tuple

GREYLIST_PAUSE_SECONDS = 1.2
GREYLIST_TRIES = 3


class Session:
    def __init__(self, message: Dict[str, str]) -> None:
        self.message = message
        self.step = "greeting"
        self.reply = ""
        self.server = ""
        self.is_accepted = False

    def check(self, reply: Tuple[int, bytes], expected: int = 250) -> None:
        self.reply = f"{reply[0]} {reply[1].decode(errors='replace')}"
        if reply[0] != expected:
            raise smtplib.SMTPResponseException(*reply)

    def run(self, uses_tls: bool) -> "Session":
        name, source = self.message["name"], (self.message["address"], 0)
        try:
            with closing(smtplib.SMTP(local_hostname=name, timeout=float(sys.argv[2]), source_address=source)) as smtp:
                self.converse(smtp, uses_tls)
        except smtplib.SMTPResponseException:
            pass
        except OSError as error:
            if not self.is_accepted:
                self.reply = str(error)
        return self

    def converse(self, smtp: smtplib.SMTP, uses_tls: bool) -> None:
        # starttls() needs the name, which only the constructor sets, and the constructor hides the greeting.
        vars(smtp)["_host"] = sys.argv[1]
        self.check(smtp.connect(sys.argv[1], 25), 220)
        self.server = self.reply.split()[1].split(".")[0]
        self.step = "EHLO"
        self.check(smtp.ehlo())
        if uses_tls and smtp.has_extn("starttls"):
            self.step = "STARTTLS"
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            # After a refusal of the command, the session goes on in plain text.
            with suppress(smtplib.SMTPResponseException):
                smtp.starttls(context=context)
                smtp.ehlo()
        sender, recipient = self.message["sender"], self.message["recipient"]
        self.step = "MAIL"
        smtp.command_encoding = "utf-8"
        self.check(smtp.docmd("MAIL", f"FROM:<{sender}>" + ("" if max(recipient) <= "~" else " SMTPUTF8")))
        self.step = "RCPT"
        self.check(smtp.docmd("RCPT", f"TO:<{recipient}>"))
        self.step = "DATA"
        self.check(smtp.docmd("DATA"), 354)
        self.step = "end of data"
        headers = [f"From: {sender}", f"To: {recipient}", f"Message-ID: {self.message['messageId']}"]
        smtp.send("\r\n".join([*headers, "", "A test message.", ".", ""]).encode())
        self.check(smtp.getreply())
        self.is_accepted = True
        smtp.quit()


def send(message: Dict[str, str], output: threading.Lock) -> None:
    for _ in range(GREYLIST_TRIES):
        session = Session(message).run(uses_tls=True)
        if session.step == "STARTTLS":
            session = Session(message).run(uses_tls=False)
        if "Greylisted" not in session.reply:
            break
        time.sleep(GREYLIST_PAUSE_SECONDS)
    outcome = {"isAccepted": session.is_accepted, "node": session.server, "step": session.step, "reply": session.reply}
    with output:
        print(json.dumps({"messageId": message["messageId"], **outcome}), flush=True)


if __name__ == "__main__":
    lock = threading.Lock()
    for line in sys.stdin:
        threading.Thread(target=send, args=(json.loads(line), lock), daemon=True).start()
