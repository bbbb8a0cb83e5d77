/** The preview reports invalid inputs before anything is changed. tests/resources has the full tables of messages. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { invalidRules, validRules } from "../../pacemaker/model/ruleCases";
import {
  configuration,
  epoch,
  failedWith,
  labConnection,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  onFileCluster,
  onNode,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { previewReport, savedPlan, savePlan } from "../life/previewCommand";
import { assertRefused, createXml, declare, dummy, shell } from "./helpers";

const invalidAddress = `new pacemaker.FloatingIp("1st", {
      connection: { ...connection, hosts: ["root@192.0.2.11", "192.0.2.12"], hostKeys: {}, port: 0 },
      ip: "192.0.2.25/24",
      cidrNetmask: 240,
      nic: "eth0 eth1",
      monitorInterval: "soon",
      netmask: 24,
      options: { cidr_netmask: 24 },
    })`;

/** The expected error for each property. */
const expectedErrors = {
  resourceId: /"1st".* such as "smtp_ip"/,
  "connection.hosts.0": /put the user name in `user`/,
  "connection.port": /from 1 to 65535/,
  ip: /"192\.0\.2\.25\/24".* without a prefix, such as "192\.0\.2\.25"/,
  cidrNetmask: /240.* 1 to 32 for IPv4/,
  nic: /"eth0 eth1".* such as "eth0"/,
  monitorInterval: /"soon".* such as "30s"/,
  netmask: /not an input/,
  "options.cidr_netmask": /use the input cidrNetmask instead/,
};

const job = (inputs: string) => dummy("job", inputs);

const night = (rule: string) =>
  `new pacemaker.LocationConstraint("night", { connection, resource: job, rule: "${rule}", score: 5 });\n`;

/** Prints each argument that pcs accepts as a rule. It loads pcs once, because that is most of the time of a call. */
const acceptedRules = `
import os, shutil, sys, tempfile
from pcs.entry_points.cli import main
with tempfile.TemporaryDirectory() as folder:
    cib = folder + "/cib.xml"
    for rule in sys.argv[1:]:
        shutil.copy("/run/rules.xml", cib)
        if os.fork() == 0:
            os.dup2(2, 1)
            try:
                main(["-f", cib, "constraint", "location", "job", "rule", rule])
                os._exit(0)
            except SystemExit as end:
                os._exit(1 if end.code else 0)
            finally:
                os._exit(1)
        if os.wait()[1] == 0:
            print(rule, flush=True)
`;

const suite = oneSuite("trixie");

onFileCluster(suite, "invalid inputs", (lab) => {
  test("reports each invalid property with the expected value", async (t) => {
    const project = await makeProject(t, lab(), { program: invalidAddress });
    const { output, diagnostics } = failedWith(await project.preview());
    // The engine's format: "... property NAME value {VALUE} has a problem: REASON"
    const reasons = diagnostics
      .filter(({ severity }) => severity === "error")
      .map(({ message }) => message.split(" has a problem: [validation] ")[1]?.trim());
    for (const [property, expected] of Object.entries(expectedErrors))
      assert.match(reasons.find((text) => text?.startsWith(`${property} `)) ?? "", expected, `${property}: ${output}`);
    assert.equal(reasons.length, Object.keys(expectedErrors).length, output);
    assert.doesNotMatch(output, / at .*\.js:\d+/, "a stack trace");
    assert.ok(!output.includes(labConnection(lab()).privateKey.split("\n")[2]!), "the key was printed");
  });

  test("refuses duplicate ids and clones of single-node resources, whatever their Pulumi names", async (t) => {
    const dummyInputs = `{ connection, resourceId: "demo", agent: "ocf:pacemaker:Dummy" }`;
    const unit = declare("SystemdResource", "b", { resourceId: "demo", unit: "postfix" });
    await assertRefused(await makeProject(t, lab(), { program: "" }), [
      [
        dummy("a", `resourceId: "demo"`) + unit,
        'demo: two resources of this program have this id, Primitive "a" and SystemdResource "b",',
      ],
      [
        `for (const name of ["one", "two"])
          new pacemaker.Primitive("a", ${dummyInputs}, { parent: new pulumi.ComponentResource(name, name) });`,
        'demo: two resources of this program have this id, Primitive "a" and Primitive "a" (2),',
      ],
      [
        declare("Clone", "many", { resource: "demo" }) + unit,
        /many: demo is a SystemdResource, .* a Primitive with agent "systemd:postfix" instead/,
      ],
    ]);
  });

  test("refuses settings that the cluster's own tools do not accept, or that two resources declare", async (t) => {
    const properties = (name: string, declared: object) => declare("ClusterProperties", name, { properties: declared });
    const standby = (name: string, value: boolean) =>
      declare("NodeAttributes", name, { node: "node-01", standby: value });
    await assertRefused(await makeProject(t, lab(), { program: "" }), [
      [
        properties("ours", {
          "no-quorum-polici": "stop",
          "maintenance-mode": "perhaps",
          "no-quorum-policy": "sleep",
          "cluster-recheck-interval": "soon",
        }),
        "- no-quorum-polici is not a cluster property: check the spelling",
        "- maintenance-mode is perhaps, but must be true or false",
        /no-quorum-policy is sleep, but must be one of .*freeze/,
        `cluster-recheck-interval is soon, but must be a time with its unit, such as "30s"`,
      ],
      [
        properties("ours", { "no-quorum-policy": "freeze" }) + properties("theirs", { "no-quorum-policy": "stop" }),
        /the property no-quorum-policy is declared by (ours|theirs) too, and each would undo the other/,
      ],
      [standby("one", true) + standby("other", false), "standby of the node node-01 is declared by"],
      [
        declare("ResourceDefaults", "moon", { values: { priority: 1 }, rule: "when the moon is full" }),
        'refused "pcs resource defaults set create',
      ],
      [
        declare("ResourceDefaults", "stay", { values: { "resource-stickiness": "much" } }),
        "values.resource-stickiness is much, but must be a whole number, INFINITY or -INFINITY",
      ],
      [
        declare("Alert", "notify", { path: "/usr/local/bin/none" }),
        "notify: /usr/local/bin/none is missing or not executable on node-01, node-02, node-03",
      ],
    ]);
  });

  test("refuses an address that the agent could not start on some node, and leaves the running one alone", async (t) => {
    const nodes = lab().nodes.map(({ name }) => name);
    const last = nodes.at(-1)!;
    const agent = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2";
    const project = await makeProject(t, lab(), { program: "" });
    const write = (inputs: object): void => {
      const given = { ip: "192.0.2.80", ...inputs };
      project.writeProgram(`new pacemaker.FloatingIp("lone_ip", { connection, ...${JSON.stringify(given)} });`);
    };
    write({});
    succeeded(await project.up());
    const before = await configuration(lab());
    const on = await whereAre(lab(), ["lone_ip"]);

    const restoreAgent = `test ! -e ${agent}.away || mv ${agent}.away ${agent}`;
    t.after(() => onEveryNode(lab(), `ip link delete web0 2>/dev/null || :; ${restoreAgent}`));
    for (const node of nodes.slice(0, -1)) await onNode(lab(), node, "ip", "link", "add", "web0", "type", "veth");
    await onNode(lab(), last, "mv", agent, `${agent}.away`);
    const everywhere = nodes.join(", ");
    const cases: [object, string, RegExp][] = [
      [{ nic: "eth0" }, last, /it is not installed\n *Install the agent there/],
      [{ nic: "web0", cidrNetmask: 24 }, last, /Invalid .* \[web0\]/],
      [{ ip: "203.0.113.5" }, everywhere, /Unable to find nic or netmask/],
      [{ ip: "2001:db8::5", cidrNetmask: 64 }, everywhere, /Unable to find/],
      [{ options: { arp_count: "many" } }, everywhere, /arp_count \[many\]/],
    ];
    for (const [inputs, names, reason] of cases) {
      write(inputs);
      const { output } = failedWith(await project.preview(), names);
      const named = new RegExp(`would not be able to start it on ${names}:`);
      assert.match(output, named);
      assert.match(output, reason);
      await onNode(lab(), last, "/bin/sh", "-ec", restoreAgent);
    }
    assert.equal(await configuration(lab()), before);
    assert.equal(await whereAre(lab(), ["lone_ip"]), on);
  });

  test("refuses the address of another machine, and takes over one that was added by hand", async (t) => {
    const second = lab().nodes[1]!;
    const [gateway, client, byHand, byHand6] = ["192.0.2.254", "192.0.2.1", "192.0.2.80", "2001:db8::80"];
    const undo = ["route flush 203.0.113.0/24", "address flush to 2001:db8::/64", `address flush to ${byHand}/32`];
    t.after(() => onEveryNode(lab(), undo.map((words) => `ip ${words}`).join("; ")));
    await onEveryNode(lab(), "ip address add 2001:db8::1$(uname -n | tail -c2)/64 dev eth0");
    for (const address of [`${byHand}/24`, `${byHand6}/64`])
      await onNode(lab(), second.name, "ip", "address", "add", address, "dev", "eth0");
    // With sudo for every command, which drops SSH_CONNECTION.
    const asDeploy = `connection: { ...connection, user: "deploy", sudo: true }`;
    const program = (ip: string, ip6 = byHand6): string =>
      declare("FloatingIp", "web_ip", `${asDeploy}, ip: "${ip}"`) +
      declare("FloatingIp", "web_ip6", `${asDeploy}, ip: "${ip6}", nic: "eth0", cidrNetmask: 64`);

    const project = await makeProject(t, lab(), {
      program: `new pacemaker.SmtpStack("smtp", { connection, ip: "${second.address}", cidrNetmask: 24 });`,
    });
    const postfixStates = () => onEveryNode(lab(), "systemctl show -p UnitFileState -p ActiveState postfix postfix@-");
    const [empty, states] = [await epoch(lab()), await postfixStates()];
    failedWith(await project.up(["--skip-preview"]), `it is a corosync address of ${second.name}.`);
    assert.equal(await epoch(lab()), empty);
    assert.deepEqual(await postfixStates(), states);

    project.writeProgram(program(byHand));
    assert.doesNotMatch(succeeded(await project.up()).output, /could not compare|address-elsewhere/);
    // A plan that was made before the address became a gateway.
    project.writeProgram(program(gateway));
    await savePlan(project);
    await onNode(lab(), second.name, "ip", "route", "add", "203.0.113.0/24", "via", gateway);
    const { results } = await previewReport(project, savedPlan, 1);
    assert.match(results.find(({ outcome }) => outcome === "refused")?.why ?? "", /it is a gateway of/);
    await assertRefused(project, [
      [program(gateway), `it is a gateway of ${second.name}.`],
      [program(client), "it is the address from which Pulumi connects to"],
      [program(byHand, "2001:DB8:0::12"), `it is the primary address of ${second.name} on eth0.`],
    ]);
  });

  test("refuses a new unknown node or invalid rule, and only warns if the cluster already has it", async (t) => {
    const wrong = job(`options: { fake: "false" }, avoids: "node-1"`) + night("date-spec hours=22-6");
    const project = await makeProject(t, lab(), { program: job(`avoids: "node-1"`) });
    failedWith(await project.preview(), "the cluster has no node node-1: it has node-01, node-02, node-03");
    project.writeProgram(job("") + night("date-spec hours=22-6"));
    failedWith(await project.preview(), "hours=22-6 must go from the lower number to the higher one");

    await shell(lab(), "pcs resource create job ocf:pacemaker:Dummy fake=false");
    for (const xml of [
      `<rsc_location id="location-job-node-1--INFINITY" rsc="job" node="node-1" score="-INFINITY"/>`,
      `<rsc_location id="night" rsc="job"><rule id="r" score="5"><date_expression id="e" operation="date_spec">` +
        `<date_spec id="s" hours="22-6"/></date_expression></rule></rsc_location>`,
    ])
      await shell(lab(), createXml("constraints", xml));
    const version = await epoch(lab());
    project.writeProgram(wrong);
    succeeded(await project.up());
    const { output } = nothingChanged(await project.preview());
    assert.match(output, /names node-1, but the cluster's nodes are node-01, node-02, node-03/);
    assert.match(output, /the rule "date-spec hours=22-6" stays in the cluster/);
    assert.equal(await epoch(lab()), version);

    project.writeProgram(
      job(`options: { fake: "no" }, avoids: "node-1"`) + night("date-spec hours=22-23 OR #uname EQ node-01"),
    );
    succeeded(await project.up());
    const corrected = await configuration(lab());
    for (const part of [/name="fake" value="no"/, /boolean-op="or"/, /operation="eq"/]) assert.match(corrected, part);
    nothingChanged(await project.refresh(["--expect-no-changes"]));
  });

  test("accepts a remote node in a constraint and sets its utilization", async (t) => {
    await shell(lab(), "pcs resource create remote-01 ocf:pacemaker:remote server=127.0.0.1 --disabled --force");
    const project = await makeProject(t, lab(), {
      program:
        job(`avoids: "remote-01"`) +
        `new pacemaker.NodeAttributes("remote", { connection, node: "remote-01", utilization: { cpu: 2 } });\n`,
    });
    succeeded(await project.up());
    assert.match(await configuration(lab()), /name="cpu" value="2"/);
    succeeded(await project.destroy());
    assert.doesNotMatch(await configuration(lab()), /name="cpu"/);
  });

  // pcs 0.11 has an older parser for location rules, which knows fewer of them and checks less.
  if (suite === "trixie")
    test("pcs 0.12 accepts and refuses the same rules as the provider", async (t) => {
      t.after(() => shell(lab(), "rm -f /run/rules.xml"));
      await shell(lab(), "pcs -f /run/rules.xml resource create job ocf:pacemaker:Dummy");
      const rules = [...validRules, ...Object.keys(invalidRules)];
      const accepted = await onNode(lab(), "node-01", "python3", "-c", acceptedRules, ...rules);
      assert.equal(accepted, validRules.map((rule) => `${rule}\n`).join(""));
    });
});
