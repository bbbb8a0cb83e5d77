"""Answers whether this node takes mail, and if not, why. It delivers no message.

The node's own dialogue passes permit_mynetworks, so the parts that a remote client's message needs are asked directly.
"""

import json
import os
import subprocess
import sys
from typing import List, NamedTuple

from configuration import PARAMETERS, Configuration, Service, read_configuration
from needs import needed_servers, port_of, restriction_tables, services_at
from owners import output_of
from parts import Defect, Part, queue_part, server_part, start_tests, table_part
from reach import Origin
from servers import is_own_service
from visit import Request, Result, Visit

IMPLICIT_TLS_PORT = 465


class Plan(NamedTuple):
    # The SMTP services at the address. The first gets the dialogue.
    services: List[Service]
    # A dialogue would only make Postfix wait for these. Without its SASL server, smtpd even exits for a minute.
    before_dialogue: List[Part]
    # master.cf provides these servers, so they also fail if Postfix itself is at fault.
    after_dialogue: List[Part]


def is_below(path: str, folders: List[str]) -> bool:
    return any((path + "/").startswith(folder.rstrip("/") + "/") for folder in folders)


def make_plan(request: Request, folder: str) -> Plan:
    configuration = read_configuration(folder)
    services = services_at(configuration, request.address)
    services.sort(key=lambda one: (port_of(one) != request.port, one.program != "smtpd", port_of(one)))
    if request.role == "remote":
        return Plan(services, [], [])
    settings = configuration.settings
    is_stopped = request.role == "stopped"
    origin = Origin(settings["mail_owner"], settings["queue_directory"], folder, [request.address.partition("%")[0]])
    plan = Plan(services, file_parts(services, configuration, request.mounts if is_stopped else []), [])
    for server in needed_servers(services, configuration):
        parts = plan.after_dialogue if is_own_service(server, configuration, is_local=True) else plan.before_dialogue
        parts.append(server_part(server, origin, is_stopped))
    return plan


def file_parts(services: List[Service], configuration: Configuration, unmounted: List[str]) -> List[Part]:
    queue = queue_part(configuration.settings)
    tables = [(path, table_part(name, path)) for name, path in restriction_tables(services, configuration).items()]
    return [part for path, part in [(queue.name, queue), *tables] if not is_below(path, unmounted)]


def with_defects(result: Result, defects: List[Defect]) -> Result:
    if any(defect.refuses for defect in defects):
        result = {"port": result["port"], "outcome": "refusing"}
    listed = result.get("defects", []) + [defect._asdict() for defect in defects]
    return {**result, "defects": listed} if listed else result


def examine(request: Request, plan: Plan) -> Result:
    if not plan.services:
        return {"outcome": "not configured"}
    defects = start_tests(plan.before_dialogue, request.reply_seconds)()
    if request.role == "stopped" or any(defect.refuses for defect in defects):
        return with_defects({"port": port_of(plan.services[0]), "outcome": "ready"}, defects)
    result = Visit(plan.services[0], request, sends_envelope=True).judge()
    if result["outcome"] in ("answered", "refusing"):
        defects += start_tests(plan.after_dialogue, request.reply_seconds)()
    return with_defects(result, defects)


def examine_greeting(request: Request) -> Result:
    """The dialogue up to EHLO alone, in which every reply passes. It does not read the configuration."""
    settings = dict.fromkeys(PARAMETERS, "")
    settings["smtpd_tls_wrappermode"] = "yes" if request.port == IMPLICIT_TLS_PORT else "no"
    service = Service(str(request.port), "inet", ["n", "-", "n", "-", "0"], "smtpd", "", settings)
    return Visit(service, request, sends_envelope=False).judge()


def main() -> None:
    """The arguments are a Request as JSON, and the command that prints the folder of the configuration."""
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    request = Request(**json.loads(sys.argv[1]))
    try:
        print(json.dumps(examine(request, make_plan(request, output_of(*sys.argv[2:])[-1]))))
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr.decode("utf-8", "replace"))
