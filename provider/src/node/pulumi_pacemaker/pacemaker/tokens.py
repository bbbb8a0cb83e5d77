"""Replaces the tokens of pcs on one node. It adds no login that the node did not have."""

import json
import os
import time
from typing import Any, Dict, List

PCSD_FOLDER = "/var/lib/pcsd"


def read(path: str) -> Any:
    try:
        with open(path, encoding="utf-8") as file:
            return json.load(file)
    except (FileNotFoundError, ValueError):
        return None  # pcsd takes such a file for an empty one too.


def write(path: str, content: object) -> None:
    with open(path + ".pulumi-new", "w", encoding="utf-8") as file:
        json.dump(content, file, indent=2)
        file.flush()
        os.fsync(file.fileno())
    os.replace(path + ".pulumi-new", path)


def main(node: str, tokens: Dict[str, str], removed: List[str]) -> None:
    """`tokens` has the new token of each node, `node` is the name of this one, and `removed` are those to forget."""
    os.umask(0o077)

    accepted_path = os.path.join(PCSD_FOLDER, "pcs_users.conf")
    if read(accepted_path):
        created = time.strftime("%Y-%m-%d %H:%M:%S %z")
        write(accepted_path, [{"username": "hacluster", "token": tokens[node], "creation_date": created}])

    known_path = os.path.join(PCSD_FOLDER, "known-hosts")
    known = read(known_path)
    if known:
        known["known_hosts"] = {
            name: {**host, "token": tokens.get(name, host["token"])}
            for name, host in known["known_hosts"].items()
            if name not in removed
        }
        # pcsd spreads the file with the highest version among the nodes.
        known["data_version"] += 1
        write(known_path, known)
