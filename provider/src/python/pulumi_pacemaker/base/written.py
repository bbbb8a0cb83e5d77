"""Reads the extended attributes with which files/node.py marks a large file, so that nobody has to read it again."""

import os
from typing import Optional

DIGEST_ATTRIBUTE = "user.pulumi-pacemaker.sha256"
STAMP_ATTRIBUTE = "user.pulumi-pacemaker.stamp"
BUILT_ATTRIBUTE = "user.pulumi-pacemaker.built"


def written_digest(path: str) -> Optional[str]:
    """Returns the SHA-256 of a large file that still has the size and the time with which a rollout has written it."""
    try:
        found = os.stat(path)
        stamp, digest = (os.getxattr(path, name) for name in (STAMP_ATTRIBUTE, DIGEST_ATTRIBUTE))
    except OSError:
        return None
    return digest.decode("ascii", "replace") if stamp == b"%d %d" % (found.st_size, found.st_mtime_ns) else None
