"""Answers whether this node takes mail, and if not, why, by tests of its own. It delivers no message.

What Postfix tells our dialogues decides. The tests of the parts name the cause, and decide only where Postfix cannot be
asked as a remote client would ask it. The health check acts on this result, so nothing here may read Postfix's log,
into which clients and local users can write.
"""

from typing import List

from pulumi_pacemaker.intake.dialogues import FAILURES, Dialogues, refusing
from pulumi_pacemaker.intake.parts import Defect, Inspection
from pulumi_pacemaker.intake.plan import Plan
from pulumi_pacemaker.intake.ports import closed_port, is_open
from pulumi_pacemaker.intake.visit import Request, Result, Visit
from pulumi_pacemaker.postfix.configuration import Service
from pulumi_pacemaker.postfix.needs import port_of


class Examination:
    def __init__(self, request: Request, plan: Plan, began: float, visits: List[float]) -> None:
        """The time limits count from `began`. `visits` has the times of our sessions at the port, and gets new ones."""
        self.request = request
        self.plan = plan
        self.began = began
        self.inspection = Inspection(plan.parts, request.reply_seconds, began)
        self.dialogues = Dialogues(request, plan, self.inspection, visits)

    def result(self) -> Result:
        request, services = self.request, self.plan.services
        if not services:
            return {"outcome": "not configured"}
        if request.role == "running":
            return self.judge_services()
        if request.role == "remote":
            result = Visit(services[0], request, self.inspection, True, request.accept_seconds).judge()
            return {**result, "basis": "dialogue"} if result["outcome"] == "refusing" else result
        defects = self.inspection.defects_without_postfix()
        result = refusing("configuration", defects) if any(one.refuses for one in defects) else {"outcome": "ready"}
        return {"port": port_of(services[0]), "defects": defects, **result}

    def judge_services(self) -> Result:
        results: List[Result] = []
        for service in self.plan.services:
            results.append({"port": port_of(service), **self.judge(service)})
            if results[-1]["outcome"] in FAILURES:
                return results[-1]
        closed = [one for one in self.request.ports if not is_open(self.request.address, one)]
        if closed:
            return {"port": closed[0], **refusing("dialogue", list(map(closed_port, closed)))}
        unloaded = [Defect("Postfix", "master.cf", "unloaded", False, text) for text in self.plan.unloaded]
        return with_remarks(results[0], unloaded + [one for result in results[1:] for one in result.get("defects", [])])

    def judge(self, service: Service) -> Result:
        return self.dialogues.hold(service)


def with_remarks(result: Result, remarks: List[Defect]) -> Result:
    """Adds defects that keep no mail out. Each part is listed once, with the gravest of its defects."""
    listed = {(one.part, one.name): one for one in result.get("defects", [])}
    for remark in remarks:
        known = listed.get((remark.part, remark.name))
        if known is None or (remark.warns and not known.refuses):
            listed[remark.part, remark.name] = remark._replace(refuses=False)
    return {**result, "defects": list(listed.values())}
