"""Replaces main.cf under open sessions, and prints how each has ended. The argument is the program of the hold."""

import json
import os
import shutil
import smtplib
import socketserver
import struct
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

SLOW_SECONDS = 8
TEXT = "Subject: test\r\n\r\nA test message.\r\n.\r\n"
MILTER, END_POLICY, RECIPIENT_POLICY, PLAIN = range(2501, 2505)
# Each session releases this when it is in the state in which the rollout is to meet it.
arrived = threading.Semaphore(0)
replaced = threading.Event()


def work_slowly() -> None:
    arrived.release()
    time.sleep(SLOW_SECONDS)


class Milter(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for header in iter(lambda: self.rfile.read(4), b""):
            command = self.rfile.read(struct.unpack("!I", header)[0])[:1]
            if command == b"E":
                work_slowly()
            # Macros, an abort and the end of the connection get no reply.
            if command not in b"DAQ":
                reply = b"O" + struct.pack("!III", 6, 0, 0) if command == b"O" else b"c"
                self.wfile.write(struct.pack("!I", len(reply)) + reply)


class Policy(socketserver.StreamRequestHandler):
    """Is slow for the recipient "slow", and refuses it at RCPT."""

    def handle(self) -> None:
        request = b""
        for line in self.rfile:
            request += line
            if line == b"\n":
                is_slow = b"recipient=slow@" in request
                if is_slow:
                    work_slowly()
                self.wfile.write(b"action=%s\n\n" % (b"REJECT" if is_slow and b"state=RCPT" in request else b"DUNNO"))
                request = b""


def text_with_command(client: smtplib.SMTP) -> int:
    """The kernel's times then show the 354 as the last segment, as they do for a quick client on a LAN."""
    client.send("DATA\r\n" + TEXT)
    client.getreply()
    return client.getreply()[0]


def text_after_pause(client: smtplib.SMTP) -> int:
    client.docmd("DATA")
    time.sleep(0.1)
    client.send(TEXT)
    return client.getreply()[0]


def later_recipient(client: smtplib.SMTP) -> int:
    arrived.release()
    replaced.wait()
    return client.rcpt("late@remote.example")[0]


def session(name: str, port: int, recipient: str, go_on: Callable[[smtplib.SMTP], int]) -> str:
    client = smtplib.SMTP("127.0.0.1", port, "client.example", timeout=60)
    client.ehlo()
    client.mail(f"{name}@lab.example")
    client.rcpt(f"{recipient}@remote.example")
    try:
        return str(go_on(client))
    except smtplib.SMTPServerDisconnected as error:
        return "silent" if "timed out" in str(error) else "reset"


SESSIONS = {
    "milter": (MILTER, "user", text_with_command),
    "milterAfterPause": (MILTER, "user", text_after_pause),
    "policy": (END_POLICY, "slow", text_after_pause),
    "slowRecipient": (RECIPIENT_POLICY, "user", lambda client: client.rcpt("slow@remote.example")[0]),
    "idle": (PLAIN, "user", later_recipient),
}


def start_postfix() -> None:
    for port, handler in ((8891, Milter), (10023, Policy)):
        server = socketserver.ThreadingTCPServer(("127.0.0.1", port), handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
    policy = "check_policy_service,inet:127.0.0.1:10023"
    options = {
        MILTER: "smtpd_milters=inet:127.0.0.1:8891",
        END_POLICY: f"smtpd_end_of_data_restrictions={policy}",
        RECIPIENT_POLICY: f"smtpd_recipient_restrictions={policy}",
        PLAIN: "smtpd_milters=",
    }
    with open("/etc/postfix/master.cf", "a") as file:
        file.writelines(f"{port} inet n - n - - smtpd -o {option}\n" for port, option in options.items())
    subprocess.run(["postconf", "-F", "*/*/chroot=n"], check=True)
    subprocess.run(["postconf", "-e", "defer_transports=smtp", "smtpd_peername_lookup=no"], check=True)
    shutil.copy("/etc/postfix/main.cf", "/etc/postfix/new.cf")
    with open("/etc/postfix/new.cf", "a") as file:
        file.write("relay_domains = moved.example\nvirtual_alias_domains = other.example\n")
    subprocess.run(["postfix", "start"], check=True)


def replace_main() -> None:
    argv = [sys.executable, "-c", sys.argv[1], "/etc/postfix", "drain", "the master has exited"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, universal_newlines=True) as hold:
        assert hold.stdin and hold.stdout
        print(json.dumps({"/etc/postfix/main.cf": "/etc/postfix/new.cf"}), file=hold.stdin, flush=True)
        assert hold.stdout.readline() == "held\n"
        os.rename("/etc/postfix/new.cf", "/etc/postfix/main.cf")


def main() -> None:
    start_postfix()
    with ThreadPoolExecutor(len(SESSIONS)) as pool:
        replies = {name: pool.submit(session, name, *steps) for name, steps in SESSIONS.items()}
        assert all(arrived.acquire(timeout=60) for _ in SESSIONS)
        done = time.monotonic() + SLOW_SECONDS + 1
        replace_main()
        replaced.set()
    # Postfix goes on with a message whose client is gone.
    time.sleep(max(0, done - time.monotonic()))
    queue = subprocess.check_output(["postqueue", "-j"]).splitlines()
    queued = sorted({json.loads(line)["sender"].partition("@")[0] for line in queue})
    print(json.dumps({"replies": {name: reply.result() for name, reply in replies.items()}, "queued": queued}))


if __name__ == "__main__":
    main()
