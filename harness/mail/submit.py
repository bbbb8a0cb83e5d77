"""Makes one attempt to send a message for each Message-ID on stdin, and prints how it ended (see ledger.ts).

The arguments are TIMEOUT HOST PORT SENDER RECIPIENT, and optionally USER PASSWORD.
"""

import smtplib
import sys
from contextlib import closing
from email.utils import formatdate


def attempt(message_id: str, timeout: str, host: str, port: str, sender: str, recipient: str, *login: str) -> str:
    headers = [f"From: {sender}", f"To: {recipient}", f"Date: {formatdate()}", f"Message-ID: {message_id}"]
    outcome = "not taken"
    try:
        with closing(smtplib.SMTP(host, int(port), "client.lab.example", float(timeout))) as smtp:
            smtp.starttls()
            smtp.ehlo()
            if login:
                smtp.login(*login)
            # With an empty envelope sender, a message that cannot be delivered causes no bounce.
            if (smtp.mail("")[0], smtp.rcpt(recipient)[0], smtp.docmd("DATA")[0]) != (250, 250, 354):
                return outcome
            outcome = "unanswered"
            smtp.send("\r\n".join([*headers, "", "A test message.", ".", ""]))
            outcome = "accepted" if smtp.getreply()[0] == 250 else "not taken"
            smtp.quit()
    except OSError:
        # This includes the errors of SMTP and TLS. The outcome says how far the session got.
        pass
    return outcome


if __name__ == "__main__":
    for line in sys.stdin:
        print(attempt(line.strip(), *sys.argv[1:]), flush=True)
