"""Tests the network of this node once, for monitoring. mail/intake/model/network.ts describes the request and the result."""

import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.network import claims, kernel
from pulumi_pacemaker.network.allowance import Allowance
from pulumi_pacemaker.network.attachment import NO_LINK, Scope, fields_of, holder_of, report_from
from pulumi_pacemaker.network.sensor import MOST_WITNESSES, Sensor

# The wait for the answers of each round.
ROUND_SECONDS = (0.02, 0.2, 0.8, 1, 1)
# A host counts as silent only if each of these few rounds has asked it, so they leave none out.
MOST_FRAMES = 1000


def listen(sensor: Sensor) -> None:
    sensor.next_round()
    for seconds in ROUND_SECONDS:
        if all(one.fault in NO_LINK or (sensor.is_proven(one) and not one.unheard) for one in sensor.report().values()):
            return
        time.sleep(seconds * scaled(1))
        sensor.next_round()


def main() -> None:
    request = json.loads(sys.argv[1])
    scope = Scope(**request["scope"])
    sensor = Sensor(kernel.read_tables(), Allowance(MOST_FRAMES), len(ROUND_SECONDS), len(ROUND_SECONDS))
    sensor.update(scope, [report_from(one) for one in request.get("peers", [])])
    report = sensor.attachments
    held = [ip for ip in report if holder_of(sensor.tables, ip)]
    claimants = {}
    if "peers" in request and os.geteuid() == 0:
        nics = {ip: holder_of(sensor.tables, ip) for ip in held}
        with ThreadPoolExecutor(1) as pool:
            search = pool.submit(claims.find_claims, sensor.tables, nics, scope.floating, request.get("macs", []))
            listen(sensor)
        report, claimants = sensor.report(), search.result()
    interfaces = set() if "peers" in request else {one.interface for one in report.values()}
    links = [one for one in sensor.tables.links.values() if one.name in interfaces]
    hosts = {link.name: [one for one in kernel.neighbours(link) if one not in scope.floating] for link in links}
    report = {
        ip: one._replace(witnesses=hosts.get(one.interface, [])[: 2 * MOST_WITNESSES]) for ip, one in report.items()
    }
    macs = claims.macs_of(sensor.tables)
    print(json.dumps({"report": fields_of(report), "held": held, "macs": macs, "claimants": claimants}))
