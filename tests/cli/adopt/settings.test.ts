/** Tests which cluster settings and node attributes adopt declares. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { adoptCib } from "../../../provider/src/cli/adopt";
import { isDeclaration, type ConvertedObject } from "../../../provider/src/cli/adopt/declaration";
import { existsInCluster, selectObjects, findUnknownIds } from "../../../provider/src/cli/adopt/select";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../../pacemaker/model/fixtures";
import { primitive } from "./primitives";

const pairs = (id: string, values: Record<string, string>) =>
  Object.entries(values)
    .map(([name, value], index) => `<nvpair id="${id}-${index}" name="${name}" value="${value}"/>`)
    .join("");

interface Parts {
  resources?: string;
  /** By node: its attributes. */
  nodes?: Record<string, Record<string, string>>;
  utilization?: Record<string, string>;
  properties?: Record<string, string>;
  /** Those that hold at certain times. */
  ruled?: Record<string, string>;
  /** What stands beside the sections that each cluster has. */
  more?: string;
}

function cibOf({ resources = "", nodes = {}, utilization = {}, properties = {}, ruled = {}, more = "" }: Parts) {
  const rule = `<rule id="night-rule" score="0"><date_expression id="night-date" operation="lt" end="2199-01-01"/></rule>`;
  const night =
    Object.keys(ruled).length === 0
      ? ""
      : `<cluster_property_set id="night">${rule}${pairs("night", ruled)}</cluster_property_set>`;
  const elements = Object.entries(nodes).map(
    ([name, values], index) =>
      `<node id="${index + 1}" uname="${name}"><instance_attributes id="nodes-${index}">${pairs(`nodes-${index}`, values)}</instance_attributes>` +
      `<utilization id="use-${index}">${pairs(`use-${index}`, utilization)}</utilization></node>`,
  );
  return parseCib(
    cibWith(resources)
      .replace(/<nodes>[^]*<\/nodes>/, `<nodes>${elements.join("")}</nodes>`)
      .replace(
        /<cluster_property_set[^]*<\/cluster_property_set>/,
        `<cluster_property_set id="cib-bootstrap-options">${pairs("property", properties)}</cluster_property_set>${night}`,
      )
      .replace(/<rsc_defaults>[^]*<\/rsc_defaults>/, "")
      .replace("</configuration>", `${more}</configuration>`),
  );
}

/** What is declared, with what is left of it, and what is not. */
function foundIn(parts: Parts): unknown[] {
  const { sections, undeclared } = adoptCib(cibOf(parts), new Map());
  const declared = sections.flatMap(({ declarations }) => declarations);
  return [...declared, ...undeclared].map((one: ConvertedObject) =>
    isDeclaration(one) ? [one.id, one.inputs, ...one.left] : `${one.id} ${one.why}`,
  );
}

test("does not declare values that resource agents set", () => {
  assert.deepEqual(
    foundIn({
      nodes: {
        "node-01": {
          "pgsql-data-status": "LATEST",
          "master-db": "1001",
          lpa_ha1_lpt: "30",
          hana_ha1_site: "one",
          "azure-events-az_curNodeState": "AVAILABLE",
          "db2hadr-a_b_c_reint": "0",
          "rmq-node-attr-last-known-rabbitmq": "rabbit@node-01",
          rack: "a",
        },
        "node-02": { "pgsql-data-status": "STREAMING|SYNC", standby: "on" },
      },
      properties: { "maintenance-mode": "false", redis_REPL_INFO: "node-01", hana_ha1_site_srHook_one: "PRIM" },
    }),
    [
      [
        "node-01",
        { node: "node-01", attributes: { rack: "a" } },
        "pgsql-data-status, master-db, lpa_ha1_lpt, hana_ha1_site, azure-events-az_curNodeState, db2hadr-a_b_c_reint, rmq-node-attr-last-known-rabbitmq, which a resource agent sets",
      ],
      "properties has maintenance-mode=false, which is controlled by the operator; redis_REPL_INFO, hana_ha1_site_srHook_one, which a resource agent sets",
      "node-02 has standby=on, which is controlled by the operator; pgsql-data-status, which a resource agent sets",
    ],
  );
});

test("omits only the properties that a rule also sets", () => {
  const properties = { "no-quorum-policy": "stop", "batch-limit": "4" };
  assert.deepEqual(foundIn({ properties, ruled: { "batch-limit": "9" } }), [
    ["properties", { properties: { "no-quorum-policy": "stop" } }, "batch-limit, which a rule sets too"],
    "night applies only while its rule matches",
  ]);
});

test("omits node utilization that an agent measures", () => {
  const parts = { nodes: { "node-01": {} }, utilization: { cpu: "4", disks: "2" } };
  assert.deepEqual(foundIn(parts), [["node-01", { node: "node-01", utilization: { cpu: 4, disks: 2 } }]]);
  const resources = primitive("measure", "ocf:heartbeat:NodeUtilization");
  const [declared] = foundIn({ ...parts, resources });
  assert.deepEqual(declared, [
    "node-01",
    { node: "node-01", utilization: { disks: 2 } },
    "cpu, which a resource agent sets",
  ]);
});

test("omits the utilization of a virtual machine if its agent measures it", () => {
  const cpu = "cpu, which a resource agent sets";
  for (const [agent, options, declared, ...left] of [
    ["VirtualDomain", {}, { disks: 2 }, cpu],
    ["VirtualDomain", { autoset_utilization_cpu: "no" }, { cpu: 4, disks: 2 }],
    ["Xen", {}, { cpu: 4, disks: 2 }],
    ["Xen", { autoset_utilization_cpu: "yes" }, { disks: 2 }, cpu],
    ["Dummy", {}, { cpu: 4, disks: 2 }],
  ] as const) {
    const use = `<utilization id="use">${pairs("use", { cpu: "4", disks: "2" })}</utilization>`;
    const resources = primitive("vm", `ocf:heartbeat:${agent}`, { options }).replace(
      "</primitive>",
      `${use}</primitive>`,
    );
    const [[, inputs, ...parts]] = foundIn({ resources }) as [[string, { utilization: unknown }, ...string[]]];
    assert.deepEqual([inputs.utilization, ...parts], [declared, ...left]);
  }
});

test("declares a node whose name begins with a digit", () => {
  const rack = { rack: "a" };
  const nodes = { "2nd": rack, "node-2nd": rack, other: rack };
  const cib = cibOf({ nodes });
  const all = adoptCib(cib, new Map());
  const named = ({ sections }: typeof all) =>
    sections.flatMap(({ declarations }) => declarations.map(({ id, inputs }) => [id, inputs.node]));
  assert.deepEqual(all.undeclared, []);
  assert.deepEqual(named(all), [
    ["node-2nd-", "2nd"],
    ["node-2nd", "node-2nd"],
    ["other", "other"],
  ]);
  // A person knows it by its own name.
  assert.deepEqual(findUnknownIds(all, ["2nd"]), []);
  assert.deepEqual(named(selectObjects(cib, all, ["2nd"])), [["node-2nd-", "2nd"]]);
});

test("recognizes a node without attributes, but declares nothing for it", () => {
  const cib = parseCib(cibWith(""));
  const ids = [...cib.nodes, "properties", "nothing"];
  assert.deepEqual(
    ids.filter((id) => existsInCluster(cib, id)),
    ids.slice(0, -1),
  );
});

test("lists the settings of an alert that cannot be declared", () => {
  const rule = `<rule id="by-day-rule" score="0"><date_expression id="by-day-date" operation="lt" end="2199-01-01"/></rule>`;
  const more =
    `<alerts><alert id="pager" path="/bin/true"><instance_attributes id="by-day">${rule}${pairs("by-day", { level: "2" })}</instance_attributes>` +
    `<recipient id="pager-one" value="on-call"><instance_attributes id="first">${pairs("first", { tone: "a" })}</instance_attributes>` +
    `<instance_attributes id="second">${pairs("second", { volume: "9" })}</instance_attributes></recipient></alert></alerts>`;
  assert.deepEqual(foundIn({ more }), [
    [
      "pager",
      { path: "/bin/true", recipients: [{ value: "on-call", options: { tone: "a" } }] },
      "level=2, which applies only while the rule of by-day matches",
      "volume=9 of the recipient on-call",
    ],
  ]);
});

test("reports defaults that are shared through an id-ref", () => {
  const more =
    `<rsc_defaults><meta_attributes id="own"><nvpair id="own-1" name="priority" value="1"/></meta_attributes>` +
    `<meta_attributes id-ref="own"/></rsc_defaults><op_defaults><meta_attributes id-ref="other"/></op_defaults>`;
  assert.deepEqual(foundIn({ more }), [
    ["own", { values: { priority: 1 } }],
    "own also applies to rsc_defaults through an id-ref, which no resource type can declare",
    "other also applies to op_defaults through an id-ref, which no resource type can declare",
  ]);
});

test("refers to a secret recipient by its id", () => {
  const sets = ["a", "b"].map(
    (name) => `<instance_attributes id="${name}">${pairs(name, { [name]: "x" })}</instance_attributes>`,
  );
  const more =
    `<alerts><alert id="p" path="/bin/true"><recipient id="p-one" value="https://hooks.example.com/canary">` +
    `${sets.join("")}</recipient></alert></alerts>`;
  const text = JSON.stringify(foundIn({ more }));
  assert.match(text, /b=x of the recipient p-one/);
  assert.doesNotMatch(text, /of the recipient http/);
});
