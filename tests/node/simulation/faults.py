"""The faults of a simulated node: which clients they keep out, and what the sensors make of them."""

from functools import lru_cache

from pulumi_pacemaker.decision.facts import Fault, Role
from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.network.attachment import Attachment

CLIENTS = frozenset(
    (family, place, port) for family in (4, 6) for place in ("near", "branch", "far") for port in (25, 587)
)


def clients_with(*properties):
    return frozenset(one for one in CLIENTS if set(properties) <= set(one))


KEPT_OUT = {
    # A stop of Postfix ends a hang. It does not end the next fault, which no test without Postfix finds.
    "hang": CLIENTS,
    "hidden": CLIENTS,
    "table": CLIENTS,
    "queue": CLIENTS,
    "submission": clients_with(587),
    # The unit builds this table when it starts.
    "unbuilt table": frozenset(),
    "cable": CLIENTS,
    "switch port": CLIENTS,
    "IPv6 default": clients_with(6, "far"),
    "branch route": clients_with(4, "branch"),
    "unused route": frozenset(),
    "dead VPN": frozenset(),
    # The node leaves the cluster, and its agent lives on. The fault ends with a reboot.
    "corosync": CLIENTS,
}

ROUTES = {"IPv6 default": "::/0", "branch route": "10.1.0.0/16", "unused route": "10.2.0.0/16"}
OF_NETWORK = frozenset([*ROUTES, "cable", "switch port", "dead VPN"])

# In the order in which an attempt meets them.
FOUND = [
    ("hang", Fault("no greeting")),
    ("hidden", Fault("no greeting")),
    ("queue", Fault("full", Grade.INTAKE, causes=("queue",), is_in_queue=True, is_in_postfix=False)),
    ("table", Fault("missing", Grade.INTAKE, causes=("table",), marks=("table",), is_in_postfix=False)),
    ("unbuilt table", Fault("missing", Grade.INTAKE, causes=("unbuilt table",), is_in_postfix=False)),
    ("submission", Fault("refused", Grade.PORT)),
]


@lru_cache(maxsize=None)
def served_despite(faults):
    return CLIENTS.difference(*(KEPT_OUT[one] for one in faults))


def fault_found(faults, role, tests_intake):
    if role is Role.STOPPED:
        visible = {"queue", "table", "unbuilt table"}
    else:
        visible = {"hang", "hidden", *(["queue", "table", "submission"] if tests_intake else [])}
    return next((fault for name, fault in FOUND if name in faults & visible), None)


def sense_network(faults, others):
    """Returns the faults of the network, and those of the routes among them that another node shows to be missing."""
    own = faults & OF_NETWORK
    return own, frozenset(name for name in own & set(ROUTES) if any(name not in other for other, _ in others))


@lru_cache(maxsize=None)
def report_of(sensed):
    faults, missed = sensed

    def attachment(names, routes, vpn):
        lost = [ROUTES[one] for one in names if one in missed]
        routes += [ROUTES[one] for one in names if one not in faults]
        one = Attachment(interface="eth1", gateways=["router", *vpn], routes=routes + vpn, mute=vpn, unheard=vpn)
        one = one._replace(vias={to: vpn if to in vpn else ["router"] for to in one.routes}, lost=lost)
        if lost:
            word, loss = ("no-default-route", "default") if "::/0" in lost else ("no-route", "other")
            one = one._replace(fault=word, loss=loss)
        return one._replace(
            fault="no-carrier" if "cable" in faults else "silent" if "switch port" in faults else one.fault
        )

    return {
        "IPv4": attachment(["branch route", "unused route"], ["0.0.0.0/0"], ["VPN"] * ("dead VPN" in faults)),
        "IPv6": attachment(["IPv6 default"], [], []),
    }
