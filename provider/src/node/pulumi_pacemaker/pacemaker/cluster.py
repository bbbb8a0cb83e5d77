"""What the health check asks of Pacemaker and tells it, by Pacemaker's own commands."""

import contextlib
import os
import subprocess
import tempfile
from copy import deepcopy
from typing import Dict, Iterable, Iterator, List, Optional, Set
from xml.etree import ElementTree

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.library import shell_library
from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.pacemaker import serving

COMMAND_TIMEOUT_SECONDS = 15
INFINITY = 1000000


def run(argv: List[str]) -> bytes:
    return subprocess.check_output(argv, timeout=COMMAND_TIMEOUT_SECONDS)


@contextlib.contextmanager
def file_with(content: bytes) -> Iterator[str]:
    """The path of a temporary file that has no name in any folder, so that a process which is killed leaves none."""
    with tempfile.TemporaryFile(dir=SCRATCH) as file:
        file.write(content)
        file.flush()
        yield f"/proc/{os.getpid()}/fd/{file.fileno()}"


def simulate(*source: str) -> ElementTree.Element:
    """Without --save-output, crm_simulate writes a shadow file to /var/lib/pacemaker, whose disk may be full."""
    with file_with(b"") as output:
        argv = ["crm_simulate", *source, "--simulate", "--save-output", output, "--output-as=xml"]
        return ElementTree.fromstring(run(argv))


def read_cib() -> ElementTree.Element:
    return ElementTree.fromstring(run(["cibadmin", "--query"]))


def read_status() -> ElementTree.Element:
    argv = ["crm_mon", "--output-as=xml", "--exclude=fencing,operations,bans"]
    try:
        return ElementTree.fromstring(run(argv))
    except subprocess.CalledProcessError:
        # The crm_mon of Pacemaker 2.1.3 and 2.1.4 does not connect while its node shuts down, but it reads a file.
        with file_with(run(["cibadmin", "--query"])) as copy:
            return ElementTree.fromstring(run(["env", f"CIB_file={copy}", *argv]))


def elements_of(status: ElementTree.Element, resource: str) -> List[ElementTree.Element]:
    """The elements of a resource. The id of a clone instance may end in a colon and a number."""
    return [one for one in status.iter("resource") if one.get("id", "").partition(":")[0] == resource]


def instances(status: ElementTree.Element, resource: str) -> List[ElementTree.Element]:
    """The elements of a resource that is started."""
    return [one for one in elements_of(status, resource) if one.get("role") == "Started"]


def nodes_of(elements: Iterable[ElementTree.Element]) -> Set[str]:
    return {node for one in elements for node in serving.nodes_of(one)}


def options_of(primitive: ElementTree.Element) -> Dict[str, str]:
    return {pair.get("name", ""): pair.get("value", "") for pair in primitive.findall("instance_attributes/nvpair")}


class Status:
    """The state of a service and of its check on all nodes."""

    def __init__(self, check: str, service: str) -> None:
        self.cib = read_cib()
        self.listed = read_status()
        root = self.root = serving.without_unclean_nodes(self.listed)
        self.nodes = {node.get("name", "") for node in root.findall("nodes/node")}
        self.running = self.running_nodes(service)
        self.is_cloned = self.is_in_clone(service)
        # The nodes on which the check runs. A status that does not show it yet rules out no node.
        self.checked = nodes_of(instances(root, check)) or self.nodes
        self.online = {node.get("name", "") for node in root.findall("nodes/node[@online='true']")}

    def has_quorum(self) -> bool:
        """Whether this partition may run resources."""
        paths = ("current_dc[@with_quorum='true']", "cluster_options[@no-quorum-policy='ignore']")
        return any(self.root.find(f"summary/{one}") is not None for one in paths)

    def running_nodes(self, resource: str) -> Set[str]:
        """The nodes where the resource is up, and where Pacemaker neither acts on it nor is told to leave it alone."""
        return nodes_of(
            one
            for one in instances(self.root, resource)
            if one.get("managed") == "true"
            and one.get("failed") == "false"
            and one.get("pending") not in ("Starting", "Stopping")
        )

    def is_in_clone(self, resource: str) -> bool:
        return any(one.get("id") == resource for one in self.cib.findall(".//clone//primitive"))

    def attributes(self, node: str) -> Dict[str, str]:
        # crm_mon hides the attributes whose names begin like one of Pacemaker's own, such as "standby".
        return {
            attribute.get("name", ""): attribute.get("value", "")
            for state in self.cib.findall("status/node_state")
            if state.get("uname") == node
            for attribute in state.findall("transient_attributes/instance_attributes/nvpair")
        }

    def fail_counts(self, resource: str, node: str) -> List[str]:
        return [value for name, value in self.attributes(node).items() if name.startswith(f"fail-count-{resource}#")]

    def meta(self, resource: str, name: str) -> str:
        pair = self.cib.find(f".//primitive[@id='{resource}']/meta_attributes/nvpair[@name='{name}']")
        return "" if pair is None else pair.get("value", "")

    def unit_of(self, resource: str) -> str:
        """The full name of the systemd service that the resource runs, or an empty text."""
        primitive = self.cib.find(f".//primitive[@id='{resource}'][@class='systemd']")
        name = "" if primitive is None else primitive.get("type", "")
        return name if name == "" or name.endswith(".service") else f"{name}.service"

    def on_node(self, resource: str, node: str) -> List[ElementTree.Element]:
        """An unclean node serves nothing that has moved, but it may still run it."""
        root = self.listed if node in serving.unclean_nodes(self.listed) else self.root
        return [one for one in elements_of(root, resource) if node in nodes_of([one])]

    def permanent_attributes(self, node: str) -> Dict[str, str]:
        found = [one for one in self.cib.findall("configuration/nodes/node") if one.get("uname") == node]
        return options_of(found[0]) if found else {}


def current_status(cache: Cache, check: str, service: str) -> Status:
    """The root element of the CIB counts each change, also of the status."""
    return cache.get("status", run(["cibadmin", "--query", "--no-children"]), lambda: Status(check, service))


def last_status(cache: Cache) -> Status:
    """What `current_status` has returned last, however old it is."""
    status: Status = cache.entries["status"][2]
    return status


def publish(check: str, node: str, result: Optional[str]) -> None:
    """Sets the check's transient attribute on a node, or deletes it."""
    # The id of a remote node is its name. Pacemaker 3.0 does not write the attributes of such a node to the CIB until
    # crm_attribute has told it that the node is remote.
    is_remote = os.environ.get("OCF_RESKEY_CRM_meta_on_node_uuid") == node
    tool = ["crm_attribute", "--lifetime", "reboot"] if is_remote else ["attrd_updater"]
    run(tool + ["--name", check, "--node", node] + (["--update", result] if result else ["--delete"]))


def publish_permanently(name: str, node: str, value: str) -> None:
    change = ["--update", value] if value else ["--delete"]
    run(["crm_attribute", "--lifetime", "forever", "--name", name, "--node", node, *change])


def on_fail_of_report(service: str, question: str) -> bool:
    script = shell_library("onFail.sh") + 'on_fail_of_report "$@"'
    return run(["sh", "-c", script, "onFail", service, question]).strip() == b"yes"


def report_failure(service: str, node: str) -> None:
    run(["crm_resource", "--fail", "--resource", service, "--node", node])


def clear_failure(resource: str, node: str, *options: str) -> None:
    run(["crm_resource", "--cleanup", "--resource", resource, "--node", node, *options])


def stopping_on(node: str) -> Set[str]:
    """The resources that the scheduler will stop on the node, or that are stopping."""
    plan = simulate("--live-check")
    # The summary of the actions also calls it a restart if a clone stops on the other nodes only.
    planned = {
        one.get("resource", "").partition(":")[0]
        for one in plan.findall("transition/rsc_action[@op='stop']")
        if one.get("node") == node
    }
    return planned | {
        one.get("id", "").partition(":")[0]
        for one in plan.findall("cluster_status//resource")
        if "Stopping" in (one.get("role"), one.get("pending")) and node in nodes_of([one])
    }


def place_of(cib: ElementTree.Element, check: str, address: str, service: str, without: Iterable[str]) -> str:
    """Where the scheduler would run the address with the service if the check banned exactly these nodes, or "".

    A node in standby would also give up its connections to remote nodes, which could then not serve.
    """
    cib = deepcopy(cib)
    for verdict in cib.findall(f".//instance_attributes/nvpair[@name='{check}'][@value='banned']"):
        verdict.set("value", "failed")
    for constraints in cib.findall("configuration/constraints"):
        for number, node in enumerate(without):
            ban = {"id": f"hypothetical-ban-{number}", "rsc": address, "node": node, "score": "-INFINITY"}
            ElementTree.SubElement(constraints, "rsc_location", ban)
    with file_with(ElementTree.tostring(cib)) as copy:
        result = simulate("--xml-file", copy)
    # If the scheduler has nothing to do, crm_simulate may print the current status only.
    outcome = (result.findall("cluster_status") + result.findall("revised_cluster_status"))[-1]
    return min(nodes_of(instances(outcome, address)) & nodes_of(instances(outcome, service)), default="")
