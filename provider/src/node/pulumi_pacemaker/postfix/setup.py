"""Prints a node's PostfixSetup (mail/comparison/model/sync.ts) as JSON. Of a file it prints only digests and a certificate."""

import contextlib
import glob
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
from typing import Any, Dict, Iterator, List

from pulumi_pacemaker.base.distributions import distributions
from pulumi_pacemaker.postfix.aliases import built_at_start
from pulumi_pacemaker.postfix.configuration import assignments, postconf
from pulumi_pacemaker.postfix.digests import Digester, Use, is_missing, named_uses
from pulumi_pacemaker.postfix.instance import last_line
from pulumi_pacemaker.postfix.packages import cyrus_users, find_needs
from pulumi_pacemaker.postfix.planned import read_text, write_copy, write_lines
from pulumi_pacemaker.postfix.routing import Routing
from pulumi_pacemaker.postfix.sasl import server_files
from pulumi_pacemaker.postfix.surroundings import find_surroundings
from pulumi_pacemaker.postfix.temporary import has_temporary

# Stands in for the value of mynetworks, which has to be overridden.
NETWORKS = "@mynetworks@"


def read_without(source: str, name: str, value: str, *options: str) -> Dict[str, str]:
    """Reads main.cf while one parameter is overridden. That hides the user's own ones that only it refers to."""
    main = assignments(postconf(source, "-n", *options, "-o", f"{name}={value}"))
    return {key: text for key, text in main.items() if key not in (name, "config_directory")}


def read_networks(source: str, *options: str) -> Dict[str, str]:
    return read_without(source, "inet_interfaces", "loopback-only", *options)


def read_main(source: str) -> Dict[str, str]:
    """postconf computes an unset mynetworks, and fails if inet_interfaces names an address that is on another node."""
    return {**read_without(source, "mynetworks", ""), **read_networks(source)}


def read_indirect(effective: Dict[str, str], declared: Dict[str, str]) -> Dict[str, str]:
    """On Debian, myorigin may name a file whose first line is the value."""
    path = effective.get("myorigin", "")
    if path.startswith("/"):
        with contextlib.suppress(OSError):
            return {"myorigin": (declared[path] if path in declared else read_text(path)).partition("\n")[0].strip()}
    return {}


def read_rollouts(records: str, folder: str) -> Iterator[Dict[str, object]]:
    """Reads the revisions (pacemaker/nodes/fileRevisions.ts) of the resources that configure this instance."""
    for path in sorted(glob.glob(records)):
        with contextlib.suppress(OSError):
            revision, _, rest = read_text(path).partition("\n")
            if f"postfix={folder}" in revision.split():
                yield {
                    "perNode": rest.split()[1:] if rest.startswith("per-node:") else None,
                    "isMainUntouched": os.path.getmtime(f"{folder}/main.cf") <= os.path.getmtime(path),
                }


def own_name_pattern(names: List[str]) -> str:
    """The same as `ownNamePattern` in mail/configuration/model/sameValue.ts."""
    hosts = sorted({name.partition(".")[0] for name in names} - {"", "localhost"}, key=len, reverse=True)
    return r"(?<![a-z0-9])(?:{})(?![a-z0-9])(?:\.[a-z0-9-]+)*".format("|".join(map(re.escape, hosts)) or "\0")


def read_setup(request: Dict[str, Any], scratch: str) -> Dict[str, object]:
    folder = source = last_line(*request["findFolder"])
    declared = request["files"]
    if request["main"] or request["master"] or declared or has_temporary(folder):
        source = tempfile.mkdtemp(dir=scratch)
        write_copy(folder, source, request["main"], request["master"], declared)
    # With a log file, the tools keep their errors out of the node's log. See postfix/tables.py.
    quiet = ["maillog_file = /dev/null", "maillog_file_prefixes = /dev/null", f"queue_directory = {scratch}"]
    write_lines(f"{scratch}/main.cf", ["inet_interfaces = loopback-only", *quiet])
    main = read_main(source)
    networks = read_networks(source, "-x").get("mynetworks", "")

    def read(*arguments: str) -> List[str]:
        lines = postconf(source, *arguments, "-o", f"mynetworks={NETWORKS}")
        # postconf expands $config_directory to the folder that it reads.
        return [line.replace(NETWORKS, networks).replace(source, folder) for line in lines]

    effective = assignments(read("-x"))
    master = {"/".join(line.split()[:2]): " ".join(line.split()) for line in read("-M")}
    options = [(key.rpartition("/")[2], value) for key, value in assignments(read("-Px")).items()]
    # What main.cf sets comes first, so that a need is attributed to it and not to a default that refers to it.
    settings = [*sorted(effective.items(), key=lambda setting: setting[0] not in main), *options]
    defaults = assignments(postconf(source, "-d"))
    names = [request["node"], socket.gethostname(), defaults["myhostname"]]
    uses = named_uses(settings, [name for name in request["listParameters"] if name != "myorigin"])
    if "smtpd" in cyrus_users(settings):
        uses += [Use(path, "texthash") for path in server_files(dict(settings), declared)]
    unbuilt = built_at_start(folder, effective.get("alias_database", ""))
    digester = Digester(own_name_pattern(names), declared, scratch, unbuilt)
    files = digester.digest_all(uses)
    routing = Routing(effective, list(master.values()), declared, digester.built, digester.recorded)
    return {
        "version": effective.get("mail_version", ""),
        "names": names,
        "main": main,
        "effective": effective,
        "computedDefaults": {name: value for name, value in defaults.items() if "$" in value},
        "indirect": read_indirect(effective, declared),
        "master": master,
        "files": files,
        "omissions": digester.omissions,
        "surroundings": find_surroundings(routing, names),
        "needs": find_needs(settings, master, postconf(scratch, "-m"), declared),
        "hasSnakeoil": not is_missing(distributions()["debian"]["placeholder"]["certificate"]),
        "rollouts": list(read_rollouts(request["records"], folder)),
    }


def main() -> None:
    try:
        with tempfile.TemporaryDirectory() as scratch:
            print(json.dumps(read_setup(json.loads(sys.argv[1]), scratch)))
    except subprocess.CalledProcessError as error:
        # The warnings before the last line may quote a value.
        sys.exit(os.fsdecode(error.stderr).strip().rpartition("\n")[2] or str(error))
