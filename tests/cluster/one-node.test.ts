/** A cluster of one node, and an IPv6 address. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { labDown, type Lab } from "../../lab";
import {
  addresses,
  bringUp,
  configuration,
  makeProject,
  nothingChanged,
  oneSuite,
  smtpStack,
  succeeded,
} from "../../harness/cluster";

const suite = oneSuite("trixie");

describe(`a cluster of one node (${suite})`, { concurrency: false }, () => {
  let lab: Lab;
  before(
    async () => {
      lab = await bringUp(suite, 1);
    },
    { timeout: 12 * 60_000 },
  );
  after(() => labDown(lab.name), { timeout: 60_000 });

  test("runs an SmtpStack and an IPv6 address, and a destroy removes both", async (t) => {
    const clean = await configuration(lab);
    const project = await makeProject(t, lab, {
      // No node has an address in that network, so no route gives the interface.
      program: `
new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask });
const six = new pacemaker.FloatingIp("six", { connection, ip: "2001:db8::25", cidrNetmask: 64, nic: "eth0" });
exports.activeNode = six.activeNode;
`,
    });
    succeeded(await project.up());
    assert.equal(await smtpStack.serves(lab), "node-01");
    assert.deepEqual(await project.outputs(), { activeNode: "node-01" });
    assert.ok((await addresses(lab, "node-01")).includes("2001:db8::25/64"));
    nothingChanged(await project.up(["--expect-no-changes"]));

    succeeded(await project.destroy());
    await smtpStack.isGone(lab, clean);
    assert.ok(!(await addresses(lab, "node-01")).includes("2001:db8::25/64"));
  });
});
