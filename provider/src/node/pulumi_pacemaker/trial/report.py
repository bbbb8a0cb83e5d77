"""Asks a copy of the node's Postfix about its policy, and prints a `PolicyReport` of mail/configuration/model/policy.ts as JSON.

The arguments are "relaying" or "expectations", the id of the service, and the command that prints the folder.
"""

import glob
import json
import os
import sys
from typing import Dict, List

from pulumi_pacemaker.base.opening import read_regular
from pulumi_pacemaker.base.owners import output_of

MOST_BYTES = 1 << 20


def files_for(service: str, folder: str) -> List[str]:
    """A destroyed stack leaves its file, which must not bind the next one."""
    paths = sorted(glob.glob(glob.escape(folder) + "/pulumi-pacemaker-expect-*"))
    stated = {path: json.loads(read_regular(path, MOST_BYTES).decode()) for path in paths}
    return [path for path, one in stated.items() if one["expect"] and one.get("service", service) == service]


def report(question: str, service: str, folder: str) -> Dict[str, object]:
    paths = files_for(service, folder) if question == "expectations" else []
    if question == "expectations" and not paths:
        return {"faults": []}
    if os.geteuid() != 0:
        raise PermissionError("that needs root")
    # These take most of the time, and a node without expectations does not need them.
    from pulumi_pacemaker.trial.expectations import judge_expectations, read_expectations
    from pulumi_pacemaker.trial.relaying import find_openings
    from pulumi_pacemaker.trial.running import ask_present_files

    if question == "relaying":
        return {"faults": [one.describe() for one in ask_present_files(folder, find_openings)]}
    stated = [one for path in paths for one in read_expectations(path)]
    found = ask_present_files(folder, lambda one: judge_expectations(one, stated), any(one.nextHop for one in stated))
    return {"faults": [f"{one.subject}, but {one.lines[0][1:]}" for one in found if one.kind == "broken-expectation"]}


def main() -> None:
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    question, service, *command = sys.argv[1:]
    try:
        print(json.dumps(report(question, service, output_of(*command)[-1])))
    except (OSError, ValueError) as error:
        print(json.dumps({"faults": [], "error": str(error) or "Postfix has not answered in time"}))
