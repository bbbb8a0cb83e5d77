import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathWith } from "../../../harness/pulumiCli";
import { ensureLanguages } from "../../../harness/pulumiCli/languages";
import {
  configuration,
  configuredConnection,
  epoch,
  labConnection,
  makeProject,
  nothingChanged,
  oneSuite,
  onLab,
  smtpStack,
  succeeded,
  whereAre,
  withOnly,
  type Project,
} from "../../../harness/cluster";
import { makeYamlProject, pluginFolder } from "../../../harness/cluster/yaml";
import { goldens, stateFor } from "../life/golden";

/** What the program of the golden state says, in YAML. */
const goldenProgram = (connection: object) => ({
  smtp: { type: "pacemaker:SmtpStack", properties: { ...withOnly(), connection, ip: "192.0.2.25", cidrNetmask: 24 } },
  web_ip: {
    type: "pacemaker:FloatingIp",
    properties: {
      connection,
      group: "web",
      ip: "192.0.2.31",
      cidrNetmask: 24,
      nic: "eth0",
      monitorInterval: "20s",
      adopt: "update",
      options: { arp_count: 3 },
      timeouts: { start: "30s" },
      meta: { "migration-threshold": 5 },
    },
  },
  web_service: {
    type: "pacemaker:SystemdResource",
    properties: {
      connection,
      group: "web",
      unit: "nginx.service",
      timeouts: { stop: "2min" },
      meta: { "failure-timeout": "1h" },
    },
  },
  web: {
    type: "pacemaker:ResourceGroup",
    properties: {
      connection,
      members: ["${web_ip.resourceId}", "${web_service.resourceId}"],
      meta: { "resource-stickiness": 10 },
      listeningPorts: [80],
    },
  },
  alone: {
    type: "pacemaker:FloatingIp",
    properties: { connection: { "fn::secret": connection }, resourceId: "alone_ip", ip: "192.0.2.41" },
  },
});

/** The first test's YAML program in JavaScript. */
const nodeProgram = `
const smtp = new pacemaker.SmtpStack("smtp", { ip, cidrNetmask });
const web = new pacemaker.FloatingIp("web_ip", { ip: "192.0.2.31", cidrNetmask: 24 });
new pacemaker.Tag("night", { resources: [web.resourceId] });
new pacemaker.OrderConstraint("web_first", { first: web.resourceId, then: smtp.group.resourceId, kind: "Optional" });
new pacemaker.Alert("pager", { path: "/bin/true", options: { level: 2 } });
`;

/** Asserts that `nodeProgram` takes over a copy of the YAML project's state without changing the cluster. */
async function assertNodeProgramContinues(t: TestContext, yaml: Project): Promise<void> {
  const { lab } = yaml;
  const stateFile = ["--stack", "test", "--file", join(yaml.dir, "state.json")];
  succeeded(await yaml.pulumi(["stack", "export", "--show-secrets", ...stateFile]));
  const project = await makeProject(t, lab, { program: nodeProgram, ownProcesses: true });
  succeeded(await project.pulumi(["stack", "import", ...stateFile]));
  const { plain, secret } = configuredConnection(lab);
  await project.configure(plain, secret);
  const version = await epoch(lab);
  const { changes } = succeeded(await project.up());
  assert.deepEqual([changes.create, changes.delete, changes.replace], [undefined, undefined, undefined]);
  nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
  assert.equal(await epoch(lab), version);
}

onLab(oneSuite("trixie"), "a program in YAML, without node_modules", (lab) => {
  test("creates resources, passes its state to a Node.js program, imports resources, and destroys them", async (t) => {
    const clean = await configuration(lab());
    const address = { type: "pacemaker:FloatingIp", properties: { ip: "192.0.2.31", cidrNetmask: 24 } };
    const project = await makeYamlProject(t, lab(), "scenario", {
      resources: {
        smtp: { type: "pacemaker:SmtpStack", properties: { ip: lab().floatingAddress, cidrNetmask: 24 } },
        web_ip: address,
        night: { type: "pacemaker:Tag", properties: { resources: ["${web_ip.resourceId}"] } },
        web_first: {
          type: "pacemaker:OrderConstraint",
          properties: { first: "${web_ip.resourceId}", kind: "Optional", then: "${smtp.group.resourceId}" },
        },
        pager: { type: "pacemaker:Alert", properties: { path: "/bin/true", options: { level: 2 } } },
      },
      outputs: { activeNode: "${smtp.activeNode}", endpoint: "${smtp.endpoint}", group: "${smtp.group.resourceId}" },
    });
    const { plain, secret } = configuredConnection(lab());
    await project.configure(plain, secret);
    succeeded(await project.up());
    assert.deepEqual(await project.outputs(), {
      activeNode: await smtpStack.serves(lab()),
      endpoint: `${lab().floatingAddress}:25`,
      group: "smtp-stack",
    });
    await whereAre(lab(), ["web_ip"]);
    assert.doesNotMatch(await project.exportText(), /PRIVATE KEY/);
    await assertNodeProgramContinues(t, project);

    const stack = ["--stack", "test"];
    // Resources that depend on the address must leave the state before it.
    const imported = (await project.resources()).filter(({ id = "" }) =>
      ["web_first", "night", "pager", "web_ip"].includes(id),
    );
    const isAddress = ({ id }: { id?: string }) => id === "web_ip";
    for (const { urn } of [...imported.filter((one) => !isAddress(one)), ...imported.filter(isAddress)])
      succeeded(await project.pulumi(["state", "delete", "--yes", ...stack, urn]));
    const file = join(project.dir, "import.json");
    const resources = imported.map(({ type, id }) => ({ type, name: id, id }));
    assert.equal(resources.length, 4);
    writeFileSync(file, JSON.stringify({ resources }));
    succeeded(
      await project.pulumi([
        "import",
        "--yes",
        "--skip-preview",
        ...stack,
        "--protect=false",
        "--generate-code=false",
        "--file",
        file,
      ]),
    );
    nothingChanged(await project.up(["--expect-no-changes"]));
    // A refresh compares each resource in the very process that deletes it then.
    succeeded(await project.destroy(["--refresh"]));
    // pcs leaves these empty.
    await smtpStack.isGone(lab(), `${clean}\n  <alerts>\n  <tags>`);
  });

  test("continues from the state of a TypeScript program", async (t) => {
    const [golden] = goldens;
    const project = await makeYamlProject(t, lab(), "golden", { resources: goldenProgram(labConnection(lab())) });
    const file = join(project.dir, "state.json");
    writeFileSync(file, stateFor(lab(), golden!));
    const stack = ["--stack", "test"];
    succeeded(await project.pulumi(["stack", "import", ...stack, "--file", file]));
    const version = await epoch(lab());
    nothingChanged(await project.up(["--expect-no-changes"]));
    assert.equal(await epoch(lab()), version);
    const types = (await project.resources()).map(({ type }) => type);
    assert.ok(types.includes("pacemaker:index:ResourceGroup"));
    assert.ok(!types.some((type) => type.startsWith("pulumi-nodejs:")));
  });

  test("has packages for Python and Node.js", async (t) => {
    const project = await makeYamlProject(t, lab(), "packages", { resources: {} });
    const { generators } = await ensureLanguages(console.log);
    project.env.PATH = pathWith(generators, project.env.PATH);
    const plugin = join(pluginFolder(), "pulumi-resource-pacemaker");
    for (const language of ["python", "nodejs"])
      succeeded(
        await project.pulumi(["package", "gen-sdk", plugin, "--language", language, "--out", join(project.dir, "sdk")]),
      );
    const python = join(project.dir, "sdk/python/pulumi_pacemaker");
    execFileSync("python3", ["-m", "compileall", "-q", python]);
    assert.match(readFileSync(join(python, "smtp_stack.py"), "utf8"), /cidr_netmask: pulumi\.Input\[_builtins\.int\],/);
    assert.match(
      readFileSync(join(project.dir, "sdk/nodejs/smtpStack.ts"), "utf8"),
      /Postfix behind a floating address/,
    );
  });
});
