"""Adds copies of a deferred message to a queue. The arguments are its queue id, and the range of their numbers.

A copy is 101,000 seconds old, less its number. Its sender and recipient have that number in place of 000000.
"""

import os
import re
import sys
import time
from pathlib import Path

name, start, end = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
os.chdir("/var/spool/postfix")
owner = os.stat("deferred")
os.setgid(owner.st_gid)
os.setuid(owner.st_uid)
message, reasons = (Path(folder, name[0], name).read_bytes() for folder in ("deferred", "defer"))
for digit in "0123456789ABCDEF":
    for folder in ("deferred", "defer"):
        Path(folder, digit).mkdir(mode=0o700, exist_ok=True)

now = int(time.time())
for number in range(start, end):
    mark = b"-%06d@" % number
    text = re.sub(rb"(?s)(T.)\d{10} ", b"\\g<1>%d " % (now - 101000 + number), message, count=1)
    prefix = f"{number % 16:X}{number % 65536:04X}"
    draft = Path("deferred", prefix[0], "draft")
    draft.write_bytes(text.replace(b"-000000@", mark))
    draft.chmod(0o700)
    os.utime(draft, (now + 4000, now + 4000))
    copy = f"{prefix}{draft.stat().st_ino:X}"
    Path("defer", copy[0], copy).write_bytes(reasons.replace(b"-000000@", mark))
    draft.rename(draft.with_name(copy))
