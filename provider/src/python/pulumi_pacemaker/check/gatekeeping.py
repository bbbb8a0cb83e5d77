"""Starts and ends the gatekeeper, and tells it what the monitors know."""

import json
from typing import Any, List, NamedTuple

from pulumi_pacemaker.check.watching import Watching
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.network.attachment import Scope


def attribute_of(check: str) -> str:
    return f"{check}_gate"


class Orders(NamedTuple):
    """The gatekeeper goes on with the last of these when Pacemaker runs no more monitors."""

    # When the monitor has ended, and whether it has found that Postfix serves any client.
    at: float
    serves: bool
    published: str
    unit: str
    request: Request
    scope: Scope
    lacks_node: bool = False


def orders_from(text: str) -> Orders:
    fields: List[Any] = json.loads(text)
    orders = Orders._make(fields)
    return orders._replace(request=Request._make(orders.request), scope=Scope._make(orders.scope))


class Gatekeeping(Watching):
    name = "gatekeeper"
    brief_name = "orders"

    def is_wanted(self) -> bool:
        return self.settings.has_gate

    def attribute(self) -> str:
        return attribute_of(self.check)

    def text_of(self, brief: object) -> str:
        return json.dumps(brief)

    def work(self) -> None:
        from pulumi_pacemaker.check.gatekeeper import Gatekeeper

        Gatekeeper(self.check, self.settings).keep(self.read_brief)
