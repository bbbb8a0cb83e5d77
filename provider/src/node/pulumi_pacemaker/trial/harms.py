"""A harm refuses a change until the program accepts it by its name, which is the subject of its finding."""

import hashlib
from typing import Iterable, List, NamedTuple


class Policy(NamedTuple):
    """`StatedPolicy` in mail/configuration/model/policy.ts describes the fields."""

    accept: List[str]
    expectFile: str
    pathsOfOthers: List[str]


def name_of_harm(kind: str, particulars: Iterable[bytes], is_secret: bool = False) -> str:
    """The name stands in the program. If it depends on a password, each guess of that must be slow."""
    digest = hashlib.sha256(b"\0".join(particulars)).digest()
    return f"{kind}-{hashlib.pbkdf2_hmac('sha256', digest, kind.encode(), 200000 if is_secret else 1).hex()[:8]}"
