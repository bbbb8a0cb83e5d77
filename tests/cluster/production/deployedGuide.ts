/** The steps of docs/relay/setup.md that both of its set-ups share. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { freshMachines } from "../../../harness/cluster";
import { Guide, monitoringHost, prepareMachines, runOn, type SetUp } from "../../../harness/production/guide";
import { awaitAlerts, issuedSerial, serialCommand, servedSerial } from "../../../harness/production/observe";
import { startPebble } from "../../../harness/production/pebble";
import { prepareLabs, type Lab, type Suite } from "../../../lab";
import { quoteArgv } from "../../../provider/src/common/quote";

export const check = "npx pulumi-pacemaker explain --check --connect";

/** The headings of the blocks that only the set-up with fencing runs, in their order. */
export const fencingBlocks = ["With fencing", "With fencing", "Add BMCs", "Add BMCs", "Prove the fencing"];

export async function activeNode(lab: Lab, asked = "node-01"): Promise<string> {
  return (await runOn(lab, asked, "crm_resource --quiet --locate --resource smtp_ip")).trim();
}

/** Asserts that each node has certbot's certificate, and that clients get it. Returns its serial number. */
export async function deployedSerial(lab: Lab, { nodes }: Guide): Promise<string> {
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
  return deployedSerial(lab, guide);
}

/** The caller starts the relay, which runs in the base of a cluster node. */
export async function freshGuideMachines(
  t: TestContext,
  suite: Suite,
  setUp: SetUp,
): Promise<{ lab: Lab; guide: Guide }> {
  await prepareLabs([suite], console.log);
  const lab = await freshMachines(t, suite, "bare", 5);
  await prepareMachines(lab);
  return { lab, guide: new Guide(lab, setUp) };
}

/** Returns the commands that have configured the stack. */
export async function deploy(t: TestContext, guide: Guide): Promise<string> {
  await guide.makeProject();
  await guide.trustHostKeys();
  const configure = guide.configuration();
  guide.section("Configure the stack").forEach(() => guide.take("Configure the stack"));
  await guide.run(configure);
  const deployed = await guide.follow("Deploy");
  assert.match(deployed, /^PACEMAKER OK - /m);
  await t.test("the first update has no warning about fencing", () => {
    assert.deepEqual(deployed.match(/.*(no fencing device|could not fence|was not tried).*/g), null);
  });
  const preparation = "Prepare for certificates and alerts";
  const update = guide.take(preparation);
  if (guide.setUp !== "fencing") {
    guide.writeProgram(preparation);
    await guide.run(update);
  }
  return configure;
}

/** Changes the configuration, returns all that the preview prints, and undoes the change. */
export function previewChange(guide: Guide, change: readonly string[]): Promise<string> {
  return guide.run(`cp Pulumi.prod.yaml ~/saved.yaml; ${quoteArgv(["pulumi", "config", ...change])}
    npx pulumi-pacemaker preview || :; mv ~/saved.yaml Pulumi.prod.yaml`);
}

export async function editRules(lab: Lab, expression: string): Promise<void> {
  await runOn(lab, monitoringHost, `sed -i '${expression}' /etc/prometheus/*.yml; systemctl reload prometheus`);
}

/** Follows the section "Alerts", and waits until there is none. From then on, they fire without their delay. */
export async function installAlerts(lab: Lab, guide: Guide): Promise<void> {
  await guide.follow("Alerts", monitoringHost);
  await guide.follow("Alerts", monitoringHost);
  // A reload would end a Prometheus that is still starting.
  await awaitAlerts(lab);
  await editRules(lab, "/^ *for: /d; s/evaluation_interval: 15s/evaluation_interval: 2s/");
}
