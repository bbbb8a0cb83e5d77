"""Finds the storage that the cluster ties to a Postfix, by the rule of `findDrainLimits` in drainTies.ts."""

import re
from typing import List, Set
from xml.etree.ElementTree import Element


def ids_in(element: Element, *tags: str) -> Set[str]:
    return {one.attrib["id"] for tag in tags for one in element.iter(tag)}


def tied_ids(cib: Element, service: str) -> Set[str]:
    names = ("rsc", "with-rsc", "first", "then", "ticket")
    ties = [
        {one.attrib[name] for name in names if name in one.attrib} | ids_in(one, "resource_ref")
        for one in cib.findall("configuration/constraints/*")
        if not one.get("score", "").startswith("-")
    ]
    named = {one for tie in ties for one in tie}
    for one in cib.findall("configuration//*[@id]"):
        if one.get("template") in named:
            ties.append({one.attrib["id"], one.attrib["template"]})
        elif one.tag in ("group", "clone", "master", "bundle") or (one.tag == "tag" and one.get("id") in named):
            ties.append(ids_in(one, one.tag, "primitive", "obj_ref"))
    tied, size = {service}, 0
    while len(tied) > size:
        size = len(tied)
        tied = tied.union(*(tie for tie in ties if tie & tied))
    return tied


def agent_of(cib: Element, primitive: Element) -> str:
    templates = cib.findall("configuration/resources/template")
    kind = next((one for one in templates if one.get("id") == primitive.get("template")), primitive)
    return ":".join(filter(None, map(kind.get, ("class", "provider", "type"))))


def network_ids(cib: Element, drain: str, network_agents: str) -> Set[str]:
    """The resources that configure only the network, by the rule of `isNetworkOnly` in model/networkMembers.ts."""
    pairs = cib.findall(f".//primitive[@id='{drain}']/meta_attributes/nvpair[@name='network-members']")
    declared = {one for pair in pairs for one in pair.get("value", "").split()}
    agents = {one.attrib["id"]: agent_of(cib, one) for one in cib.findall("configuration/resources//primitive")}
    return {
        one
        for one, agent in agents.items()
        if re.match(network_agents, agent) or (one in declared and not agent.endswith(":Filesystem"))
    }


def storage_of(cib: Element, service: str, queue: str, fileless_agents: str, network: Set[str]) -> List[str]:
    """A clone counts too: the cluster does not wait for a drain before it unmounts a file system."""
    tied, found = tied_ids(cib, service) - network, []
    for one in cib.findall("configuration/resources//primitive"):
        pairs = one.findall("instance_attributes/nvpair[@name='directory']")
        is_spool = [pair.get("value", "").rstrip("/") for pair in pairs] == [queue.rstrip("/")]
        if one.get("id") in tied and not is_spool and not re.match(fileless_agents, agent_of(cib, one)):
            found.append(one.attrib["id"])
    return sorted(found)
