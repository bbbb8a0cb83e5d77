/** Clusters on bare machines: examples/from-scratch installs the packages, and a YAML program then uses them again. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { execOnNode, startNode, stopNode, type Lab } from "../../../lab";
import { packageSource } from "../../../lab/recipes";
import { REPO } from "../../../harness/places";
import {
  banner,
  configuredConnection,
  failedWith,
  freshMachines,
  labConnection,
  makeProject,
  nothingChanged,
  onEveryNode,
  oneSuite,
  succeeded,
} from "../../../harness/cluster";
import { makeYamlProject, writeYaml, type YamlProgram } from "../../../harness/cluster/yaml";
import { assertNodes, hostsOf, long, namesOf, shell } from "../../../harness/formation/support";

const holdDpkgLock = `
import fcntl, time
lock = open("/var/lib/dpkg/lock-frontend", "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
time.sleep(600)`;

/** Stands in for a cloud-init that runs until the file /run/set-up exists. */
const addCloudInit = `
printf '#!/bin/sh\\nif [ -e /run/set-up ]; then echo "status: done"; else echo "status: running"; fi\\n' >/usr/bin/cloud-init
chmod +x /usr/bin/cloud-init`;

/** Adds the package "addon" to the package source. It needs a newer corosync, which is added too. */
const offerAddon = `
cd ${packageSource}
for fields in 'Package: corosync\\nVersion: 99' 'Package: addon\\nVersion: 1\\nDepends: corosync (>= 99)'; do
  printf "\\n$fields\\nArchitecture: $(dpkg --print-architecture)\\nFilename: ./absent.deb\\nSize: 1\\n" >>Packages
done`;

async function runExample(t: TestContext, lab: Lab): Promise<void> {
  await onEveryNode(lab, 'test -z "$(command -v pcs; command -v corosync; command -v postfix)"');
  const project = await makeProject(t, lab, { program: { folder: join(REPO, "examples/from-scratch") } });
  const { plain, secret } = configuredConnection(lab);
  await project.configure({ ...plain, ip: lab.floatingAddress, withoutFencing: "true" }, secret);

  const { output: preview } = succeeded(await project.preview());
  assert.match(preview, /will install pacemaker, corosync, pcs, .*postfix on 192\.0\.2\.11/);
  assert.match(preview, /will form a cluster of node-01 \(192\.0\.2\.11\), node-02/);

  // One machine is still off. On the other one cloud-init runs, and then another process uses the package manager.
  await shell(lab, "node-01", addCloudInit);
  await stopNode(lab, "node-02");
  await execOnNode(lab, "node-01", ["systemd-run", "--unit=upgrade", "python3", "-c", holdDpkgLock]);
  const awaited = new Map<string, () => Promise<unknown>>([
    ["still waiting for 192.0.2.12 to answer ssh", () => startNode(lab, "node-02")],
    ["still waiting for cloud-init on 192.0.2.11", () => shell(lab, "node-01", "touch /run/set-up")],
    ["another process uses the package manager", () => shell(lab, "node-01", "systemctl stop upgrade")],
  ]);
  const onOutput = (output: string): void => {
    for (const [text, proceed] of awaited) if (output.includes(text) && awaited.delete(text)) void proceed();
  };
  const { output } = succeeded(await project.up([], { ...long, onOutput }));
  assert.deepEqual([...awaited.keys()], []);
  assert.doesNotMatch(output, /^Diagnostics:[^]*still waiting/m);
  assert.match(output, /no resource will start yet/);
  assert.match(await banner(lab), /^220 node-0\d/);
  await assertNodes(lab, namesOf(1, 2));
  // Debian starts pcsd when it installs it.
  const starts = "journalctl --output cat --unit pulumi-pacemaker-ports --unit pcsd | grep -m1 '^Start'";
  assert.match(await shell(lab, "node-02", starts), /ports of the cluster/);

  succeeded(await project.destroy());
  await onEveryNode(
    lab,
    'test ! -e /etc/corosync/corosync.conf; test -z "$(pidof corosync pacemakerd)"; command -v pcs',
  );
}

/** The plugin has to return the connection in a form that Pulumi YAML can pass on. */
async function runYamlProgram(t: TestContext, lab: Lab): Promise<void> {
  const { privateKey } = labConnection(lab);
  const program = (inputs: object = {}): YamlProgram => ({
    resources: {
      mail: {
        type: "pacemaker:Cluster",
        properties: {
          connection: { hosts: hostsOf(1), privateKey },
          trustOnFirstUse: true,
          totem: { token: 4000 },
          ...inputs,
        },
      },
      fencing: {
        type: "pacemaker:ClusterProperties",
        properties: { connection: "${mail.connection}", properties: { "stonith-enabled": false } },
      },
    },
    outputs: { id: "${mail.nodes[0].id}", password: "${mail.credentials.haclusterPassword}" },
  });
  const project = await makeYamlProject(t, lab, "mail", program());
  succeeded(await project.preview());
  succeeded(await project.up([], long));
  await assertNodes(lab, namesOf(1));
  assert.equal(await shell(lab, "node-01", "crm_attribute --name stonith-enabled --query --quiet"), "false\n");
  const { id, password } = await project.outputs();
  assert.equal(id, 1);
  const state = await project.exportText();
  assert.ok(!state.includes(password as string) && !state.includes("PRIVATE KEY"));
  nothingChanged(await project.up(["--refresh"]));

  await shell(lab, "node-01", `${offerAddon}\napt-get update`);
  writeYaml(project, "mail", program({ packages: ["addon"] }));
  failedWith(await project.preview(), "192.0.2.11: installing addon would also upgrade corosync,");
}

const suite = oneSuite("trixie");

test(`a Cluster on bare machines (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "bare", 2);
  await t.test("examples/from-scratch reaches a greeting in one update, and is destroyed", (t) => runExample(t, lab));
  await t.test("a YAML program forms a cluster, passes its connection on, and may not upgrade corosync", (t) =>
    runYamlProgram(t, lab),
  );
});
