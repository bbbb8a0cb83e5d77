"""Runs Postfix, and keeps its queue filled with numbered messages. sendingPostfix.ts describes the arguments.

They are RUN BACKLOG TOTAL RECIPIENT..., where a total of 0 sets no limit. Without a limit, the file /mnt/finish ends
the filling. The file /mnt/submitted then has the number of messages. Postfix runs until stdin closes.
"""

import select
import smtplib
import socket
import subprocess
import sys
from pathlib import Path

FOLDER = Path("/mnt")


def queue_length() -> int:
    queues = [FOLDER / "queue" / name for name in ("incoming", "active", "deferred")]
    return sum(one.is_file() for queue in queues for one in queue.rglob("*"))


def connect() -> smtplib.SMTP:
    smtp = smtplib.SMTP(local_hostname="sender.lab.example")
    smtp.sock = socket.socket(socket.AF_UNIX)
    smtp.sock.connect(str(FOLDER / "queue/public/feed"))
    smtp.getreply()
    return smtp


def main(run: str, backlog: str, total: str, *recipients: str) -> None:
    subprocess.check_call(["/usr/sbin/postsuper"])
    subprocess.check_call(["/usr/lib/postfix/sbin/master", "-w"])
    smtp, count = connect(), 0
    while count < int(total) if int(total) else not (FOLDER / "finish").exists():
        room = int(backlog) - queue_length()
        for _ in range(min(room, int(total) - count) if int(total) else room):
            recipient = recipients[min(count, len(recipients) - 1)]
            count += 1
            text = f"Message-ID: <{run}-{count}@soak.lab.example>\r\n\r\nA test message.\r\n"
            smtp.sendmail("sender@dest.test", [recipient], text)
        if select.select([sys.stdin], [], [], 0.2)[0]:
            return
    (FOLDER / "submitted").write_text(str(count))
    sys.stdin.read()


main(*sys.argv[1:])
