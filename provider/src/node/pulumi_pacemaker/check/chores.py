"""The work that follows a test of Postfix, and for which the next test does not wait."""

import syslog
from functools import partial
from typing import Callable, List, Optional

from pulumi_pacemaker.base.children import Errand
from pulumi_pacemaker.base.log import log_exception
from pulumi_pacemaker.check import alerts, brief, gatekeeper, hops, outdated, replicas, unblock
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.check.sending import Sending
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.decision.evidence import State
from pulumi_pacemaker.decision.hops import refused_routes
from pulumi_pacemaker.decision.situation import situation_of
from pulumi_pacemaker.pacemaker import cluster, features
from pulumi_pacemaker.postfix.instance import folder_of

# A long queue and slow next hops take their time.
CHORE_SECONDS = 900
SETTINGS_SECONDS = 15


def logged(name: str, work: Callable[[], object]) -> None:
    try:
        work()
    except Exception:
        log_exception(f"the review of {name} could not finish", syslog.LOG_WARNING)


class Chores:
    def __init__(self, stepper: Stepper) -> None:
        self.stepper = stepper
        self.check, self.settings, self.node, self.cache = stepper.check, stepper.settings, stepper.node, stepper.cache
        self.notes = Notes(stepper.children.notes)
        names = ("the settings", "the deliveries", "the next hops", "the alerts", "the feature set")
        self.errands = {name: Errand(stepper.children, CHORE_SECONDS) for name in names}
        # The lowest feature set at the last time when the cluster was whole.
        self.feature_set: Optional[str] = None

    def repeat(self, name: str, work: Callable[[], object], pause: float = 0) -> None:
        self.errands[name].repeat(partial(logged, name, work), pause)

    def start(self, has_changed: bool) -> None:
        """Each chore has one child at most. `has_changed` tells of a recent change of the cluster or the links."""
        status, facts, is_wanted = self.stepper.status, self.stepper.facts, self.settings.tests_intake
        self.repeat("the settings", self.review_settings, 0 if has_changed else SETTINGS_SECONDS)
        self.feature_set = features.lowest_feature_set(status) or self.feature_set
        if self.settings.has_gate and self.feature_set and features.exceeds(status, self.feature_set):
            self.repeat("the feature set", partial(features.lower_to, self.feature_set), 1)
        if is_wanted and self.stepper.decision.memory.evidence.state is State.PASSED:
            arguments = status, self.settings.service, self.node, self.notes, self.settings.timeout, self.cache
            self.repeat("the deliveries", partial(unblock.review_deliveries, *arguments), unblock.REVIEW_SECONDS)
        # A move waits for the processors while the daemon starts, so these two leave out their first turn.
        if (is_wanted or facts.own.hops) and self.notes.is_due("hops", hops.pause_of(facts)):
            self.repeat("the next hops", partial(hops.publish, self.check, status, facts, self.cache))
        published = status.attributes(self.node).get(alerts.attribute_of(self.check), "")
        pause = hops.CALLED_SECONDS if self.is_refused() != ("hop-refuses" in published) else alerts.PAUSE_SECONDS
        if (is_wanted or published) and self.notes.is_due("alerts", pause):
            find = self.find_alerts if is_wanted else list
            self.repeat("the alerts", partial(alerts.publish, self.check, self.node, published, find))

    def review_settings(self) -> None:
        published = self.stepper.status.attributes(self.node)
        wanted = {
            brief.attribute_of(self.check): self.settings.tests_network,
            gatekeeper.attribute_of(self.check): self.settings.has_gate,
        }
        for attribute in (one for one, is_wanted in wanted.items() if published.get(one) and not is_wanted):
            cluster.publish(attribute, self.node, None)
        Sending(self.stepper, self.notes).review()
        outdated.monitor(self.check, self.stepper.status, self.node, self.cache)

    def is_refused(self) -> bool:
        return bool(refused_routes(self.stepper.facts.own.hops, self.stepper.facts.hops_of_peers()))

    def find_alerts(self) -> List[str]:
        facts, status, service = self.stepper.placed_facts(), self.stepper.status, self.settings.service
        found = {
            "no-standby": facts.has_address() and not situation_of(facts).has_standby(),
            "no-fencing": alerts.lacks_fencing_device(status.cib, self.node),
            "one-disk": replicas.is_on_one_disk(status.cib, service),
            "refused-unit": alerts.has_refused_unit(status, service),
            "hop-refuses": self.is_refused(),
            "stuck-mail": alerts.has_stuck_mail(folder_of(status.unit_of(service), self.cache), self.cache),
        }
        return [word for word, applies in found.items() if applies]
