import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { format } from "prettier";
import { adoptCib } from "../../../provider/src/cli/adopt";
import type { AgentActions } from "../../../provider/src/cli/adopt/operations";
import { printProgram } from "../../../provider/src/cli/adopt/program";
import { selectObjects, findUnknownIds } from "../../../provider/src/cli/adopt/select";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith, fixture, suites } from "../../pacemaker/model/fixtures";
import { dummy, primitive } from "./primitives";

const noAgents: AgentActions = new Map();

/** Returns the program without its header, its imports and the settings that every cluster has. */
function programOf(text: string, ids: readonly string[] = []): string {
  const cib = parseCib(text);
  const all = adoptCib(cib, noAgents);
  assert.deepEqual(findUnknownIds(all, ids), []);
  const { sections, undeclared } = ids.length > 0 ? selectObjects(cib, all, ids) : all;
  const whole = printProgram(sections, undeclared, () => "head");
  return whole
    .split("\n\n")
    .filter((part) => !/^(\/\/ head|import|\/\/ Settings)/.test(part))
    .join("\n\n");
}

describe("the program for a cluster", () => {
  for (const suite of suites)
    test(`declares an SmtpStack for a group that matches one (${suite})`, () => {
      assert.equal(
        programOf(fixture(suite, "cib-smtp.xml")),
        `// Resources
new pacemaker.SmtpStack("smtp", {
  ip: "192.0.2.25",
  cidrNetmask: 24,
  meta: { "resource-stickiness": "" },
  healthCheck: false,
  autoDrain: false,
});
`,
      );
    });

  test("declares the members before their group, and formats values as the classes expect", () => {
    const group = (members: string) => `<group id="web">${members}</group>`;
    const address = primitive("web_ip", "ocf:heartbeat:IPaddr2", {
      options: { ip: "192.0.2.80", cidr_netmask: "255.255.255.0" },
      monitor: "PT10S",
    });
    const service = primitive("web_service", "systemd:nginx.service", {
      meta: { "migration-threshold": "3", "target-role": "Stopped" },
      monitor: "30",
    });
    assert.equal(
      programOf(cibWith(group(address + service))),
      `// Resources
const webIp = new pacemaker.FloatingIp("web_ip", {
  ip: "192.0.2.80",
  cidrNetmask: 24,
  monitorInterval: "10s",
  group: "web",
});
// Left unchanged: target-role=Stopped, which is controlled by the operator.
const webService = new pacemaker.SystemdResource("web_service", {
  unit: "nginx",
  group: "web",
  meta: { "migration-threshold": 3 },
});
new pacemaker.ResourceGroup("web", {
  members: [webIp.resourceId, webService.resourceId],
});
`,
    );
  });

  test("declares constraints as inputs of a resource if they have the ids that those inputs generate", () => {
    const constraints = `
      <rsc_location id="location-b-node-01-50" rsc="b" node="node-01" score="50"/>
      <rsc_location id="location-b-node-03--INFINITY" rsc="b" node="node-03" score="-INFINITY"/>
      <rsc_colocation id="colocation-b-a-INFINITY" rsc="b" with-rsc="a" score="INFINITY"/>
      <rsc_order id="order-a-b-mandatory" first="a" first-action="start" then="b" then-action="start"/>
      <rsc_order id="order-b-a-Optional" first="b" then="a" kind="Optional"/>
      <rsc_colocation id="apart" rsc="a" with-rsc="b" score="-100" rsc-role="Master"/>
      <rsc_location id="cli-prefer-a" rsc="a" node="node-01" score="INFINITY"/>
      <rsc_location id="like" rsc-pattern="^a" node="node-01" score="5"/>`;
    assert.equal(
      programOf(cibWith(dummy("a") + dummy("b"), { constraints })),
      `// Resources
const a = new pacemaker.Primitive("a", { agent: "ocf:pacemaker:Dummy" });
const b = new pacemaker.Primitive("b", {
  agent: "ocf:pacemaker:Dummy",
  prefers: { node: "node-01", score: 50 },
  avoids: "node-03",
  with: a,
  after: a,
});

// Constraints
new pacemaker.OrderConstraint("order-b-a-Optional", {
  first: b,
  then: a,
  kind: "Optional",
});
new pacemaker.ColocationConstraint("apart", {
  resource: a,
  withResource: b,
  resourceRole: "Promoted",
  score: -100,
});

// Not declared, and left unchanged:
// - cli-prefer-a is an operator's move or ban (run "pcs resource clear a" to remove it)
// - like applies to several resources through a pattern or resource sets, but a LocationConstraint applies to only one
`,
    );
  });

  test("converts the legacy score of an order constraint to a kind", () => {
    const constraints = `
      <rsc_order id="advisory" score="0" first="a" then="b"/>
      <rsc_order id="binding" score="INFINITY" first="b" then="c"/>`;
    const resources = dummy("a") + dummy("b") + dummy("c");
    const program = programOf(cibWith(resources, { constraints }));
    assert.equal(
      program.slice(program.indexOf("// Constraints")),
      `// Constraints
new pacemaker.OrderConstraint("advisory", {
  first: a,
  then: b,
  kind: "Optional",
});
new pacemaker.OrderConstraint("binding", { first: b, then: c });
`,
    );
  });

  test("omits temporary constraints", () => {
    const constraints = `
      <rsc_location id="drbd-fence-by-handler-r0-a" rsc="a">
        <rule id="drbd-fence-by-handler-r0-rule-a" role="Promoted" score="-INFINITY">
          <expression id="e" attribute="#uname" operation="ne" value="node-01"/></rule></rsc_location>
      <rsc_location id="cli-standby-a" rsc="a" node="node-01" score="-INFINITY"/>
      <rsc_location id="pcs-relocate-a" rsc="a" node="node-02" score="INFINITY"/>`;
    assert.equal(
      programOf(cibWith(dummy("a"), { constraints })),
      `// Resources
new pacemaker.Primitive("a", { agent: "ocf:pacemaker:Dummy" });

// Not declared, and left unchanged:
// - drbd-fence-by-handler-r0-a was created by DRBD, which removes it once the data is synchronized
// - cli-standby-a is an operator's move or ban (run "pcs constraint delete cli-standby-a" to remove it)
// - pcs-relocate-a is an operator's move or ban (run "pcs resource relocate clear" to remove it)
`,
    );
  });

  test("declares a second constraint on the same two resources separately, to avoid a duplicate Pulumi name", () => {
    const constraints = `
      <rsc_colocation id="colocation-b-a-INFINITY" rsc="b" with-rsc="a" score="INFINITY"/>
      <rsc_colocation id="colocation-b-a-50" rsc="b" with-rsc="a" score="50"/>
      <rsc_order id="order-a-b-mandatory" first="a" then="b"/>
      <rsc_order id="order-a-b-Optional" first="a" then="b" kind="Optional"/>
      <rsc_location id="location-b-node-01-5" rsc="b" node="node-01" score="5"/>
      <rsc_location id="location-b-node-01-7" rsc="b" node="node-01" score="7"/>`;
    assert.equal(
      programOf(cibWith(dummy("a") + dummy("b"), { constraints })),
      `// Resources
const a = new pacemaker.Primitive("a", { agent: "ocf:pacemaker:Dummy" });
const b = new pacemaker.Primitive("b", {
  agent: "ocf:pacemaker:Dummy",
  with: a,
  after: a,
  prefers: { node: "node-01", score: 5 },
});

// Constraints
new pacemaker.ColocationConstraint("colocation-b-a-50", {
  resource: b,
  withResource: a,
  score: 50,
});
new pacemaker.OrderConstraint("order-a-b-Optional", {
  first: a,
  then: b,
  kind: "Optional",
});
new pacemaker.LocationConstraint("location-b-node-01-7", {
  resource: b,
  node: "node-01",
  score: 7,
});
`,
    );
  });

  test("declares a legacy master element as a clone", () => {
    assert.equal(
      programOf(cibWith(`<master id="ms">${dummy("db")}</master>`)),
      `// Resources
const db = new pacemaker.Primitive("db", { agent: "ocf:pacemaker:Dummy" });
new pacemaker.Clone("ms", { resource: db, promotable: true });
`,
    );
  });

  test("lists the settings of a resource that it cannot declare", () => {
    const ruled = (kind: string, id: string, name: string, value: string) =>
      `<${kind} id="${id}"><rule id="${id}-rule" score="0"><expression id="${id}-where" attribute="#uname" operation="eq" value="node-02"/></rule>` +
      `<nvpair id="${id}-one" name="${name}" value="${value}"/></${kind}>`;
    const resource =
      `<primitive id="a" class="ocf" provider="pacemaker" type="Dummy" description="Ask Jo">` +
      ruled("instance_attributes", "there", "state", "/run/there") +
      ruled("instance_attributes", "hidden", "passwd", "canary") +
      ruled("meta_attributes", "office", "priority", "5") +
      `<operations><op id="a-monitor" name="monitor" interval="20s"><instance_attributes id="deep">` +
      `<nvpair id="deep-one" name="OCF_CHECK_LEVEL" value="20"/></instance_attributes></op></operations></primitive>`;
    const group =
      `<group id="g"><instance_attributes id="all"><nvpair id="all-one" name="fake" value="1"/></instance_attributes>` +
      `${ruled("meta_attributes", "night", "priority", "1")}${dummy("b")}</group>`;
    const program = programOf(cibWith(resource + group));
    assert.match(program, /interval: "20s",\s+OCF_CHECK_LEVEL: 20/);
    assert.deepEqual(program.match(/^\/\/ Left.*/gm), [
      "// Left unchanged: description=Ask Jo; passwd=(a secret), which applies only while the rule of hidden matches; " +
        "state=/run/there, which applies only while the rule of there matches; priority=5, which applies only while the rule of office matches.",
      "// Left unchanged: fake=1 for all the resources that it contains; priority=1, which applies only while the rule of night matches.",
    ]);
  });

  test("contains no secret, and escapes text from the cluster", () => {
    const options = {
      device: "//192.0.2.5/mail",
      options: "username=mail,password=canary",
      fstype: "cifs",
      admin_password: "canary",
      colour: "`&quot;${x}\\",
    };
    const mounted = primitive("spool", "ocf:heartbeat:Filesystem", { options });
    const bundle = `<bundle id="boxes"><docker image="a&#10;process.exit()"/></bundle>`;
    const text = programOf(cibWith(mounted + bundle));
    assert.equal(
      text,
      `const config = new pulumi.Config();

// Resources
new pacemaker.Primitive("spool", {
  agent: "ocf:heartbeat:Filesystem",
  options: {
    device: "//192.0.2.5/mail",
    options: config.requireSecret("spoolOptions"),
    fstype: "cifs",
    ...{
      admin_password: config.requireSecret("spoolAdminPassword"),
      colour: '\`"\${x}\\\\',
    },
  },
});

// Not declared, and left unchanged:
// - boxes is a <bundle> element, which no resource type can declare
`,
    );
  });

  test("declares the selected resources, their parents, and the objects that refer only to them", () => {
    const constraints = `
      <rsc_colocation id="inner" rsc="g" with-rsc="c" score="5"/>
      <rsc_colocation id="outer" rsc="g" with-rsc="d" score="5"/>`;
    const all = cibWith(
      `<clone id="many"><group id="g">${dummy("a")}${dummy("b")}</group></clone>` + [dummy("c"), dummy("d")].join(""),
      { constraints },
    );
    const named = (ids: string[]) =>
      [...programOf(all, ids).matchAll(/new pacemaker\.\w+\("([^"]+)"/g)].map(([, name]) => name);
    assert.deepEqual(named(["a"]), ["a", "b", "g", "many"]);
    assert.deepEqual(named(["g", "c"]), ["a", "b", "g", "many", "c", "inner"]);
    assert.deepEqual(named(["outer"]), ["outer"]);
  });

  test("lists the undeclarable constraints of the selected resources", () => {
    const constraints = `
      <rsc_location id="cli-ban-a-on-node-01" rsc="a" node="node-01" score="-INFINITY"/>
      <rsc_location id="like-a" rsc-pattern="^a" node="node-01" score="5"/>
      <rsc_location id="unlike-a" rsc-pattern="!^a" node="node-01" score="5"/>
      <rsc_location id="both" node="node-01" score="5"><resource_set id="s"><resource_ref id="a"/><resource_ref id="b"/></resource_set></rsc_location>
      <rsc_location id="like-b" rsc-pattern="^b" node="node-01" score="5"/>`;
    const text = programOf(cibWith(dummy("a") + dummy("b"), { constraints }), ["a"]);
    assert.deepEqual(
      [...text.matchAll(/^\/\/ - (\S+)/gm)].map(([, id]) => id),
      ["cli-ban-a-on-node-01", "like-a", "both"],
    );
  });

  test("is formatted as Prettier formats it", async () => {
    const long = "a-name-that-is-so-long-that-it-hardly-fits-on-a-line-of";
    const text = programOf(
      cibWith(
        [
          dummy("a"),
          dummy(long, { meta: { description: `'${long}' &quot;${long}&quot;` } }),
          dummy(`${long}-${long}`),
          dummy("b", { options: { fake: `${long} ${long}`, state: `'${long}` } }),
        ].join(""),
        {
          constraints: `<rsc_order id="sets"><resource_set id="s1" sequential="false"><resource_ref id="a"/><resource_ref id="b"/></resource_set>
            <resource_set id="s2" require-all="false"><resource_ref id="${long}"/></resource_set></rsc_order>`,
        },
      ),
    );
    assert.equal(text, await format(text, { parser: "typescript" }));
    assert.match(text, /sets: \[\n/);
  });
});
