# Writes into a copy of a CIB what becomes of it when the cluster does all that crm_simulate has planned: the history that each
# node would have then, with the digests by which Pacemaker finds changed options. crm_simulate does it too, but copies the
# whole CIB for every single step: for 300 resources that takes a minute, and this a moment.
#
# It does so for starts and stops of resources that are in no clone and no bundle. Whatever else is planned, such as fencing, is
# crm_simulate's: the exit code is 3 then, and the copy as it was.
#
# With --acted-out, crm_simulate has done that. It remembers of a resource that has another agent now still the one before, and
# would restart it for ever: that alone is put right.
import hashlib, re, sys, time
from xml.etree import ElementTree

isActedOut = sys.argv[1] == "--acted-out"
path, graph = sys.argv[-2:]
with open(path, encoding="utf-8", newline="") as file:
    text = file.read()
cib = ElementTree.fromstring(text)
status, end = text.rfind("<status>"), text.rfind("</status>")

def leave():
    sys.exit(3)

if status < 0 or end < status:
    leave()
resources = cib.find("configuration/resources")
plain = {one.get("id") for one in resources.findall("primitive") + resources.findall("group/primitive")}
nodes = {state.get("uname"): state for state in cib.findall("status/node_state")}

# What Pacemaker's digest of an operation is made of: its parameters without its own words.
def digest(attributes):
    given = sorted((name, value) for name, value in attributes.items()
        if not name.startswith("CRM_meta_") and name != "crm_feature_set")
    if not all(re.fullmatch(r"[ !#-%(-;=?-~]*", value) for _, value in given):
        leave()
    words = "".join(' %s="%s"' % one for one in given)
    return hashlib.md5((" <parameters%s/>\n" % words).encode()).hexdigest()

agent = ("class", "provider", "type")

# A start is by the agent that is declared, whichever one the node remembers.
def started(known, primitive):
    for name in agent:
        known.attrib.pop(name, None)
    known.attrib.update({name: primitive.get(name) for name in agent if primitive.get(name)})

histories = {}

def history(node, primitive):
    if node not in nodes or primitive.get("id") not in plain:
        leave()
    if node not in histories:
        histories[node] = historiesOf(node)
    known, found = histories[node]
    if primitive.get("id") not in found:
        found[primitive.get("id")] = made = ElementTree.SubElement(known, "lrm_resource", id=primitive.get("id"))
        started(made, primitive)
    return found[primitive.get("id")]

def historiesOf(node):
    lrm = nodes[node].find("lrm")
    if lrm is None:
        lrm = ElementTree.SubElement(nodes[node], "lrm", id=nodes[node].get("id"))
    known = lrm.find("lrm_resources")
    if known is None:
        known = ElementTree.SubElement(lrm, "lrm_resources")
    return known, {one.get("id"): one for one in known}

planned = []
actions = ElementTree.parse(graph).getroot().findall("synapse/action_set/*")
if isActedOut:
    for action in actions:
        primitive = action.find("primitive")
        if action.get("operation") != "start" or primitive is None or action.get("on_node") not in nodes:
            continue
        for known in nodes[action.get("on_node")].findall("lrm/lrm_resources/lrm_resource"):
            # Instances of a clone may have a number.
            if known.get("id").split(":")[0] == primitive.get("id").split(":")[0]:
                started(known, primitive.attrib)
    actions = []
for action in actions:
    if action.tag == "pseudo_event":
        continue
    operation = action.get("operation")
    if action.tag != "rsc_op" or operation not in ("monitor", "start", "stop", "cancel", "delete"):
        leave()
    # A memory that goes is nothing, and a recurring look finds what is there.
    if operation in ("cancel", "delete") or action.find("attributes").get("CRM_meta_interval", "0") != "0":
        continue
    planned.append((["monitor", "stop", "start"].index(operation), len(planned), action))

for _, _, action in sorted(planned):
    operation, key, attributes = action.get("operation"), action.get("operation_key"), action.find("attributes").attrib
    known = history(action.get("on_node"), action.find("primitive").attrib)
    id = known.get("id")
    if operation == "start":
        started(known, action.find("primitive").attrib)
    call = max([int(one.get("call-id", "0")) for one in known] + [0]) + 1
    for one in list(known):
        if one.get("id") == id + "_last_0" or (operation != "monitor" and one.get("interval", "0") != "0"):
            known.remove(one)
    code = attributes.get("CRM_meta_op_target_rc", "0")
    transition = "%d:-1:%s:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" % (call, code)
    ElementTree.SubElement(known, "lrm_rsc_op", {
        "id": id + "_last_0", "operation_key": key, "operation": operation, "crm-debug-origin": "pulumi-pacemaker",
        "crm_feature_set": attributes.get("crm_feature_set", ""), "transition-key": transition,
        "transition-magic": "0:%s;%s" % (code, transition), "exit-reason": "", "call-id": str(call), "rc-code": code,
        "op-status": "0", "interval": "0", "last-rc-change": str(int(time.time())), "exec-time": "0", "queue-time": "0",
        "op-digest": digest(attributes),
    })

states = cib.find("status")
states.tail = None
with open(path, "w", encoding="utf-8", newline="") as file:
    file.write(text[:status] + ElementTree.tostring(states, encoding="unicode") + text[end + len("</status>"):])
