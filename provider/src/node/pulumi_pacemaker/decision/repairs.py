"""Undoes what a fault of the network leaves behind: a lost or a stray address, a fail count, a router's old entry."""

from typing import Dict, List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.facts import Address, Facts

# The kernel and Pacemaker must disagree for this long, so that a start or a stop is not taken for a fault.
PROOF_SECONDS = 2
RETRY_SECONDS = 15
# A failure of an address is put down to the network for this long after a fault.
AFTERMATH_SECONDS = 60
# After a move or a fault, the address is announced every second for this long.
EAGER_SECONDS = 30
REFRESH_SECONDS = 10


class Repairs(NamedTuple):
    # When each repair that is needed is due.
    due: Tuple[Tuple[Action, float], ...] = ()
    # By node, how often a fault has begun or ended.
    changes: Tuple[Tuple[str, int], ...] = ()
    were_all_online: bool = True
    aftermath_until: float = 0
    # This is None while there is nothing to announce.
    eager_until: Optional[float] = None
    announce_at: Optional[float] = None


def repair_of(address: Address, is_aftermath: bool) -> Optional[Action]:
    if address.is_changing:
        return None
    if address.is_held and not address.is_placed and address.runs_elsewhere:
        return Action(Do.REMOVE, address.ip, f"{address.resource} runs on another node")
    if not (address.has_link and address.is_findable):
        return None
    if address.is_placed and not address.is_held:
        return Action(Do.RESTART, address.resource, f"{address.ip} has vanished")
    is_blocked = address.has_failed and is_aftermath
    return Action(Do.CLEAN_UP_ALONE, address.resource, "its network is back") if is_blocked else None


def note_faults(repairs: Repairs, facts: Facts, now: float) -> Repairs:
    """A fault of another node can make a start fail on this one."""
    reports = [(facts.own.name, facts.report), *((one.name, one.report) for one in facts.peers)]
    changes = {(name, one.changes) for name, report in reports for one in (report or {}).values() if one.changes}
    has_vanished = any(one.is_placed and not (one.is_held or one.is_changing) for one in facts.addresses)
    has_node_returned = facts.are_all_online and not repairs.were_all_online
    if changes.difference(repairs.changes) or has_vanished or has_node_returned:
        repairs = repairs._replace(aftermath_until=now + AFTERMATH_SECONDS, eager_until=None, announce_at=None)
    return repairs._replace(changes=tuple(sorted(changes)), were_all_online=facts.are_all_online)


def announce(repairs: Repairs, facts: Facts, is_banned: bool, now: float) -> Tuple[Repairs, List[Action]]:
    # A node that is about to give way must not draw the clients back.
    ips = [one.ip for one in facts.addresses if one.is_placed and one.is_held and not is_banned]
    # The gatekeeper announces the address by the rules of gate.py.
    if not ips or facts.settings.has_gate:
        return repairs._replace(eager_until=None, announce_at=None), []
    if repairs.announce_at is not None and now < repairs.announce_at:
        return repairs, []
    # Until it is fenced, a lost node may answer for the address too. Only this side has quorum.
    eager_until = now + EAGER_SECONDS if repairs.eager_until is None or facts.has_unclean_node else repairs.eager_until
    repairs = repairs._replace(eager_until=eager_until, announce_at=now + (1 if now < eager_until else REFRESH_SECONDS))
    # While a node is offline, it may have the address too, and the two must not take turns at the router.
    is_due = now < eager_until or facts.are_all_online
    return repairs, [Action(Do.ANNOUNCE, ip, "the router may have another node") for ip in ips if is_due]


def repair(repairs: Repairs, facts: Facts, is_banned: bool, now: float) -> Tuple[Repairs, List[Action]]:
    if not facts.is_managed:
        return Repairs(), []
    if not facts.addresses:
        return repairs, []
    repairs, actions = announce(note_faults(repairs, facts, now), facts, is_banned, now)
    due: Dict[Action, float] = {}
    for address in facts.addresses:
        action = repair_of(address, now < repairs.aftermath_until)
        if is_banned and address.is_held and not address.is_findable:
            actions.append(Action(Do.REMOVE, address.ip, "its stop would leave it, and the next node needs it"))
        elif action:
            due[action] = dict(repairs.due).get(action, now + PROOF_SECONDS)
            if now >= due[action]:
                due[action] = now + RETRY_SECONDS
                actions.append(action)
    return repairs._replace(due=tuple(due.items())), actions
