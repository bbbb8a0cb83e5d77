"""Whether the configuration lets the other nodes fence a lost node, as in inspect/diagnosis/fencing.ts."""

import re
from typing import Dict, List
from xml.etree.ElementTree import Element

from pulumi_pacemaker.pacemaker import locations
from pulumi_pacemaker.pacemaker.cluster import options_of

WATCHDOG = "watchdog"


def devices_in(cib: Element) -> Dict[str, Element]:
    return {one.get("id", ""): one for one in cib.findall("configuration/resources//primitive[@class='stonith']")}


def is_set_up(cib: Element) -> bool:
    has_levels = cib.find("configuration/fencing-topology/fencing-level") is not None
    return bool(devices_in(cib)) or has_levels or locations.properties_of(cib).get("have-watchdog") == "true"


def is_enabled(cib: Element) -> bool:
    properties = locations.properties_of(cib)
    value = properties.get("fencing-enabled", properties.get("stonith-enabled", "true"))
    return is_set_up(cib) and value.lower() in ("true", "yes", "on", "y", "1")


def names(device: Element, node: str) -> bool:
    """A device without a fixed list of nodes may know any node."""
    options = options_of(device)
    named = re.findall(r"[^\s,;]+", options.get("pcmk_host_list", ""))
    named += re.findall(r"([^\s;:=]+)[:=]", options.get("pcmk_host_map", ""))
    is_static = options.get("pcmk_host_check", "static-list") == "static-list"
    has_list = "pcmk_host_list" in options or "pcmk_host_map" in options
    return not (has_list and is_static) or node.lower() in map(str.lower, named)


def levels_of(cib: Element, node: str) -> List[List[str]]:
    """The devices of each level, in order. Levels that name the node replace those that match it."""
    attributes = locations.cluster_nodes(cib).get(node, {})

    def matches(level: Element) -> bool:
        if "target-pattern" in level.attrib:
            return locations.matches(level.attrib["target-pattern"], node)
        return attributes.get(level.get("target-attribute", "")) == level.get("target-value", "")

    levels = sorted(
        cib.findall("configuration/fencing-topology/fencing-level"), key=lambda one: int(one.attrib["index"])
    )
    own = [one for one in levels if one.get("target") == node] or list(filter(matches, levels))
    return [one.get("devices", "").split(",") for one in own]


def has_watchdog(cib: Element, node: str) -> bool:
    """A device with the id "watchdog" limits fencing by watchdog to the nodes that it names."""
    properties = locations.properties_of(cib)
    timeout = properties.get("fencing-watchdog-timeout", properties.get("stonith-watchdog-timeout", "0"))
    device = devices_in(cib).get(WATCHDOG)
    if device is not None and not locations.is_disabled(cib, device):
        if device.get("type") != "fence_watchdog" or not names(device, node):
            return False
    return properties.get("have-watchdog") == "true" and re.search("[1-9]", timeout) is not None


def can_be_fenced(cib: Element, node: str) -> bool:
    """With levels, Pacemaker waits for the watchdog of a lost node only in the last one."""
    devices = devices_in(cib)

    def works(name: str, is_last: bool) -> bool:
        if name == WATCHDOG:
            return is_last and has_watchdog(cib, node)
        device = devices.get(name)
        if device is None or device.get("type") == "fence_watchdog" or not names(device, node):
            return False
        # A node that is alone has nobody to fence it, whatever the constraints are.
        return bool(locations.nodes_that_may_run(cib, device) - {node}) or len(locations.cluster_nodes(cib)) < 2

    levels = levels_of(cib, node) or [[name] for name in [*devices, WATCHDOG]]
    return any(all(works(name, level is levels[-1]) for name in level) for level in levels)
