"""Does the controller's work for the file-backed cluster.

It has Pacemaker's scheduler compute transitions for cib.xml.next and record them as successful, until nothing is left
to do. Then it renames the file to cib.xml.
"""

import os
import subprocess
import time
from xml.etree import ElementTree

HOME = "/run/file-cluster"
DRAFT = HOME + "/cib.xml.next"
MAX_TRANSITIONS = 6


def run_transition() -> ElementTree.Element:
    """Acts out one transition on the draft, and returns the report of crm_simulate."""
    result = DRAFT + ".simulated"
    command = ["/run/file-cluster-tools/crm_simulate", "--xml-file", DRAFT, "--simulate", "--output-as=xml"]
    report = subprocess.check_output([*command, "--save-output", result], stderr=subprocess.DEVNULL)
    os.rename(result, DRAFT)
    return ElementTree.fromstring(report)


def forget_deleted_resources() -> None:
    """Removes the history of resources that have left the configuration. crm_simulate only announces this step."""
    cib = ElementTree.parse(DRAFT)
    configured = {element.get("id") for element in cib.findall("configuration/resources//*")}
    for history in cib.findall("status//lrm_resources"):
        for resource in list(history):
            if resource.get("id", "").split(":")[0] not in configured:
                history.remove(resource)
    with open(DRAFT, "w", encoding="utf-8") as draft:
        # The provider's scripts expect Pacemaker's spelling of an empty element.
        draft.write(ElementTree.tostring(cib.getroot(), encoding="unicode").replace(" />", "/>") + "\n")


def log(action: ElementTree.Element) -> None:
    """Writes an operation to its node's log, in the format of pacemaker.log."""
    # Readers order the lines of all nodes by their milliseconds, so no two lines may have the same time.
    time.sleep(0.001)
    seconds, milliseconds = divmod(int(time.time() * 1000), 1000)
    when = "{}.{:03}".format(time.strftime("%b %d %H:%M:%S", time.gmtime(seconds)), milliseconds)
    with open("{}/{}.log".format(HOME, action.get("node")), "a", encoding="utf-8") as file:
        file.write("{} Result of {op} operation for {resource} on {node}: ok\n".format(when, **action.attrib))


def main() -> None:
    for _ in range(MAX_TRANSITIONS):
        actions = run_transition().findall("transition/rsc_action")
        forget_deleted_resources()
        changes = [action for action in actions if action.get("op") not in ("monitor", "delete", "cancel")]
        for action in changes:
            log(action)
        if not actions:
            break
    os.rename(DRAFT, HOME + "/cib.xml")


main()
