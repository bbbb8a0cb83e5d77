"""Tests the network of this node once, for monitoring. postfix/network.ts describes the request and the result."""

import json
import os
import sys
import time

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import NO_LINK, Scope, fields_of, holder_of, report_from
from pulumi_pacemaker.network.sensor import MOST_WITNESSES, Sensor

# The wait for the answers of each round.
ROUND_SECONDS = (0.02, 0.2, 0.8, 1, 1)


def listen(sensor: Sensor) -> None:
    sensor.next_round()
    for seconds in ROUND_SECONDS:
        if all(one.fault in NO_LINK or (sensor.is_proven(one) and not one.unheard) for one in sensor.report().values()):
            return
        time.sleep(seconds * scaled(1))
        sensor.next_round()


def main() -> None:
    request = json.loads(sys.argv[1])
    scope, sensor = Scope(**request["scope"]), Sensor(len(ROUND_SECONDS), len(ROUND_SECONDS))
    sensor.update(scope, [report_from(one) for one in request.get("peers", [])])
    report = sensor.attachments
    if "peers" in request and os.geteuid() == 0:
        listen(sensor)
        report = sensor.report()
    interfaces = set() if "peers" in request else {one.interface for one in report.values()}
    hosts = {name: [one for one in kernel.neighbours(name) if one not in scope.floating] for name in interfaces}
    report = {
        ip: one._replace(witnesses=hosts.get(one.interface, [])[: 2 * MOST_WITNESSES]) for ip, one in report.items()
    }
    held = [ip for ip in report if holder_of(sensor.tables, ip)]
    print(json.dumps({"report": fields_of(report), "held": held}))
