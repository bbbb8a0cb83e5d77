/** The inputs prefers, avoids, with and after, which declare constraints on a resource. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { type Lab } from "../../../lab";
import {
  cib,
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { one } from "../harness/xml";
import { Operations } from "../life/operations";
import { makeUnit } from "../life/programs";

const names = ["a", "b", "c", "d"];

async function makeUnits(t: TestContext, lab: Lab): Promise<void> {
  for (const name of names) await makeUnit(t, lab, `placed-${name}`);
}

/** Returns the starts and stops in order and without clone instance numbers, such as "start a node-03". */
async function startsAndStops(operations: Operations): Promise<string[]> {
  return (await operations.words()).map((line) => line.replace(/:\d+ /, " "));
}

const primitive = (name: string, more = "") =>
  `const ${name} = new pacemaker.Primitive("${name}", { connection, agent: "systemd:placed-${name}", ${more} });\n`;

const placed =
  primitive("a", `prefers: { node: "node-03", score: 50 }, avoids: "node-01"`) +
  primitive("b", "with: a, after: a.resourceId") +
  primitive("c", `group: "g"`) +
  `new pacemaker.ResourceGroup("g", { connection, members: [c.resourceId], with: { resource: a, score: -100 }, ` +
  `after: [{ resource: b, kind: "Optional" }] });\n` +
  primitive("d") +
  `new pacemaker.Clone("d-clone", { connection, resource: d, after: a, avoids: ["node-02"] });\n`;

/** Returns the attributes of each constraint, by id. */
async function constraints(lab: Lab): Promise<Record<string, string>> {
  return Object.fromEntries(
    one(await cib(lab), "constraints").children.map(({ attributes }) => {
      const { id, ...rest } = attributes;
      return [
        id!,
        Object.entries(rest)
          .map(([name, value]) => `${name}=${value}`)
          // pcs writes the default action explicitly.
          .filter((text) => !text.endsWith("-action=start"))
          .sort()
          .join(" "),
      ];
    }),
  );
}

const expected = {
  "location-a-node-03-50": "node=node-03 rsc=a score=50",
  "location-a-node-01--INFINITY": "node=node-01 rsc=a score=-INFINITY",
  "colocation-b-a-INFINITY": "rsc=b score=INFINITY with-rsc=a",
  "order-a-b-mandatory": "first=a then=b",
  "colocation-g-a--100": "rsc=g score=-100 with-rsc=a",
  "order-b-g-Optional": "first=b kind=Optional then=g",
  "order-a-d-clone-mandatory": "first=a then=d-clone",
  "location-d-clone-node-02--INFINITY": "node=node-02 rsc=d-clone score=-INFINITY",
};

for (const suite of suitesOr("bookworm"))
  onFileCluster(suite, "placement inputs", (lab) => {
    test("apply from the first start until the resources are deleted", async (t) => {
      await makeUnits(t, lab());
      const creation = await Operations.watch(lab());
      const before = await configuration(lab());
      const project = await makeProject(t, lab(), { program: placed });
      succeeded(await project.up());
      assert.deepEqual(await constraints(lab()), expected);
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

      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // A deleted constraint is shown as drift and restored, without restarting anything.
      await onNode(lab(), ...(["node-01", "pcs", "constraint", "delete"] as const), "order-b-g-Optional");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /g-after-b/);
      succeeded(await project.up(["--refresh"]));
      assert.deepEqual(await constraints(lab()), expected);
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

    test("adopt the constraints that pcs created, follow changes, and refuse invalid values", async (t) => {
      await makeUnits(t, lab());
      for (const words of [
        ...names.map((name) => `resource create ${name} systemd:placed-${name} --disabled`),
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
        await onNode(lab(), "node-01", "pcs", ...words.split(" "));
      await onNode(lab(), "node-01", "crm_resource", "--wait");
      const version = await epoch(lab());
      const operations = await Operations.watch(lab());
      const project = await makeProject(t, lab(), { program: placed });
      succeeded(await project.up());
      assert.equal(await epoch(lab()), version);
      nothingChanged(await project.refresh(["--expect-no-changes"]));

      // Changing or removing placement inputs changes only the constraints.
      project.writeProgram(
        placed
          .replace("score: 50", "score: 60")
          .replace(`, avoids: ["node-02"]`, "")
          .replace("with: a, after: a.resourceId", "with: a, after: [a]"),
      );
      succeeded(await project.up());
      const { "location-a-node-03-50": gone, "location-d-clone-node-02--INFINITY": away, ...kept } = expected;
      void [gone, away];
      assert.deepEqual(await constraints(lab()), { ...kept, "location-a-node-03-60": "node=node-03 rsc=a score=60" });
      assert.deepEqual(await startsAndStops(operations), ["start d node-02"]);

      // The preview refuses invalid inputs, and the CIB does not change.
      const now = await epoch(lab());
      for (const [program, words] of [
        [primitive("e", `group: "g", prefers: "node-01"`), "e: prefers cannot be set on a member of a group"],
        [primitive("e", `avoids: { node: "node-01", score: -5 }`), "e: avoids has the score -5 for node-01"],
        [
          primitive("e", `resourceId: a.resourceId.apply((id) => id + "e"), after: a`),
          "e: after needs a resourceId that is a plain string, not an Output",
        ],
        [
          primitive("e", `after: a.resourceId.apply((id) => id)`),
          "e: after needs resources whose id is known immediately",
        ],
        [primitive("e", `prefers: { node: "node-01", score: "much" }`), `score is "much", but must be a score`],
      ] as const) {
        project.writeProgram(placed + program);
        failedWith(await project.preview(), words);
      }
      assert.equal(await epoch(lab()), now);
      project.writeProgram(placed);
      succeeded(await project.destroy());
    });
  });
