/** The cluster of docs/getting-started/production.md, as it is after the section "Add BMCs". */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { freshMachines } from "../../../harness/cluster";
import { Bmcs } from "../../../harness/fencing/bmcs";
import { Guide, nodes, prepareMachines, runOn } from "../../../harness/production/guide";
import { issuedSerial, serialCommand, servedSerial } from "../../../harness/production/observe";
import { startPebble } from "../../../harness/production/pebble";
import { prepareLabs, type Lab, type Suite } from "../../../lab";

export const check = "npx pulumi-pacemaker explain --check --connect";

export async function activeNode(lab: Lab, asked = "node-01"): Promise<string> {
  return (await runOn(lab, asked, "crm_resource --quiet --locate --resource smtp_ip")).trim();
}

/** Asserts that each node has certbot's certificate, and that clients get it. Returns its serial number. */
export async function deployedSerial(lab: Lab): Promise<string> {
  const issued = await issuedSerial(lab);
  for (const node of nodes)
    assert.equal(await runOn(lab, node, `${serialCommand} </etc/postfix/smtpd-cert.pem`), issued);
  assert.equal(await servedSerial(lab), issued);
  return issued;
}

/** Follows the section "Certificates", and returns the serial number that clients get. */
export async function deployCertificate(lab: Lab, guide: Guide): Promise<string> {
  await guide.follow("Certificates");
  await startPebble(lab);
  assert.match(await guide.follow("Certificates"), /~ 1 updated/);
  return deployedSerial(lab);
}

/** The caller starts the relay, which runs in the base of a cluster node. */
export async function freshGuideMachines(t: TestContext, suite: Suite) {
  await prepareLabs([suite], console.log);
  const lab = await freshMachines(t, suite, "bare", 5);
  await prepareMachines(lab);
  const bmcs = await Bmcs.start(lab, nodes);
  t.after(() => bmcs.stop());
  return { lab, bmcs, guide: new Guide(lab) };
}

/** Returns the commands that have configured the stack. */
export async function deploy(guide: Guide): Promise<string> {
  await guide.makeProject();
  const configure = guide.configuration();
  guide.section("Configure the stack").forEach(() => guide.take("Configure the stack"));
  await guide.run(configure);
  const deployed = await guide.follow("Deploy");
  assert.match(deployed, /^PACEMAKER OK - /m);
  assert.doesNotMatch(deployed, /no fencing device|could not fence|was not tried/);
  guide.take("Add BMCs");
  assert.match(await guide.follow("Add BMCs"), /^PACEMAKER OK - /m);
  return configure;
}
