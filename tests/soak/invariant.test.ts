/** The invariant, judged from real logs of both Debian releases. recordLogs.ts says what was done to the cluster in each. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe } from "node:test";
import { violations, type Run } from "../../soak/constraints/invariant";
import { readLogs } from "../../soak/constraints/log";
import { emptyProgram, type Constraint, type Program } from "../../soak/constraints/program";
import { describeViolation } from "../../soak/constraints/report";

const service = (name: string, agent = "ocf:pacemaker:Dummy") => ({
  name,
  primitives: [{ name, id: name, agent }],
  stickiness: 0,
});
const form = "class";

/** The configuration of the recording. */
const program: Program = {
  services: [
    { ...service("p_db", "ocf:pacemaker:Stateful"), clone: { name: "p_dbs", id: "p_dbs", promotable: true } },
    ...["p_fs", "p_web", "p_job"].map((name) => service(name)),
  ],
  constraints: [
    {
      name: "p_fs_with",
      form,
      kind: "colocation",
      services: ["p_db", "p_fs"],
      score: "INFINITY",
      withRole: "Promoted",
    },
    { name: "p_fs_after", form, kind: "order", services: ["p_db", "p_fs"], firstAction: "promote", isOptional: false },
    { name: "p_web_with", form, kind: "colocation", services: ["p_fs", "p_web"], score: "INFINITY" },
    { name: "p_web_after", form, kind: "order", services: ["p_fs", "p_web"], firstAction: "start", isOptional: false },
    { name: "p_job_ticket", form, kind: "ticket", services: ["p_job"], ticket: "east" },
  ],
};

const plus = (constraint: Constraint): Program => ({ ...program, constraints: [...program.constraints, constraint] });
const without = (name: string): Program => ({
  services: program.services.filter((one) => one.name !== name),
  constraints: program.constraints.filter((one) => one.name !== name && !one.services.includes(name)),
});

for (const suite of ["bookworm", "trixie"])
  describe(`the log of ${suite}`, () => {
    const log = (step: string) => readFileSync(join(__dirname, "logs", suite, `${step}.txt`), "utf8");
    const judged = (text: string, run: Partial<Run>) =>
      violations(
        { old: program, next: program, runningBefore: [], onlyDeletes: false, hasFault: false, ...run },
        readLogs([text]),
      );
    /** The node is left out where Pacemaker had a free choice. */
    const reasons = (step: string, run: Partial<Run> = {}) =>
      judged(log(step), run).map(({ action, reason }) => `${action}: ${reason}`.replace(/ on node-\d+/g, ""));

    test("has each start and promotion, with its node", () => {
      const actions = readLogs([log("create")]).actions.map(({ task, id, node }) => `${task} ${id} ${node}`);
      assert.deepEqual(actions.sort(), [
        "promote p_db node-02",
        "start p_db node-01",
        "start p_db node-02",
        "start p_db node-03",
        "start p_fs node-02",
        "start p_web node-02",
      ]);
    });

    test("a creation, a granted ticket and a failover keep the invariant", () => {
      assert.deepEqual(reasons("create", { old: emptyProgram() }), []);
      for (const step of ["grant", "failover"]) {
        assert.ok(readLogs([log(step)]).actions.length > 0);
        assert.deepEqual(reasons(step), []);
      }
    });

    test("a promotion needs to be allowed by only one of the programs", () => {
      const next = plus({
        name: "p_ban",
        form,
        kind: "location",
        services: ["p_db"],
        nodes: ["node-02"],
        score: "-INFINITY",
        role: "Promoted",
      });
      assert.deepEqual(reasons("create", { next }), []);
      assert.deepEqual(reasons("create", { old: emptyProgram(), next }), [
        "promote p_db: the new program forbids it: it is banned from node-02 (p_ban)",
      ]);
    });

    test("a start in the same transition as its dependency must wait for the confirmation", () => {
      const unconfirmed = log("create").replace(/.*\(p_fs_start_0 .*\n/, "");
      assert.deepEqual(
        judged(unconfirmed, { old: emptyProgram() }).map(({ reason }) => reason),
        ["the new program forbids it: p_fs must be started first (p_web_after)"],
      );
    });

    test("a resource may start when only its constraint is removed", () => {
      assert.deepEqual(reasons("remove-ticket-constraint", { next: without("p_job_ticket"), onlyDeletes: true }), []);
    });

    test("a resource that is deleted must not start without its ticket, even after a fault", () => {
      for (const hasFault of [false, true])
        assert.deepEqual(reasons("remove-ticket-constraint", { next: emptyProgram(), hasFault }), [
          "start p_job: the old program forbids it: the ticket east is not granted (p_job_ticket)",
        ]);
    });

    test("a resource that is deleted must not start on an allowed node after its constraint is removed", () => {
      const old = without("p_job_ticket");
      old.constraints.push({
        name: "p_job_ticket",
        form,
        kind: "location",
        services: ["p_job"],
        nodes: ["node-01"],
        score: "50",
      });
      const run = { old, next: without("p_job") };
      assert.deepEqual(reasons("remove-ticket-constraint", run), ["start p_job: it is being deleted"]);
      assert.deepEqual(reasons("remove-ticket-constraint", { ...run, hasFault: true }), []);
    });

    test("a destroy must not start what was stopped", () => {
      assert.deepEqual(reasons("grant", { next: emptyProgram(), onlyDeletes: true }), [
        "start p_job: it is being deleted",
      ]);
    });

    test("after a fault, a resource that is deleted may fail over until it is disabled", () => {
      const run = { next: emptyProgram(), onlyDeletes: true, hasFault: true };
      assert.deepEqual(reasons("failover", run), []);
      assert.deepEqual(reasons("disable-and-enable", { ...run, old: without("p_job_ticket") }), [
        "start p_job: it is being deleted",
      ]);
    });

    test("a dependent must not start while its dependency is replaced", () => {
      const next = structuredClone(program);
      next.services[1] = service("p_fs", "ocf:heartbeat:Dummy");
      next.constraints = next.constraints.slice(2);
      const [first, ...others] = judged(log("replace-agent"), { next });
      const forbids =
        "program forbids it: p_fs is not placed on node-0. \\(p_web_with\\), p_fs must be started first \\(p_web_after\\)";
      assert.match(first!.reason, new RegExp(`^the old ${forbids}; the new ${forbids}$`));
      assert.match(describeViolation(first!), /Initiating start operation p_web_start_0/);
      // The primitive with the new agent is not the one that is deleted, and only the new program governs it.
      assert.ok(log("replace-agent").includes("Initiating start operation p_fs_start_0"));
      assert.deepEqual(
        others.filter(({ action }) => action.includes("p_fs")),
        [],
      );
    });

    test("a start whose decision cannot be read is reported", () => {
      const text = log("grant").replace(/Actions: Start/g, "Plan: start");
      assert.deepEqual(
        judged(text, {}).map(({ reason }) => reason),
        ["the scheduler's lines about it were not understood"],
      );
    });
  });

test("the node of a moved instance is found if its role follows the node", () => {
  const log = [
    "pacemaker-schedulerd[58] notice: Actions: Move  p_db:1  ( node-02 -> node-01 Unpromoted )",
    "pacemaker-schedulerd[58] notice: Calculated transition 6",
    "pacemaker-controld[59] info: Processing graph 6",
    "pacemaker-controld[59] notice: Initiating start operation p_db_start_0 on node-01",
  ].map((line) => `Dec 27 10:34:38.737 node-02 ${line}`);
  assert.deepEqual(readLogs([log.join("\n")]).actions[0]!.situation.placed, [
    { id: "p_db", node: "node-01", isPromoted: false },
  ]);
});
