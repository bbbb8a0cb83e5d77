# Replaces the tokens of pcs on one node. The argument is pcsd's folder. stdin is JSON: "tokens" has the new token of
# each node, "node" is the name of this one, and "removed" lists the nodes to forget. It adds no login that the node
# did not have.
import json
import os
import sys
import time
from typing import Any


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


def main() -> None:
    os.umask(0o077)
    request = json.load(sys.stdin)
    tokens = request["tokens"]

    accepted_path = os.path.join(sys.argv[1], "pcs_users.conf")
    if read(accepted_path):
        created = time.strftime("%Y-%m-%d %H:%M:%S %z")
        write(accepted_path, [{"username": "hacluster", "token": tokens[request["node"]], "creation_date": created}])

    known_path = os.path.join(sys.argv[1], "known-hosts")
    known = read(known_path)
    if known:
        known["known_hosts"] = {
            name: {**host, "token": tokens.get(name, host["token"])}
            for name, host in known["known_hosts"].items()
            if name not in request["removed"]
        }
        # pcsd spreads the file with the highest version among the nodes.
        known["data_version"] += 1
        write(known_path, known)


main()
