"""Tells whether the resources that run together with Postfix are ready.

An smtpd exits if it cannot reach Dovecot, and the master then starts no other for a minute. A dialogue that comes too
early would therefore cause the outage that it looks for.
"""

import ipaddress
import time
from typing import Dict, List, Set
from xml.etree import ElementTree

from pulumi_pacemaker.pacemaker import cluster

# systemd may call a unit active before the unit has opened its sockets.
SETTLE_SECONDS = 10


def find(cib: ElementTree.Element, service: str) -> Set[str]:
    """The other members of the service's group, and the primitives with which it has a mandatory colocation."""
    contents = {
        element.get("id", ""): {primitive.get("id", "") for primitive in element.iter("primitive")}
        for tag in ("primitive", "group", "clone")
        for element in cib.findall(f"configuration/resources//{tag}")
    }
    own = {resource for resource, primitives in contents.items() if service in primitives}
    colocated = {
        constraint.get("with-rsc", "")
        for constraint in cib.iter("rsc_colocation")
        if constraint.get("rsc") in own and constraint.get("score") in ("INFINITY", "+INFINITY")
    }
    return {primitive for resource in own | colocated for primitive in contents.get(resource, ())} - {service}


def addresses_of(cib: ElementTree.Element, service: str) -> Dict[str, str]:
    """By the id of its resource, each address in the service's group, or in hot standby colocated with its clone."""
    ids: Set[str] = set()
    for parent in cib.findall(f"configuration/resources//primitive[@id='{service}']/.."):
        if parent.tag == "group":
            ids |= {one.get("id", "") for one in parent.findall("primitive")}
        else:
            followers = cib.findall(f".//rsc_colocation[@with-rsc='{parent.get('id')}'][@score='INFINITY']")
            ids |= {one.get("rsc", "") for one in followers}
    found = {
        one.get("id", ""): cluster.options_of(one).get("ip") for one in cib.findall(".//primitive[@type='IPaddr2']")
    }
    return {resource: str(ipaddress.ip_address(ip)) for resource, ip in found.items() if resource in ids and ip}


def mounts(status: cluster.Status, service: str) -> List[str]:
    """The directories of the file systems that move with the service."""
    path = ".//primitive[@id='{}'][@type='Filesystem']/instance_attributes/nvpair[@name='directory']"
    moving = [one for one in find(status.cib, service) if not status.is_in_clone(one)]
    return [pair.get("value", "") for one in moving for pair in status.cib.findall(path.format(one))]


def is_starting(status: cluster.Status, resource: str, node: str) -> bool:
    return any("Starting" in (one.get("role"), one.get("pending")) for one in status.on_node(resource, node))


def is_ready(status: cluster.Status, resource: str, node: str) -> bool:
    return any(
        one.get("role") not in ("Starting", "Stopping", "Stopped")
        and one.get("pending") not in ("Starting", "Stopping")
        and one.get("failed") == "false"
        and has_settled(one.get("resource_agent", ""))
        for one in status.on_node(resource, node)
    )


def has_settled(agent: str) -> bool:
    """Asks systemd about its units, because Pacemaker may not know yet that one has died or was restarted."""
    standard, _, unit = agent.partition(":")
    if standard != "systemd":
        return True
    output = cluster.run(["systemctl", "show", "--property=ActiveState,ActiveEnterTimestampMonotonic", "--", unit])
    values = dict(line.split("=", 1) for line in output.decode().splitlines())
    active_seconds = time.monotonic() - int(values["ActiveEnterTimestampMonotonic"]) / 1e6
    return values["ActiveState"] in ("active", "reloading") and active_seconds >= SETTLE_SECONDS
