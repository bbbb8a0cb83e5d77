/** Other versions of Node.js and of Pulumi's SDK, two stacks on one cluster, and two clusters in one program. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ownNamespace, relayTo, suites, type Lab, type Relay } from "../../../lab";
import { pathWith } from "../../../harness/pulumiCli";
import {
  addresses,
  configuration,
  freshLab,
  labConnection,
  makeProject,
  oneSuite,
  succeeded,
  whereAre,
  type LabConnection,
} from "../../../harness/cluster";
import { copyModules } from "../../../harness/cluster/modules";
import { ensureNode, ensureSdk, otherVersions } from "../../../harness/cluster/otherVersions";
import { membersOf } from "../../../harness/life/observe";
import { address, group, programOf } from "../../../harness/life/programs";

test("two stacks are deployed at the same time, with other versions of Node.js and @pulumi/pulumi", async (t) => {
  const lab = await freshLab(t, oneSuite("trixie"));
  const before = await configuration(lab);
  const stacks = [];
  for (const [index, { node, pulumi }] of otherVersions.entries()) {
    const folder = mkdtempSync(join(tmpdir(), "pacemaker-test-modules-"));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    copyModules(folder);
    const nodeModules = join(folder, "node_modules");
    rmSync(join(nodeModules, "@pulumi"));
    symlinkSync(ensureSdk(pulumi), join(nodeModules, "@pulumi"));
    const name = `group${index}`;
    const members = ["a", "b", "c"].map((one) => `${name}_${one}`);
    const resources = members.map((id, at) => address(id, 31 + 10 * index + at, { group: name }));
    const program = `${programOf(...resources, group(name, members))}
      exports.versions = [process.version, require("@pulumi/pulumi/package.json").version];`;
    const project = await makeProject(t, lab, { name, program, nodeModules });
    project.env.PATH = pathWith(ensureNode(node), project.env.PATH);
    stacks.push({ project, name, members, versions: [`v${node}`, pulumi] });
  }

  // Attaching a message to its resource relies on undocumented behaviour of the SDK.
  for (const { project, name } of stacks) {
    const { diagnostics } = succeeded(await project.preview());
    const prediction = diagnostics.find(({ message }) => message.startsWith(`expected: ${name}_a: is new`));
    assert.ok(prediction?.urn?.endsWith(`::${name}_a`), JSON.stringify(diagnostics));
  }

  (await Promise.all(stacks.map(({ project }) => project.up()))).forEach(succeeded);
  for (const { project, name, members, versions } of stacks) {
    assert.deepEqual((await project.outputs()).versions, versions);
    assert.deepEqual(await membersOf(lab, name), members);
    await whereAre(lab, members);
  }

  (await Promise.all(stacks.map(({ project }) => project.destroy(["--refresh"])))).forEach(succeeded);
  assert.equal(await configuration(lab), before);
});

/** Relays from 127.0.<cluster>.<node> to the nodes of a lab, because all labs have the same addresses. */
async function reach(lab: Lab, cluster: number): Promise<{ connection: LabConnection; relays: Relay[] }> {
  const relays: Relay[] = [];
  const known = labConnection(lab);
  const hostKeys: Record<string, string> = {};
  for (const [index, address] of lab.hosts.entries()) {
    const host = `127.0.${cluster}.${11 + index}`;
    const port = relays[0]?.port ?? 0;
    relays.push(await relayTo(lab, address, { host, port }));
    hostKeys[host] = known.hostKeys[address]!;
  }
  return { relays, connection: { ...known, hosts: relays.map(({ host }) => host), port: relays[0]!.port, hostKeys } };
}

// A lane has one lab of each release, so this test needs both, also with --suite.
test("two clusters in one program each get their own resources, although the ids are the same", async (t) => {
  const labs = [await freshLab(t, suites[0]), await freshLab(t, suites[1])] as const;
  const before = await Promise.all(labs.map((lab) => configuration(lab)));
  const routes = await Promise.all(labs.map((lab, index) => reach(lab, index + 1)));
  t.after(() => routes.forEach(({ relays }) => relays.forEach((relay) => relay.close())));
  const program = routes.map(
    ({ connection }, index) => `{
      const common = { connection: ${JSON.stringify(connection)} };
      const vip = new pacemaker.FloatingIp("vip${index}", { ...common, resourceId: "vip", ip: "192.0.2.3${index}", cidrNetmask, group: "web" });
      exports.node${index} = new pacemaker.ResourceGroup("web${index}", { ...common, resourceId: "web", members: [vip.resourceId] }).activeNode;
    }`,
  );
  // Pulumi runs where the relays listen, outside of both labs.
  const outside = { ...labs[0], namespace: ownNamespace };
  const project = await makeProject(t, outside, { program: program.join("\n"), ownProcesses: true });
  succeeded(await project.up());
  const outputs = await project.outputs();
  for (const [index, lab] of labs.entries()) {
    const node = await whereAre(lab, ["vip"]);
    assert.equal(outputs[`node${index}`], node);
    assert.ok((await addresses(lab, node)).includes(`192.0.2.3${index}/24`));
  }
  succeeded(await project.destroy());
  assert.deepEqual(await Promise.all(labs.map((lab) => configuration(lab))), before);
});
