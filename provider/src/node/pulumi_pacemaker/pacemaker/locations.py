"""Which nodes may run a fencing device, as in pacemaker/model/devicePlacement.ts.

Of the rules, it evaluates only those that compare node attributes for equality. A ban by any other rule does not count.
"""

import re
from typing import Dict, List, Optional, Set
from xml.etree.ElementTree import Element

from pulumi_pacemaker.pacemaker.cluster import INFINITY, options_of


def properties_of(cib: Element) -> Dict[str, str]:
    return {one.get("name", ""): one.get("value", "") for one in cib.findall("configuration/crm_config//nvpair")}


def cluster_nodes(cib: Element) -> Dict[str, Dict[str, str]]:
    """By name, the permanent attributes of each node that has a fencer."""
    return {
        one.get("uname", ""): {**options_of(one), "#uname": one.get("uname", ""), "#kind": "cluster"}
        for one in cib.findall("configuration/nodes/node")
        if one.get("type") != "remote"
    }


def transient_attributes(cib: Element, node: str) -> Dict[str, str]:
    states = [one for one in cib.findall("status/node_state") if one.get("uname") == node]
    found = states[0].find("transient_attributes") if states else None
    return {} if found is None else options_of(found)


def matches(pattern: str, name: str) -> bool:
    try:
        return re.search(pattern, name) is not None
    except re.error:
        return False


def with_parents(cib: Element, resource: Element) -> List[Element]:
    """The resource, and then its group and its clone."""
    around = [one for one in cib.findall("configuration/resources//*") if resource in one.iter("primitive")]
    return around[::-1]


def is_disabled(cib: Element, resource: Element) -> bool:
    holders = with_parents(cib, resource) + cib.findall("configuration/rsc_defaults")
    roles = [pair for one in holders for pair in one.findall("meta_attributes/nvpair[@name='target-role']")]
    return bool(roles) and roles[0].get("value", "").lower() == "stopped"


def holds(condition: Element, attributes: Dict[str, str]) -> Optional[bool]:
    """None if the condition cannot be evaluated here."""
    if condition.tag == "rule":
        results = [holds(one, attributes) for one in condition]
        decisive = condition.get("boolean-op") == "or"
        if decisive in results:
            return decisive
        return None if None in results else not decisive
    name = condition.get("attribute", "#")
    if (name.startswith("#") and name not in attributes) or condition.get("value-source", "literal") != "literal":
        return None
    is_equal = name in attributes and attributes[name].lower() == condition.get("value", "").lower()
    outcomes = {"defined": name in attributes, "not_defined": name not in attributes}
    if condition.get("type", "string") == "string":
        outcomes.update(eq=is_equal, ne=not is_equal)
    return outcomes.get(condition.get("operation", ""))


def score_of(text: str) -> int:
    found = re.match(r"[+-]?\d+", text.upper().replace("INFINITY", str(INFINITY)))
    return max(-INFINITY, min(INFINITY, int(found.group()))) if found else 0


def scores_on(constraints: List[Element], attributes: Dict[str, str]) -> List[int]:
    node = attributes["#uname"].lower()
    scores = [score_of(one.get("score", "")) for one in constraints if one.get("node", "").lower() == node]
    for rule in (rule for one in constraints for rule in one.findall("rule")):
        score = score_of(rule.get("score") or attributes.get(rule.get("score-attribute", ""), ""))
        result = None if "id-ref" in rule.attrib else holds(rule, attributes)
        if result or (result is None and score >= 0):
            scores.append(score)
    return scores


def constraints_on(cib: Element, resource: Element) -> List[Element]:
    name = resource.get("id", "")
    tags = [tag for tag in cib.findall("configuration/tags/tag") if any(one.get("id") == name for one in tag)]
    ids = {one.get("id") for one in [resource, *tags]}
    is_outermost = resource in cib.findall("configuration/resources/*")

    def applies(constraint: Element) -> bool:
        pattern = constraint.get("rsc-pattern")
        if pattern is not None:
            return is_outermost and matches(re.sub("^!", "", pattern), name) != pattern.startswith("!")
        return constraint.get("rsc") in ids or any(one.get("id") in ids for one in constraint.iter("resource_ref"))

    return list(filter(applies, cib.findall("configuration/constraints/rsc_location")))


def nodes_that_may_run(cib: Element, device: Element) -> Set[str]:
    if is_disabled(cib, device):
        return set()
    chain = with_parents(cib, device)
    own, *outer = [constraints_on(cib, one) for one in chain]
    inherited = [one for found in outer for one in found]
    exclusive = [one for one in [own, *outer][-1] if one.get("resource-discovery") == "exclusive"]
    is_opt_in = properties_of(cib).get("symmetric-cluster", "").lower() in ("false", "no", "n", "off", "0")
    sums = [own + inherited]
    if outer and chain[1].tag == "group":
        # The scores of a group are added to those of its first member only.
        sums = [inherited, own + inherited if chain[1].find("primitive") is device else own]

    def is_allowed(attributes: Dict[str, str]) -> bool:
        if is_opt_in and not scores_on(own + inherited, attributes):
            return False
        if exclusive and not scores_on(exclusive, attributes):
            return False
        return all(-INFINITY not in one and sum(one) >= 0 for one in (scores_on(found, attributes) for found in sums))

    # The fencer reads no transient attributes, but it also has a device that the scheduler starts on its node.
    return {
        name
        for name, permanent in cluster_nodes(cib).items()
        if is_allowed(permanent) or is_allowed({**permanent, **transient_attributes(cib, name)})
    }
