"""Blocks each process that opens the folder or a file in it, until this one ends. The arguments are FOLDER SECONDS.

It takes the place of fsfreeze, which a container must not use, because its kernel is the host's.
"""

import ctypes
import os
import sys
import time

FAN_CLASS_CONTENT = 0x4
FAN_MARK_ADD = 0x1
FAN_OPEN_PERM = 0x10000
FAN_EVENT_ON_CHILD = 0x8000000
FAN_ONDIR = 0x40000000
AT_FDCWD = -100

libc = ctypes.CDLL(None, use_errno=True)
group = libc.fanotify_init(FAN_CLASS_CONTENT, os.O_RDONLY)
events = ctypes.c_uint64(FAN_OPEN_PERM | FAN_EVENT_ON_CHILD | FAN_ONDIR)
if group < 0 or libc.fanotify_mark(group, FAN_MARK_ADD, events, AT_FDCWD, os.fsencode(sys.argv[1])) < 0:
    sys.exit(os.strerror(ctypes.get_errno()))
child = os.fork()
if child:
    print(child)
else:
    time.sleep(int(sys.argv[2]))
