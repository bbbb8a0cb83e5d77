"""The task "drain". It runs on every node, and starts a drain where mail is due and Postfix does not run.

shell/drain.sh starts the drain. Its unit is bound to the unit of the action "deliver", and so it ends with that action.
"""

import json
import os
import subprocess
import syslog
import time
from pathlib import Path
from typing import Any, List, Optional

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.library import shell_library
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.delivery import retries
from pulumi_pacemaker.pacemaker import cluster, ocf, ties
from pulumi_pacemaker.postfix import instance, queued
from pulumi_pacemaker.postfix.configuration import seconds_of
from pulumi_pacemaker.postfix.returns import recipient_table

# Postfix's pickup looks at the maildrop queue this often.
PICKUP_SECONDS = 60
# A message that pickup leaves in the maildrop queue for this long has been postponed by a milter.
POSTPONED_SECONDS = 5
STOP_TIMEOUT_SECONDS = 50


def settings() -> Any:
    """The launcher has `DrainSettings` of agent/files.ts. It loses them just before autoDrain is turned off."""
    return json.loads(os.environ.get("DRAIN_SETTINGS") or "null")


def supervisor_of(resource: str) -> str:
    return f"pulumi-pacemaker-{resource}-deliver.service"


def config_folder(cache: Cache) -> str:
    return instance.folder_of("postfix@" + settings()["instance"], cache) or ""


def ended_file(resource: str) -> Path:
    """This file is as old as the end of the last drain."""
    return ocf.state_folder() / f"{resource}.ended"


def stop(resource: str) -> None:
    argv = ["systemctl", "stop", supervisor_of(resource)]
    # systemctl fails if no drain runs.
    subprocess.call(argv, stderr=subprocess.DEVNULL, timeout=STOP_TIMEOUT_SECONDS)


def monitor(resource: str, cache: Cache) -> None:
    service, node, units = ocf.option("service"), ocf.option("CRM_meta_on_node"), settings()
    if not units or not is_due(config_folder(cache), ended_file(resource), retries.request_file(service), cache):
        return
    status = cluster.current_status(cache, "", service)
    # A Postfix that runs nowhere is about to start on some node, or is stopped on purpose.
    if status.is_cloned or not status.running or status.on_node(service, node):
        return
    if subprocess.call(["systemctl", "is-active", "--quiet", supervisor_of(resource), units["drain"]]) == 0:
        return
    names = ("task", "service", "CRM_meta_on_node")
    environment = [f"--setenv=OCF_RESKEY_{name}={ocf.option(name)}" for name in names]
    agent = os.path.join(os.environ.get("OCF_ROOT", "/usr/lib/ocf"), "resource.d/pulumi-pacemaker", resource)
    cluster.run(
        ["systemd-run", "--quiet", "--collect", "--unit", supervisor_of(resource), *environment, agent, "deliver"]
    )


def is_due(folder: str, ended: Path, request: Path, cache: Cache) -> bool:
    """Whether a running Postfix would have tried a message by now."""
    queue, now = instance.setting(folder, "queue_directory", cache), time.time()
    ended_at, requested_at = (one.stat().st_mtime if one.exists() else 0 for one in (ended, request))
    pause = now - ended_at if ended_at > requested_at else now
    if pause >= PICKUP_SECONDS and any(queued.messages(queue, *queued.FLOWING)):
        return True
    has_due_mail = any(one.due <= now for one in queued.messages(queue, "deferred"))
    return has_due_mail and pause >= seconds_of(instance.setting(folder, "queue_run_delay", cache), 300)


def unknown_member(status: cluster.Status, service: str, known: List[str]) -> Optional[str]:
    """A member before Postfix that is not among the known ones. The mail may need it."""
    members = status.cib.findall(f".//group/primitive[@id='{service}']/../primitive")
    ids = [one.get("id", "") for one in members]
    return next((one for one in ids[: ids.index(service)] if one not in known), None) if members else None


def is_outdated(status: cluster.Status, node: str) -> bool:
    """Old routes may lead to a server that does not know the recipient."""
    nodes = [one for one in status.cib.findall("configuration/nodes/node") if one.get("uname") == node]
    return any(pair.get("name", "").startswith("pulumi-outdated-") for one in nodes for pair in one.iter("nvpair"))


def deliver(resource: str) -> None:
    """Runs a drain until Postfix has tried each message that is due."""
    service, declared = ocf.option("service"), settings()
    try:
        status = cluster.Status("", service)
        network = ties.network_ids(status.cib, resource, declared["network"])
        unknown = unknown_member(status, service, [*declared["known"], *network])
        if unknown:
            log(syslog.LOG_ERR, f'the mail is not delivered: it may need {unknown}, which is not in "requires"')
            return
        queue = instance.setting(config_folder(Cache()), "queue_directory", Cache())
        began = time.time()
        needed = [status.unit_of(one) for one in declared["services"]]
        storage = " ".join(ties.storage_of(status.cib, service, queue, declared["fileless"], network))
        library = shell_library("instance.sh", "drainUnits.sh", "drainConfig.sh", "drain.sh")
        script = "\n".join([declared["preamble"], library, 'startAutomatically "$@"'])
        argv = ["sh", "-c", script, "drain", *filter(None, needed)]
        table = "" if is_outdated(status, ocf.option("CRM_meta_on_node")) else recipient_table()
        environment = dict(os.environ, STORAGE=storage, SUPERVISOR=supervisor_of(resource), RECIPIENT_TABLE=table)
        output = subprocess.run(argv, stdout=subprocess.PIPE, env=environment)
        outcome = (output.stdout.decode("utf-8", "replace").splitlines() or [""])[-1]
        if outcome != "started":
            log(syslog.LOG_WARNING, f"the drain has not started: {outcome} (exit code {output.returncode})")
            return
        log(syslog.LOG_NOTICE, f"delivering the mail that {service} has left on this node")
        await_attempts(resource, queue, began)
    finally:
        ended_file(resource).touch()


def await_attempts(resource: str, queue: str, began: float) -> None:
    """Also ends if the drain has given way to a failover, or if the node or Postfix is put into maintenance."""
    quiet_seconds = 0
    earlier: List[queued.Message] = []
    while may_go_on(resource):
        dropped = list(queued.messages(queue, "maildrop"))
        is_busy = (
            dropped != earlier
            or any(queued.messages(queue, "incoming", "active"))
            or any(one.entered >= began for one in queued.messages(queue, "incoming", is_complete=False))
        )
        quiet_seconds, earlier = 0 if is_busy else quiet_seconds + 1, dropped
        if quiet_seconds > (POSTPONED_SECONDS if dropped else 2):
            return
        time.sleep(1)


def may_go_on(resource: str) -> bool:
    service = ocf.option("service")
    if subprocess.call(["systemctl", "is-active", "--quiet", settings()["drain"]]) != 0:
        return False
    status = cluster.Status("", service)
    is_managed = all(one.get("managed") == "true" for one in cluster.elements_of(status.root, service))
    return is_managed and ocf.option("CRM_meta_on_node") in status.running_nodes(resource)
