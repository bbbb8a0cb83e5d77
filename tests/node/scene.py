"""The facts for the tests of the decision. The node that decides is "a"."""

from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.decide import Memory, decide
from pulumi_pacemaker.decision.facts import Address, Attempt, Facts, Fault, Node, Role, Settings
from pulumi_pacemaker.decision.grades import Grade, skips_grace
from pulumi_pacemaker.decision.verdicts import Verdict, read_verdict
from pulumi_pacemaker.network.attachment import Attachment

HANG = Fault("no greeting")
QUEUE = Fault("full", Grade.INTAKE, ("queue",), is_in_queue=True, is_in_postfix=False)
TABLE = Fault("missing", Grade.INTAKE, ("table",), ("table",), is_in_postfix=False)
DOVECOT = Fault("hung", Grade.INTAKE, is_in_postfix=False, hung=("dovecot",))

SOUND = Attachment(interface="eth1")
CABLE, SILENT = SOUND._replace(fault="no-carrier"), SOUND._replace(fault="silent")
NO_ROUTE = SOUND._replace(fault="no-route", lost=["10.0.0.0/8"], loss="other")
NO_SUBNET = SOUND._replace(fault="no-address", loss="subnet")
NO_DEFAULT = SOUND._replace(fault="no-default-route", loss="default")
HELD = Address("192.0.2.25", "ip", is_held=True, is_placed=True)
VANISHED, STRAY = HELD._replace(is_held=False), HELD._replace(is_placed=False, runs_elsewhere=True)
NOW = 1000

FIELDS = {
    Do.SET_VERDICT: "verdict",
    Do.SET_GRADE: "grade",
    Do.SET_REASON: "reason",
    Do.SET_LASTING_BAN: "has_lasting_ban",
}


class Scene:
    """The writes of "a" arrive at once. The other nodes change only when the test says so."""

    def __init__(self, is_hot=False, names="ab"):
        self.is_hot, self.holder, self.order, self.now = is_hot, "a", "", NOW
        self.nodes = {one: Node(one, Verdict.PASSED if is_hot else Verdict.NONE, report={"ip": SOUND}) for one in names}
        self.memory = Memory()

    def set(self, name, **fields):
        if "verdict" in fields:
            fields["verdict"] = read_verdict(fields["verdict"])
        self.nodes[name] = self.nodes[name]._replace(**fields)

    def move(self, holder, verdict=""):
        self.holder = holder
        self.set("b", verdict=verdict)

    def facts(self, network=SOUND, **fields):
        own, *peers = [one._replace(runs_postfix=self.is_hot or self.holder == one.name) for one in self.nodes.values()]
        order = self.order or self.holder + "abc"
        facts = Facts(
            Settings("mx", "ip", 4, 1, 2, True, True),
            self.now,
            own,
            tuple(peers),
            lambda allowed: next((one for one in order if one in allowed), ""),
            self.holder,
            self.is_hot,
            Role.RUNNING if own.runs_postfix else Role.STOPPED,
            report=network and {"ip": network},
        )
        return facts._replace(**fields)

    def step(self, seconds=1, **fields):
        """Returns the new verdict, if any, and the actions that are no writes."""
        self.now += seconds
        self.decision = decide(self.facts(**fields), self.memory, self.now)
        self.memory, words = self.decision.memory, []
        for kind, subject, _, value in self.decision.actions:
            if kind not in FIELDS:
                words.append(f"{kind.name} {subject}")
            elif subject == "a":
                typed = {Do.SET_GRADE: int(value) if value.isdigit() else None, Do.SET_LASTING_BAN: bool(value)}
                self.set("a", **{FIELDS[kind]: typed.get(kind, value)})
                words += [value or "cleared"] * (kind is Do.SET_VERDICT)
        return ", ".join(words)

    def attempts(self, *faults, seconds=3):
        if self.memory == Memory():
            self.step()
        events = [self.step(seconds, attempt=Attempt(self.now + seconds, one)) for one in faults]
        return ", ".join(filter(None, events))

    def banned_seconds(self, seconds, own, other=SOUND):
        self.set("b", report=other and {"ip": other})
        count = 0
        for _ in range(seconds):
            self.step(network=own)
            if self.nodes["a"].verdict == "banned":
                count, self.holder = count + 1, "b"
        return count

    def skips_grace(self):
        return skips_grace(self.nodes["a"].verdict, self.nodes["a"].grade)


def facts_with(is_hot=False, names="ab", holder="a", order="", a=None, b=None, c=None, **fields):
    """`a`, `b` and `c` have the fields in which a node differs from a sound one."""
    scene = Scene(is_hot, names)
    scene.holder, scene.order = holder, order
    for name, changes in zip(names, (a, b, c)):
        scene.set(name, **(changes or {}))
    return scene.facts(**fields)
