"""Reads a server's Postfix for "adopt --postfix", and prints the result as JSON. cli/adopt/postfix/server.ts has its types.

settings FILE    the parameters, the services, and the servers that listen on this machine. Only Debian has FILE.
files REQUEST    the files at the `paths` of a JSON object, with the content of those that are within its limits for
                 `each` file and in `total`, in bytes. Its `namedBy` has the authors of the file that names them.

It writes nothing. The warnings of postconf are not passed on, because they quote values.
"""

import base64
import grp
import json
import os
import pwd
import re
import stat
import subprocess
import sys
from pathlib import PurePosixPath
from typing import Dict, List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.base import owners
from pulumi_pacemaker.base.opening import (
    Irregular,
    Opened,
    Refused,
    Users,
    describe_users,
    open_regular,
    read_regular,
    with_groups,
)

FOLDER = "/etc/postfix"
POSTCONF = "/usr/sbin/postconf"
MAX_MASTER_BYTES = 16 << 20


class Result(NamedTuple):
    code: int
    output: str
    log: str


def text_of(content: bytes) -> str:
    return content.decode("utf-8", "surrogateescape")


def run(*argv: str) -> Result:
    environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"}
    try:
        done = subprocess.run(
            argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment, check=False
        )
    except FileNotFoundError:
        return Result(127, "", "")
    return Result(done.returncode, text_of(done.stdout), text_of(done.stderr))


def read_text(path: str) -> Optional[str]:
    try:
        return text_of(read_regular(path, MAX_MASTER_BYTES))
    except OSError:
        return None


def packages_of(paths: List[str]) -> Dict[str, str]:
    """The Debian package of each path that has one."""
    # dpkg-query takes a name with one of these characters for a pattern.
    paths = [path for path in paths if re.fullmatch(r"[^*?\[\\\0]{1,1000}", path)]
    output = run("dpkg-query", "--search", "--", *paths).output if paths else ""
    return {path: name for name, path in re.findall(r"^([a-z0-9+.-]+)(?::\w+)?: (/.*)", output, re.MULTILINE)}


def listeners() -> List[Dict[str, Optional[str]]]:
    """The listening sockets, each with its systemd unit and the package of that."""
    units = {}
    for line in run("ss", "-Hlntxp").output.split("\n"):
        words, pid = line.split(), re.search(r"pid=(\d+)", line)
        cgroup = owners.read_text(f"/proc/{pid.group(1)}/cgroup") if pid else None
        unit = re.search(r"/([^/\n]+)\.service$", cgroup or "", re.MULTILINE)
        if unit:
            units[words[4]] = unit.group(1)
    files = {unit: [f"{top}/lib/systemd/system/{unit}.service" for top in ("", "/usr")] for unit in units.values()}
    packages = packages_of([path for paths in files.values() for path in paths])
    return [
        {"address": address, "unit": unit, "package": next(filter(None, map(packages.get, files[unit])), None)}
        for address, unit in units.items()
    ]


def settings() -> Dict[str, object]:
    if not os.path.exists(POSTCONF) or not os.path.exists(FOLDER + "/main.cf"):
        return {"problem": "absent"}
    # postconf fails if it has to derive mynetworks while inet_interfaces names an address that is on another machine.
    # So each of the two is read while the other is overridden. Each look also lacks the user's own parameters that
    # only the overridden one refers to.
    most = run(POSTCONF, "-n", "-o", "mynetworks=")
    rest = run(POSTCONF, "-n", "-o", "inet_interfaces=loopback-only")
    defaults = run(POSTCONF, "-d")
    master = read_text(FOLDER + "/master.cf")
    if most.code or rest.code or defaults.code or master is None:
        return {"problem": "unreadable"}
    unused = [set(re.findall(r"main\.cf: unused parameter: ([\w.-]+)=", one.log)) for one in (most, rest)]
    lines = [line for line in most.output.split("\n") if not line.startswith("mynetworks =")]
    lines += [line for line in rest.output.split("\n") if not line.startswith("inet_interfaces =")]
    return {
        "main": "\n".join(sorted(set(lines))),
        "master": master,
        "defaults": defaults.output,
        "effective": run(POSTCONF, "-x").output,
        "derived": run(POSTCONF, "-x", "-o", "mynetworks=", "myhostname", "mydomain").output
        + run(POSTCONF, "-x", "mynetworks").output,
        "unused": sorted(unused[0] & unused[1]),
        "listeners": listeners(),
    }


def is_hidden(opened: Opened, path: str) -> bool:
    """Whether a folder on the way keeps other users from the file."""
    folders = opened.folders + [os.stat(str(folder)) for folder in PurePosixPath(path).parents]
    return any(not folder.st_mode & stat.S_IXOTH for folder in folders)


def account_names(found: os.stat_result) -> Dict[str, object]:
    try:
        owner = pwd.getpwuid(found.st_uid).pw_name
    except KeyError:
        owner = str(found.st_uid)
    try:
        group = grp.getgrgid(found.st_gid).gr_name
    except KeyError:
        group = str(found.st_gid)
    return {"owner": owner, "group": group}


def describe_file(path: str, named_by: Users, limit: int) -> Tuple[Dict[str, object], int]:
    """Also returns how many bytes were read."""
    with open_regular(path, named_by) as opened:
        # The program would write the file on every node. A user may choose that only for a file of their own.
        if named_by and not any(with_groups(user) & opened.keepers for user in named_by):
            raise Refused(f"{describe_users(named_by)} controls a file that names it, but may not change it")
        found = opened.status
        if found.st_size > limit:
            return {"state": "oversized", "size": found.st_size}, 0
        content = opened.read(limit)
        return {
            "state": "read",
            "content": base64.b64encode(content).decode(),
            **account_names(found),
            "mode": found.st_mode & 0o777,
            "isLinked": opened.real_path != path,
            "isHidden": is_hidden(opened, path),
            "authors": sorted(opened.authors),
        }, len(content)


def files(paths: List[str], named_by: Users, each: int, total: int) -> List[Dict[str, object]]:
    packages = packages_of(paths)
    results: List[Dict[str, object]] = []
    for path in paths:
        try:
            result, size = describe_file(path, named_by, min(each, total))
            total -= size
        except (FileNotFoundError, NotADirectoryError):
            result = {"state": "absent"}
        except Irregular:
            result = {"state": "irregular"}
        except Refused as refusal:
            result = {"state": "refused", "reason": str(refusal)}
        except OSError as error:
            result = {"state": "unreadable", "reason": error.strerror}
        results.append({**result, "package": packages.get(path)})
    return results


def main() -> None:
    action, argument = sys.argv[1:]
    if action == "settings":
        print(json.dumps({"isDebian": os.path.exists(argument), **settings()}))
    else:
        request = json.loads(argument)
        print(json.dumps(files(request["paths"], frozenset(request["namedBy"]), request["each"], request["total"])))
