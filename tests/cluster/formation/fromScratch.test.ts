import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { execOnNode, startNode, stopNode, suites } from "../../../lab";
import { REPO } from "../../../scripts/cli/places";
import {
  banner,
  configuredConnection,
  freshMachines,
  makeProject,
  nothingChanged,
  onEveryNode,
  succeeded,
} from "../harness";
import { assertNodes, long, namesOf, shell } from "./support";

const holdDpkgLock = `
import fcntl, time
lock = open("/var/lib/dpkg/lock-frontend", "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
time.sleep(600)`;

for (const suite of suites)
  test(`examples/from-scratch goes from bare machines to a greeting in one update (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "bare", 3);
    await onEveryNode(lab, 'test -z "$(command -v pcs; command -v corosync; command -v postfix)"');
    const project = await makeProject(t, lab, { program: { folder: join(REPO, "examples/from-scratch") } });
    const { plain, secret } = configuredConnection(lab);
    const hosts = Object.entries(plain).filter(([key]) => !key.includes("hostKeys"));
    await project.configure({ ...Object.fromEntries(hosts), ip: lab.floatingAddress, withoutFencing: "true" }, secret);

    const { output: preview } = succeeded(await project.preview());
    assert.match(preview, /will install pacemaker, corosync, pcs, .*postfix on 192\.0\.2\.11/);
    assert.match(preview, /will form a cluster of node-01 \(192\.0\.2\.11\), node-02/);

    // One machine is still off, and another process uses the package manager of a second one.
    await stopNode(lab, "node-03");
    await execOnNode(lab, "node-02", [...["systemd-run", "--unit=upgrade", "python3", "-c", holdDpkgLock]]);
    const awaited = new Map([
      ["still waiting for 192.0.2.13 to answer ssh", () => startNode(lab, "node-03")],
      ["another process uses the package manager", () => shell(lab, "node-02", "systemctl stop upgrade")],
    ] as [string, () => Promise<unknown>][]);
    const onOutput = (output: string): void => {
      for (const [text, proceed] of awaited) if (output.includes(text) && awaited.delete(text)) void proceed();
    };
    const { output } = succeeded(await project.up([], { ...long, onOutput }));
    assert.deepEqual([...awaited.keys()], []);
    assert.match(output, /no resource will start yet/);
    assert.match(await banner(lab), /^220 node-0\d/);
    await assertNodes(lab, namesOf(1, 2, 3));
    nothingChanged(await project.up());

    succeeded(await project.destroy());
    await onEveryNode(
      lab,
      'test ! -e /etc/corosync/corosync.conf; test -z "$(pidof corosync pacemakerd)"; command -v pcs',
    );
  });
