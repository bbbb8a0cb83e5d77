"""Grades the network of a node by the reports of all nodes. A fault that no other node is free of is only a doubt."""

from typing import List, Optional

from pulumi_pacemaker.decision.grades import Grade, Standing, fails
from pulumi_pacemaker.network.attachment import NO_LINK, Attachment, Report
from pulumi_pacemaker.network.kernel import DEFAULT_ROUTES


def grade_attachment(own: Attachment, peers: List[Attachment]) -> Standing:
    name = own.interface or "this node"
    if own.fault in NO_LINK:
        return Standing(Grade.LINK, f"{name} is down or missing" if own.fault == "down" else f"{name} has no carrier")
    found = [Standing()]
    if own.fault == "silent":
        grade = Grade.LINK if any(one.hears() for one in peers) else Grade.DOUBTED
        found.append(Standing(grade, f"no host answers on {name}"))
    proven = {route for one in peers if one.hears() for route in one.routes_without(one.mute + one.unheard)}
    defaults = proven.intersection(DEFAULT_ROUTES.values())
    if own.mute:
        dead = set(own.routes).difference(own.routes_without(own.mute))
        grade = Grade.REMOTE if dead & defaults else Grade.LOST if dead & proven else Grade.DOUBTED
        found.append(Standing(grade, f"the gateway {' and '.join(own.mute)} does not answer on {name}"))
    if own.loss:
        is_cut_off = own.loss == "subnet" or (own.loss == "default" and bool(defaults))
        grade = Grade.REMOTE if is_cut_off else Grade.DOUBTED if own.loss == "difference" else Grade.LOST
        lacked = f"the route to {' and '.join(own.lost)}" if own.lost else "an address of its own"
        found.append(Standing(grade, f"{name} lacks {lacked}"))
    return max(found, key=lambda one: one.grade)


def grade_network(own: Optional[Report], others: List[Optional[Report]]) -> Standing:
    standings = [
        grade_attachment(one, [other[ip] for other in others if other and ip in other])
        for ip, one in sorted((own or {}).items())
    ]
    worst = max(standings, default=Standing())
    best = min((one.grade for one in standings), default=Grade.SOUND)
    return worst._replace(grade=best if fails(best) else Grade.ADDRESS) if fails(worst.grade) else worst


def has_link_fault(report: Optional[Report]) -> bool:
    return any(one.fault in (*NO_LINK, "silent") for one in (report or {}).values())
