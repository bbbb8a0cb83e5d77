"""What the health check asks of Pacemaker and tells it, by Pacemaker's own commands."""

import os
import subprocess
import tempfile
from typing import Dict, Iterable, List, Optional, Set
from xml.etree import ElementTree

COMMAND_TIMEOUT_SECONDS = 15


def run(argv: List[str], cib_file: Optional[str] = None) -> bytes:
    environment = dict(os.environ, CIB_file=cib_file) if cib_file else None
    return subprocess.check_output(argv, env=environment, timeout=COMMAND_TIMEOUT_SECONDS)


def elements_of(status: ElementTree.Element, resource: str) -> List[ElementTree.Element]:
    """The elements of a resource. The id of a clone instance may end in a colon and a number."""
    return [one for one in status.iter("resource") if one.get("id", "").partition(":")[0] == resource]


def instances(status: ElementTree.Element, resource: str) -> List[ElementTree.Element]:
    """The elements of a resource that is started."""
    return [one for one in elements_of(status, resource) if one.get("role") == "Started"]


def nodes_of(elements: Iterable[ElementTree.Element]) -> Set[str]:
    return {node.get("name", "") for one in elements for node in one.findall("node")}


class Status:
    """The state of a service and of its check on all nodes."""

    def __init__(self, check: str, service: str) -> None:
        root = ElementTree.fromstring(run(["crm_mon", "--output-as=xml", "--exclude=fencing,operations,bans"]))
        self.root = root
        self.cib = ElementTree.fromstring(run(["cibadmin", "--query"]))
        self.nodes = {node.get("name", "") for node in root.findall("nodes/node")}
        # The nodes where the service is up, and where Pacemaker is neither acting on it nor told to leave it alone.
        self.running = nodes_of(
            one
            for one in instances(root, service)
            if one.get("managed") == "true"
            and one.get("failed") == "false"
            and one.get("pending") not in ("Starting", "Stopping")
        )
        self.is_cloned = any(one.get("id") == service for one in self.cib.findall(".//clone//primitive"))
        online = {node.get("name") for node in root.findall("nodes/node[@online='true']")}
        # crm_mon hides the attributes whose names begin like one of Pacemaker's own, such as "standby".
        self.results: Dict[str, str] = {
            node.get("uname", ""): attribute.get("value", "")
            for node in self.cib.findall("status/node_state")
            for attribute in node.findall("transient_attributes/instance_attributes/nvpair")
            if attribute.get("name") == check and attribute.get("value") and node.get("uname") in online
        }

    def on_node(self, resource: str, node: str) -> List[ElementTree.Element]:
        return [one for one in elements_of(self.root, resource) if node in nodes_of([one])]

    def passing(self) -> Set[str]:
        return {node for node in self.running if self.results.get(node) == "passed"}


def publish(check: str, node: str, result: Optional[str]) -> None:
    """Sets the check's transient attribute on a node, or deletes it."""
    run(["attrd_updater", "--name", check, "--node", node] + (["--update", result] if result else ["--delete"]))


def on_fail_of_report(service: str, question: str) -> bool:
    """Answers a question of onFail.sh, which is installed beside this file."""
    library = os.path.join(os.path.dirname(__file__), "onFail.sh")
    return run(["sh", "-c", '. "$0" && on_fail_of_report "$@"', library, service, question]).strip() == b"yes"


def report_failure(service: str, node: str) -> None:
    run(["crm_resource", "--fail", "--resource", service, "--node", node])


def would_serve(address: str, service: str, without: Iterable[str]) -> bool:
    """Whether Pacemaker's scheduler would run the address together with the service if these nodes were in standby."""
    with tempfile.NamedTemporaryFile() as copy:
        copy.write(run(["cibadmin", "--query"]))
        copy.flush()
        for node in without:
            run(["crm_attribute", "--node", node, "--name", "standby", "--update", "on"], copy.name)
        result = ElementTree.fromstring(run(["crm_simulate", "--xml-file", copy.name, "--simulate", "--output-as=xml"]))
    # If the scheduler has nothing to do, crm_simulate may print the current status only.
    outcome = (result.findall("cluster_status") + result.findall("revised_cluster_status"))[-1]
    return bool(nodes_of(instances(outcome, address)) & nodes_of(instances(outcome, service)))
