"""Tries the next hops now, and prints a list of `HopTrial` of mail/intake/model/nextHops.ts as JSON, or null without the rights.

The arguments are the floating addresses with commas, and the command that prints the folder of the configuration.
"""

import json
import math
import os
import sys
import time
from typing import Dict

from pulumi_pacemaker.base.owners import output_of
from pulumi_pacemaker.nexthop.pacing import Result, can_try, try_next_hops


def describe(result: Result) -> Dict[str, object]:
    return {
        "route": result.name,
        "hop": result.next_hop,
        "outcome": result.outcome,
        "reason": result.reason,
        "isCertain": result.is_certain,
        "heldSeconds": max(0, math.ceil(result.held_until - time.monotonic())),
    }


def main() -> None:
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    floating, *command = sys.argv[1:]
    results = try_next_hops(output_of(*command)[-1], floating.split(","), 0) if can_try() else None
    print(json.dumps(results and list(map(describe, results))))
