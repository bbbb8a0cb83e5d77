"""Sends one message as the `Letter` of clients.ts on stdin says, and prints the `Receipt`."""

import base64
import json
import smtplib
import ssl
import sys
import time
from typing import Any, Dict


def log_in(smtp: smtplib.SMTP, user: str, password: str) -> None:
    """smtplib's own login takes only ASCII."""
    if not smtp.has_extn("auth"):
        raise smtplib.SMTPNotSupportedError("AUTH extension not supported")
    code, reply = smtp.docmd("AUTH PLAIN", base64.b64encode(f"\0{user}\0{password}".encode()).decode())
    if code != 235:
        raise smtplib.SMTPAuthenticationError(code, reply)


def send(letter: Dict[str, Any], receipt: Dict[str, Any]) -> None:
    # The lab has no DNS, so the client verifies only the authority.
    context = ssl.create_default_context(cafile=letter["authority"])
    context.check_hostname = False
    place = letter["host"], letter["port"], "client.lab.example"
    options: Dict[str, Any] = {"timeout": 30, "source_address": (letter["source"], 0)}
    smtp = smtplib.SMTP_SSL(*place, context=context, **options) if place[1] == 465 else smtplib.SMTP(*place, **options)
    with smtp:
        if letter.get("startsTls"):
            smtp.starttls(context=context)
        smtp.ehlo()
        if isinstance(smtp.sock, ssl.SSLSocket):
            receipt["serial"] = (smtp.sock.getpeercert() or {})["serialNumber"]
        if "login" in letter:
            log_in(smtp, *letter["login"])
        time.sleep(letter.get("pauseSeconds", 0))
        headers = [f"From: {letter['from']}", f"To: {letter['to']}", f"Message-ID: {letter['messageId']}"]
        smtp.sendmail(letter["from"], letter["to"], "\r\n".join([*headers, *letter.get("headers", []), "", "Hello."]))


def main() -> None:
    receipt: Dict[str, Any] = {}
    try:
        send(json.load(sys.stdin), receipt)
    except OSError as error:
        receipt["error"] = str(error)
    print(json.dumps(receipt))


main()
