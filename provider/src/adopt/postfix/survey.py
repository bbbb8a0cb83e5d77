# Reads a server's Postfix for "adopt --postfix", and prints the result as JSON. server.ts has its types.
#
#   settings FILE       the parameters, the services, and the servers that listen on this machine. Only Debian has FILE.
#   files EACH TOTAL    the files whose paths are a JSON list on standard input, with the content of those that are
#                       within the limits for each file and for all files, in bytes
#
# It writes nothing. The warnings of postconf are not passed on, because they quote values.
import base64
import grp
import json
import os
import pwd
import re
import stat
import subprocess
import sys
from typing import Dict, List, NamedTuple, Optional

FOLDER = "/etc/postfix"
POSTCONF = "/usr/sbin/postconf"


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
        with open(path, "rb") as file:
            return text_of(file.read())
    except OSError:
        return None


def packages_of(paths: List[str]) -> Dict[str, str]:
    """The Debian package of each path that has one."""
    output = run("dpkg-query", "--search", "--", *paths).output if paths else ""
    return {path: name for name, path in re.findall(r"^([a-z0-9+.-]+)(?::\w+)?: (/.*)", output, re.MULTILINE)}


def listeners() -> List[Dict[str, Optional[str]]]:
    """The listening sockets, each with its systemd unit and the package of that."""
    units = {}
    for line in run("ss", "-Hlntxp").output.split("\n"):
        words, pid = line.split(), re.search(r"pid=(\d+)", line)
        cgroup = read_text(f"/proc/{pid.group(1)}/cgroup") if pid else None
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


def is_hidden(path: str) -> bool:
    """Whether a folder on the way keeps other users from the file."""
    folder = os.path.dirname(path)
    return not os.stat(folder).st_mode & stat.S_IXOTH or (folder != "/" and is_hidden(folder))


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


def files(each: int, total: int, paths: List[str]) -> List[Dict[str, object]]:
    packages = packages_of(paths)
    results: List[Dict[str, object]] = []
    for path in paths:
        result: Dict[str, object] = {"package": packages.get(path)}
        results.append(result)
        try:
            found = os.stat(path)
            real = os.path.realpath(path)
            result.update(account_names(found), size=found.st_size, mode=found.st_mode & 0o777)
            result.update(isLinked=real != path, isHidden=is_hidden(path) or is_hidden(real))
            if not stat.S_ISREG(found.st_mode):
                result.update(state="irregular")
            elif found.st_size > min(each, total):
                result.update(state="oversized")
            else:
                with open(path, "rb") as file:
                    result.update(state="read", content=base64.b64encode(file.read()).decode())
                total -= found.st_size
        except (FileNotFoundError, NotADirectoryError):
            result.update(state="absent")
        except OSError as error:
            result.update(state="unreadable", reason=error.strerror)
    return results


def main(action: str, *arguments: str) -> None:
    if action == "settings":
        print(json.dumps({"isDebian": os.path.exists(arguments[0]), **settings()}))
    else:
        each, total = map(int, arguments)
        print(json.dumps(files(each, total, json.load(sys.stdin))))


if __name__ == "__main__":
    main(*sys.argv[1:])
