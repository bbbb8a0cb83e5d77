"""Prints what the health check and monitoring make of each log on standard input. logText.system.test.ts has the rest.

The arguments are the path of the log, and the ports of SMTP servers.
"""

import importlib
import json
import sys
from pathlib import Path
from typing import Any
from unittest.mock import patch

from pulumi_pacemaker.base.cache import Cache

probe = importlib.import_module("pulumi_pacemaker.check.probe")
plans = importlib.import_module("pulumi_pacemaker.intake.plan")
clients = importlib.import_module("pulumi_pacemaker.intake.clients")


def plan_for(request: Any, *_: object) -> Any:
    plan = plans.plan_of_port(request.port)._replace(folder="/etc/postfix")
    plan.configuration.settings.update(maillog_file=sys.argv[1], syslog_name="postfix", myhostname="mail")
    return plan


patch("pulumi_pacemaker.check.probe.plan_for", plan_for).start()
requests = [probe.Request("127.0.0.1", int(port), "running", [], [], 30, 30) for port in sys.argv[2:]]
for log in json.loads(sys.stdin.buffer.read().decode()):
    Path(sys.argv[1]).write_bytes(log.encode())
    plan = plan_for(requests[0], "")
    seen = clients.Clients(clients.read_recent_log(plan.configuration), plan.services[0], plan.configuration)
    problems = [probe.probe(request, "", [], Cache())[0] for request in requests]
    print(json.dumps({"problems": problems, "faults": len(seen.faults), "hasAccepted": seen.accepted is not None}))
