"""Tries the next hops now. The reply is a list of `HopTrial` of nextHops.ts, or null without the rights."""

import math
import os
import time
from typing import Dict, List

from pulumi_pacemaker.base.tools import output_of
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


def main(floating: List[str], find_folder: List[str]) -> object:
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    results = try_next_hops(output_of(*find_folder)[-1], floating, 0) if can_try() else None
    return results and list(map(describe, results))
