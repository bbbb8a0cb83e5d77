/** The decisions of the health check's agent, on Python 3.6 and on the node "a" of a simulated cluster. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

const primitive = (id: string): string => `<primitive id="${id}" class="systemd" type="${id}"><meta_attributes>
  <nvpair name="migration-threshold" value="1"/><nvpair name="failure-timeout" value="60s"/></meta_attributes></primitive>`;
const group = (...ids: string[]): string =>
  `<resources><group id="g">${ids.map(primitive).join("")}</group></resources>`;
const clones = `<resources>${["dovecot", "mx"].map((id) => `<clone id="${id}-clone">${primitive(id)}</clone>`).join("")}</resources>`;
const colocation = `<constraints><rsc_colocation rsc="mx-clone" with-rsc="dovecot-clone" score="INFINITY"/></constraints>`;

const initialFacts = {
  check: "smtp_check",
  configuration: group("mx"),
  nodes: "ab",
  timeOfDay: 1e9,
  /** The nodes that run Postfix. */
  runsOn: "a",
  /** The results of the two nodes. */
  a: "",
  b: "",
  answers: true,
  acceptsMail: false,
  /** What only the intake test finds: a key of CAUSES in healthCheckAgent.py. */
  cause: "",
  /** What the findings of "b" have. */
  causeOnB: "",
  /** Dovecot's fail count. */
  failCount: "",
  othersCanServe: true,
  /** The node with the address, which only the alerts ask for. */
  ipOn: "",
  hasStuckMail: false,
  /** Dovecot's role in Pacemaker, its state in systemd, and the time since its start. */
  dovecot: "Started",
  unit: "active",
  unitSeconds: 100,
  /** The question about on-fail whose answer is "yes". */
  onFail: "",
};

type Facts = Partial<typeof initialFacts>;

/** What changes before a monitor, and what the monitor then does. `minutes` is the time since the previous monitor. */
type Step = [changes: Facts & { minutes?: number; afterProbe?: Facts }, events: string];

function scenario(title: string, facts: Facts, ...steps: Step[]): void {
  test(title, needsPython36, async () => {
    const [first, ...later] = steps.map(([changes]) => changes);
    const input = JSON.stringify([{ ...initialFacts, ...facts, ...first }, ...later]);
    const argv = ["-B", join(__dirname, "healthCheckAgent.py")];
    const output = execFileSync(await ensurePython36(console.log), argv, {
      input,
      encoding: "utf8",
      env: { PYTHONPATH: agentPath },
    });
    assert.deepEqual(
      output.split("\n").slice(0, -1),
      steps.map(([, events]) => events),
    );
  });
}

const hot = { configuration: clones, runsOn: "ab", b: "passed", answers: false };
const banned = "probe failing probe banned";

scenario(
  "hot: a node is banned until the check passes there, and Postfix is restarted once",
  hot,
  [{}, `${banned} report mx`],
  [{ runsOn: "b" }, ""],
  [{ runsOn: "ab", minutes: 60 }, "probe"],
  [{ b: "failed" }, "probe findings"],
  [{ answers: true }, "probe passed"],
);

scenario(
  "hot: the ban is lifted only for as long as no other node can serve",
  { ...hot, a: "banned" },
  [{ runsOn: "a", b: "", othersCanServe: false }, "probe failed"],
  [{ runsOn: "" }, ""],
  [{ runsOn: "b", b: "passed", othersCanServe: true }, "banned"],
);

for (const onFail of ["fences", "differs"])
  scenario(`hot: only the address moves if the on-fail of a report ${onFail}`, hot, [{ onFail }, banned]);

const coldFailure: Step = [{ runsOn: "a", b: "", answers: false }, banned];
const coldBan = (minutes: number): Step[] => [
  coldFailure,
  [{ runsOn: "b", b: "passed", minutes: minutes - 1 }, ""],
  [{ minutes: 2 }, "cleared"],
];
const coldPass: Step = [{ runsOn: "a", b: "", answers: true }, "probe passed"];

scenario(
  "cold: each ban is twice as long, until the check has passed for ten minutes",
  {},
  ...coldBan(10),
  ...coldBan(20),
  coldPass,
  ...coldBan(40),
  coldPass,
  [{ minutes: 11 }, "probe"],
  ...coldBan(10),
);

scenario(
  "cold: a ban that an operator lifts does not count",
  {},
  coldFailure,
  [{ a: "", runsOn: "b" }, ""],
  ...coldBan(10),
);

scenario("a ban ends also if crm_mon hides the attribute", { check: "standby-mx_check" }, ...coldBan(10));

for (const [place, configuration] of [
  ["an earlier member", group("dovecot", "mx")],
  ["a later member", group("mx", "dovecot")],
  ["a colocated clone", clones + colocation],
] as const)
  scenario(
    `no dialogue while ${place} is not ready`,
    { configuration },
    [{ dovecot: "Stopped" }, ""],
    [{ dovecot: "Starting" }, ""],
    [{ dovecot: "Started", unitSeconds: 1 }, ""],
    [{ unitSeconds: 11 }, "probe passed"],
    [{ unit: "failed" }, "cleared"],
    [{ unit: "active", answers: false, afterProbe: { unit: "failed" } }, "probe failing"],
  );

scenario(
  "a member that stays stopped does not turn the check off",
  { configuration: group("mx", "dovecot") },
  [{ dovecot: "Stopped" }, ""],
  [{ minutes: 3 }, "probe passed"],
  [{}, "probe"],
  [{ dovecot: "Starting" }, "cleared"],
  [{ dovecot: "Stopped" }, "probe passed"],
);

scenario("an unrelated resource does not delay the check", { configuration: clones }, [
  { dovecot: "Stopped" },
  "probe passed",
]);

const required = { configuration: clones + colocation, acceptsMail: true };
const lastNode = { runsOn: "a", b: "", othersCanServe: false };
const gaveUp = "probe failing probe failed";

scenario("without acceptsMail, a full queue passes", { cause: "queue" }, [{}, "probe passed"]);

scenario("hot: a full queue moves the address, and Postfix goes on delivering", { ...hot, ...required }, [
  { cause: "queue" },
  banned,
]);

scenario(
  "hot: a hung required service is restarted in the place of Postfix, also on a banned node",
  { ...hot, ...required, cause: "dovecot" },
  [{}, `${banned} report dovecot`],
  [{}, "probe probe report dovecot"],
);

scenario(
  "a hung required service is restarted on the last node, with a pause if that does not help",
  { ...lastNode, configuration: group("dovecot", "mx"), acceptsMail: true, cause: "dovecot" },
  [{}, `${gaveUp} report dovecot`],
  [{}, "probe probe report dovecot"],
  [{}, "probe probe report dovecot"],
  [{}, "probe probe"],
  [{ minutes: 11 }, "probe probe report dovecot"],
);

scenario("a hung service that Postfix does not require is left alone", { ...lastNode, configuration: clones }, [
  { acceptsMail: true, cause: "dovecot" },
  gaveUp,
]);

scenario("a full spool moves nothing, because it would move along", { acceptsMail: true }, [
  { cause: "spool" },
  gaveUp,
]);

scenario(
  "hot: a crashed service is retried at once, but only if no other node can serve",
  { configuration: clones + colocation, runsOn: "b", dovecot: "Stopped", failCount: "1" },
  [{}, ""],
  [{ runsOn: "", othersCanServe: false }, "cleanup dovecot"],
  [{ dovecot: "Stopping" }, ""],
  [{ dovecot: "Stopped", failCount: "INFINITY" }, ""],
);

scenario(
  "cold: a passive node is banned for as long as its queue is full",
  { acceptsMail: true, runsOn: "b", b: "passed" },
  [{}, "probe"],
  [{ cause: "queue" }, "probe banned"],
  [{ minutes: 60, b: "failed" }, "probe findings"],
  [{ cause: "" }, "probe cleared"],
  [{ cause: "queue" }, "probe banned"],
  [{ runsOn: "", othersCanServe: false }, "failed no-findings"],
);

scenario(
  "cold: a fault that the other node has too moves nothing, until that node is rid of it",
  { acceptsMail: true, cause: "database", causeOnB: "database" },
  [{}, gaveUp],
  [{ causeOnB: "" }, "probe probe probe banned"],
);

scenario(
  "cold: a hung service that moves with Postfix moves it, whatever the other node finds",
  { acceptsMail: true, configuration: group("dovecot", "mx"), cause: "dovecot", causeOnB: "dovecot" },
  [{}, banned],
);

scenario(
  "hot: the pass of another node does not count if the same table is broken there",
  { ...hot, answers: true, acceptsMail: true, cause: "header_checks", causeOnB: "header_checks" },
  [{}, gaveUp],
  [{ causeOnB: "" }, "probe failing probe probe banned"],
);

scenario(
  "cold: a standby whose table fails is only suspected, and is banned only while another standby can be used",
  { acceptsMail: true, runsOn: "b", b: "passed", cause: "header_checks" },
  [{}, "probe suspected"],
  [{ nodes: "abc" }, "probe banned"],
  [{ b: "failed" }, "probe suspected findings"],
  [{ cause: "" }, "probe cleared findings"],
);

scenario(
  "cold: a hung Postfix moves to a suspected standby, and may come back if it fails there",
  { acceptsMail: true, answers: false, b: "suspected", causeOnB: "header_checks" },
  [{}, banned],
  [{ runsOn: "b", b: "failed", answers: true }, "probe cleared findings"],
);

scenario(
  "cold: a node stays banned for as long as it has the fault for which Postfix has left it",
  { acceptsMail: true, cause: "header_checks" },
  [{}, "probe failing probe probe banned"],
  [{ runsOn: "b", b: "passed", minutes: 60 }, "probe"],
  [{ cause: "" }, "probe cleared"],
);

scenario(
  "cold: a change of the clock neither ends nor prolongs a ban",
  {},
  coldFailure,
  [{ runsOn: "b", b: "passed", timeOfDay: 9e9 }, ""],
  [{ timeOfDay: 1, minutes: 11 }, "cleared"],
);

scenario(
  "a node publishes its findings only while the check fails on the node with Postfix",
  { runsOn: "b", b: "passed" },
  [{}, ""],
  [{ b: "failing" }, "findings"],
  [{ b: "failed" }, ""],
  [{ b: "passed" }, "no-findings"],
);

scenario(
  "alerts: once a minute, the node with the address reports that no other could serve, and each its stuck mail",
  { ...hot, answers: true, acceptsMail: true, a: "passed", ipOn: "a" },
  [{}, "probe"],
  [{ minutes: 1 }, "probe"],
  [{ othersCanServe: false }, "probe"],
  [{ minutes: 1 }, "probe no-standby"],
  [{ minutes: 1, othersCanServe: true, b: "banned", hasStuckMail: true }, "probe no-standby stuck-mail"],
  [{ minutes: 1, othersCanServe: true, b: "suspected", hasStuckMail: true }, "probe no-standby stuck-mail"],
  [{ minutes: 1, ipOn: "b" }, "probe stuck-mail"],
  [{ minutes: 1, acceptsMail: false }, "probe"],
);
