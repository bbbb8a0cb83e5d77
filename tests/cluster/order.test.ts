/** The order in which Pulumi runs the steps does not affect the cluster, and neither does another writer. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode } from "../../lab";
import {
  cib,
  configuration,
  makeProject,
  oneSuite,
  onLab,
  onNode,
  Sampler,
  smtpStack,
  succeeded,
} from "../../harness/cluster";
import { all } from "../../harness/cluster/xml";

/** The ids are strings, so Pulumi sees no dependencies, and creates and deletes all three concurrently. */
const program = `
const common = { connection, group: "smtp-stack" };
new pacemaker.ResourceGroup("smtp-stack", { connection, members: ["smtp_ip", "smtp_service"], listeningPorts: [25] });
new pacemaker.SystemdResource("smtp_service", { ...common, unit: "postfix", followWrapper: true });
new pacemaker.FloatingIp("smtp_ip", { ...common, ip, cidrNetmask });
`;

const stopFile = "/run/operator-ends";

/**
 * Sets one property after the other until the stop file exists, and prints how many it set. It pauses because Pacemaker
 * plans again after each change, and starts nothing while changes come faster than it plans (0.3 s on a busy machine).
 */
const operator = `
count=0
until [ -e ${stopFile} ]; do
  count=$((count + 1))
  crm_attribute --type crm_config --name "operator-$count" --update "$count" || exit
  sleep 1
done
rm ${stopFile}
echo $count
`;

const withoutOperator = (text: string): string => text.replace(/\n.*name="operator-\d+".*/g, "");

onLab(oneSuite("trixie"), "a group that is registered before its members", (lab) => {
  test("starts and stops in order, and an operator who writes at the same time loses no change", async (t) => {
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program });
    const sampler = await Sampler.start(lab());
    t.after(() => sampler.stop());
    const writing = execOnNode(lab(), "node-03", ["/bin/sh", "-c", operator], { timeoutMs: 600_000 });
    try {
      succeeded(await project.up());
      await sampler.seesBoth(await smtpStack.serves(lab()));
      assert.equal(withoutOperator(await configuration(lab())), smtpStack.madeFrom(before, lab().suite));
      succeeded(await project.destroy());
    } finally {
      await onNode(lab(), "node-03", "touch", stopFile);
      await writing;
    }
    await sampler.stop();
    assert.deepEqual(sampler.misplacements(), []);
    assert.equal(withoutOperator(await configuration(lab())), before);

    const { code, stdout, stderr } = await writing;
    assert.equal(code, 0, stderr);
    const kept = all(await cib(lab()), "nvpair").filter(({ attributes }) => attributes.name?.startsWith("operator-"));
    assert.ok(kept.length > 0);
    assert.equal(kept.length, Number(stdout));
  });
});
