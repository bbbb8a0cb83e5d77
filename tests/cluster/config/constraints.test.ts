/** The four constraint types and the inputs prefers, avoids, with and after, compared with what pcs creates. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  cib,
  configuration,
  epoch,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  statuses,
  succeeded,
} from "../../../harness/cluster";
import { one } from "../../../harness/cluster/xml";
import { Operations } from "../../../harness/life/operations";
import { assertRefused, assertUpToDate, constraint, deploy, dummies, dummy, shell } from "./helpers";

const rule = "#uname eq node-03 or (defined x and not_defined y)";

/** One constraint of each type and form. */
const declared = (score: string, kind = "Optional") =>
  dummies("a", "b", "c", "d") +
  constraint("Location", "near", `resource: a, node: "node-01", score: ${score}`) +
  constraint("Location", "ruled", `resource: a.resourceId, rule: "${rule}", score: "-INFINITY"`) +
  constraint("Colocation", "beside", `resource: b, withResource: a, score: 500`) +
  constraint("Colocation", "all", `sets: [{ resources: [c, d], sequential: false }], score: 10`) +
  constraint("Order", "then", `first: a, then: "b", kind: "${kind}"`) +
  constraint("Order", "sets", `sets: [{ resources: [a, b], sequential: false }, { resources: [c] }]`) +
  constraint("Ticket", "berlin", `ticket: "berlin", resource: d, lossPolicy: "freeze"`);

/** Renders each constraint and its children as one line, without the ids of the children. */
async function constraints(lab: Lab): Promise<Record<string, string>> {
  const render = (element: ReturnType<typeof one>, isPart = true): string => {
    const { id, ...attributes } = element.attributes;
    const words = Object.entries(attributes)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => `${name}=${value}`);
    const name = element.name === "resource_ref" ? id : element.name;
    const inner = element.children.map((child) => render(child));
    return [...(isPart ? [name] : []), ...words, ...inner.map((text) => `(${text})`)].join(" ");
  };
  return Object.fromEntries(
    one(await cib(lab), "constraints").children.map((element) => [element.attributes.id!, render(element, false)]),
  );
}

const expected = {
  near: "node=node-01 rsc=a score=100",
  ruled:
    "rsc=a (rule boolean-op=or score=-INFINITY (expression attribute=#uname operation=eq value=node-03) " +
    "(rule boolean-op=and (expression attribute=x operation=defined) (expression attribute=y operation=not_defined)))",
  beside: "rsc=b score=500 with-rsc=a",
  all: "score=10 (resource_set sequential=false (c) (d))",
  then: "first=a kind=Optional then=b",
  sets: "(resource_set sequential=false (a) (b)) (resource_set (c))",
  berlin: "loss-policy=freeze rsc=d ticket=berlin",
};

/** Returns the starts and stops in order and without clone instance numbers, such as "start a node-03". */
async function startsAndStops(operations: Operations): Promise<string[]> {
  return (await operations.words()).map((line) => line.replace(/:\d+ /, " "));
}

const placed =
  dummy("a", `prefers: { node: "node-03", score: 50 }, avoids: "node-01"`) +
  dummy("b", "with: a, after: a.resourceId") +
  dummy("c", `group: "g"`) +
  `new pacemaker.ResourceGroup("g", { connection, members: [c.resourceId], with: { resource: a, score: -100 }, ` +
  `after: [{ resource: b, kind: "Optional" }] });\n` +
  dummy("d") +
  `new pacemaker.Clone("d-clone", { connection, resource: d, after: a, avoids: ["node-02"] });\n`;

/** Like `constraints`, without the default actions, which pcs writes explicitly. */
async function placements(lab: Lab): Promise<Record<string, string>> {
  const entries = Object.entries(await constraints(lab));
  return Object.fromEntries(entries.map(([id, text]) => [id, text.replace(/ \w+-action=start/g, "")]));
}

const placedConstraints = {
  "location-a-node-03-50": "node=node-03 rsc=a score=50",
  "location-a-node-01--INFINITY": "node=node-01 rsc=a score=-INFINITY",
  "colocation-b-a-INFINITY": "rsc=b score=INFINITY with-rsc=a",
  "order-a-b-mandatory": "first=a then=b",
  "colocation-g-a--100": "rsc=g score=-100 with-rsc=a",
  "order-b-g-Optional": "first=b kind=Optional then=g",
  "order-a-d-clone-mandatory": "first=a then=d-clone",
  "location-d-clone-node-02--INFINITY": "node=node-02 rsc=d-clone score=-INFINITY",
};

async function createDisabledDummies(lab: Lab): Promise<void> {
  for (const id of ["a", "b", "c", "d"]) await shell(lab, `pcs resource create ${id} ocf:pacemaker:Dummy --disabled`);
}

onFileCluster(oneSuite("bookworm"), "constraints", (lab) => {
  test("creates, updates, repairs, replaces and deletes constraints", async (t) => {
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program: declared("100") });
    succeeded(await project.up());
    assert.deepEqual(await constraints(lab()), expected);
    const found = await statuses(lab());
    assert.deepEqual(found.get("a")?.nodes, ["node-01"]);
    assert.equal(found.get("c")?.role, "Started");
    // Nobody has granted the ticket.
    assert.equal(found.get("d")?.role, "Stopped");
    await assertUpToDate(project);

    await deploy(project, declared(`"-INFINITY"`, "Serialize"));
    const changed = { ...expected, near: "node=node-01 rsc=a score=-INFINITY", then: "first=a kind=Serialize then=b" };
    assert.deepEqual(await constraints(lab()), changed);

    // Drift in declared values is shown and repaired. Values that an operator added are kept.
    await shell(
      lab(),
      `cibadmin --modify --xml-text '<rsc_colocation id="beside" node-attribute="rack" score="1"/>'
       cibadmin --delete --xml-text '<rsc_order id="then"/>'`,
    );
    succeeded(await project.up(["--refresh"]));
    assert.deepEqual(await constraints(lab()), {
      ...changed,
      beside: "node-attribute=rack rsc=b score=500 with-rsc=a",
    });

    // A constraint can change its form under the same id. A new id replaces it.
    const { changes } = await deploy(
      project,
      dummies("a", "b", "c", "d") +
        constraint("Location", "near", `resource: b, rule: "date gt 2030-01-01", score: 5`) +
        constraint("Order", "then", `resourceId: "later", first: a, then: b`),
    );
    assert.equal(changes.replace, 1);
    assert.deepEqual(await constraints(lab()), {
      near: "rsc=b (rule boolean-op=and score=5 (date_expression operation=gt start=2030-01-01))",
      later: "first=a then=b",
    });
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
  });

  test("adopts constraints that pcs created, and refuses equivalent or differing ones", async (t) => {
    await createDisabledDummies(lab());
    for (const words of [
      "constraint location a prefers node-01=50",
      "constraint location b avoids node-02",
      "constraint location b rule constraint-id=office score=7 date-spec hours=9-16 weekdays=1-5",
      "constraint location a rule constraint-id=pinged score=-INFINITY pingd lt integer 1 or not_defined pingd",
      "constraint colocation add b with a id=beside",
      "constraint order start a then start b id=then",
      "constraint order set a b sequential=false set c d require-all=false setoptions id=sets kind=Serialize",
      "constraint colocation set a b set c setoptions id=all score=200",
      "constraint ticket add berlin a loss-policy=stop id=ticket",
      "constraint ticket set c d setoptions ticket=bonn id=tickets",
    ])
      await shell(lab(), `pcs ${words}`);
    const hand =
      dummies("a", "b", "c", "d") +
      constraint("Location", "location-a-node-01-50", `resource: a, node: "node-01", score: 50`) +
      constraint(
        "Location",
        "away",
        `resourceId: "location-b-node-02--INFINITY", resource: b, node: "node-02", score: "-INFINITY"`,
      ) +
      constraint("Location", "office", `resource: b, rule: "date-spec hours=9-16 weekdays=1-5", score: 7`) +
      constraint(
        "Location",
        "pinged",
        `resource: a, rule: "pingd lt integer 1 or not_defined pingd", score: "-INFINITY"`,
      ) +
      constraint("Colocation", "beside", `resource: b, withResource: a`) +
      constraint("Order", "then", `first: a, then: b`) +
      constraint(
        "Order",
        "sets",
        `sets: [{ resources: [a, b], sequential: false }, { resources: [c, d], requireAll: false }], kind: "Serialize"`,
      ) +
      constraint("Colocation", "all", `sets: [{ resources: [a, b] }, { resources: [c] }], score: 200`) +
      constraint("Ticket", "ticket", `ticket: "berlin", resource: a, lossPolicy: "stop"`) +
      constraint("Ticket", "tickets", `ticket: "bonn", sets: [{ resources: [c, d] }]`);
    const version = await epoch(lab());
    const project = await makeProject(t, lab(), { program: hand });
    succeeded(await project.up());
    nothingChanged(await project.refresh(["--expect-no-changes"]));
    assert.equal(await epoch(lab()), version);

    await shell(lab(), "pcs constraint order start c then stop d id=hand");
    await assertRefused(project, [
      [
        hand + constraint("Order", "other", `first: a, then: b`),
        "other: the cluster already has an equivalent constraint, then",
      ],
      [
        hand + constraint("Order", "hand", `first: c, then: d`),
        "its then-action is stop, but the program declares start",
        `or set adopt to "update" to adopt and change it`,
      ],
    ]);
    await deploy(
      project,
      hand + constraint("Order", "hand", `first: c, then: d, thenAction: "start", adopt: "update"`),
    );
    assert.match((await constraints(lab())).hand!, /first=c .*then=d then-action=start/);
  });

  test("placement inputs apply from the first start until the resources are deleted", async (t) => {
    const creation = await Operations.watch(lab());
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program: placed });
    succeeded(await project.up());
    assert.deepEqual(await placements(lab()), placedConstraints);
    const starts = await startsAndStops(creation);
    const repair = await Operations.watch(lab());

    const at = (line: string) => {
      const found = starts.indexOf(line);
      assert.notEqual(found, -1, `${line}: ${starts.join("; ")}`);
      return found;
    };
    const c = (await statuses(lab())).get("c")!.nodes[0]!;
    assert.notEqual(c, "node-03");
    assert.ok(at("start a node-03") < at("start b node-03"));
    assert.ok(at("start a node-03") < at("start d node-01"));
    assert.ok(at("start a node-03") < at("start d node-03"));
    at(`start c ${c}`);
    assert.equal(starts.length, 5, starts.join("; "));

    // A deleted constraint is restored, without restarting anything.
    await shell(lab(), `cibadmin --delete --xml-text '<rsc_order id="order-b-g-Optional"/>'`);
    const { changes } = succeeded(await project.up(["--refresh"]));
    assert.equal(changes.create, 1);
    assert.deepEqual(await placements(lab()), placedConstraints);
    assert.deepEqual(await startsAndStops(repair), []);

    const deletion = await Operations.watch(lab());
    succeeded(await project.destroy());
    const ends = await startsAndStops(deletion);
    const last = (line: string) => {
      const found = ends.lastIndexOf(line);
      assert.notEqual(found, -1, `${line}: ${ends.join("; ")}`);
      return found;
    };
    // During the deletion, the clone does not start on the node that it avoids.
    const cloneStarts = ends.filter((line) => line.startsWith("start d "));
    assert.deepEqual(cloneStarts, []);
    // Everything that is ordered after a has stopped for the last time before a stops.
    const a = ends.findIndex((line) => line.startsWith("stop a "));
    for (const one of ["b node-03", "d node-01", "d node-03"]) assert.ok(last(`stop ${one}`) < a, ends.join("; "));
    assert.deepEqual(
      ends.slice(a).filter((line) => / [abd] /.test(line)),
      ["stop a node-03"],
    );
    assert.equal(await configuration(lab()), before);
  });

  test("placement inputs adopt the constraints that pcs created, and follow changes", async (t) => {
    await createDisabledDummies(lab());
    for (const words of [
      "resource group add g c",
      "resource clone d",
      "constraint location a prefers node-03=50",
      "constraint location a avoids node-01",
      "constraint colocation add b with a",
      "constraint order a then b",
      "constraint colocation add g with a -100",
      "constraint order b then g kind=Optional",
      "constraint order a then d-clone",
      "constraint location d-clone avoids node-02",
      "resource enable a b c d",
    ])
      await shell(lab(), `pcs ${words}`);
    const version = await epoch(lab());
    const operations = await Operations.watch(lab());
    const project = await makeProject(t, lab(), { program: placed });
    succeeded(await project.up());
    assert.equal(await epoch(lab()), version);

    // Changing or removing placement inputs changes only the constraints.
    project.writeProgram(
      placed
        .replace("score: 50", "score: 60")
        .replace(`, avoids: ["node-02"]`, "")
        .replace("with: a, after: a.resourceId", "with: a, after: [a]"),
    );
    succeeded(await project.up());
    const kept = Object.entries(placedConstraints).filter(([id]) => !/^location-(a-node-03|d-clone)/.test(id));
    assert.deepEqual(await placements(lab()), {
      ...Object.fromEntries(kept),
      "location-a-node-03-60": "node=node-03 rsc=a score=60",
    });
    assert.deepEqual(await startsAndStops(operations), ["start d node-02"]);
  });
});
