/** Secret options stay out of process arguments, and a declared device powers off a lost node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode } from "../../../lab";
import { declare, deploy, dummy } from "../config/helpers";
import {
  eventually,
  failedWith,
  fenceAgent,
  freshLab,
  installFenceAgent,
  makeProject,
  oneSuite,
  onEveryNode,
  onNode,
  statuses,
  watchArguments,
} from "../../../harness/cluster";
import { byId, values } from "../../../harness/life/observe";

const { password } = fenceAgent;
const canary = "canary-of-an-option";

const device = (name: string, options: string) =>
  declare(
    "StonithDevice",
    name,
    `agent: "${fenceAgent.name}", hosts: ["node-01", "node-02", "node-03"],
    options: { ${options}, password: pulumi.secret("${password}") }`,
  );

/** A primitive, a device and an alert with a secret option each. The agents validate their options (validate-all). */
const withSecrets = (name: string, word: string, monitor = `interval: "${word === "one" ? 20 : 15}s"`) =>
  dummy(
    `${name}_job`,
    `options: { fake: "${word}", passwd: pulumi.secret("${canary}") }, operations: { monitor: { ${monitor} } }`,
  ) +
  device(name, `switch: "${word}", broken: ${name === "broken"}`) +
  declare(
    "Alert",
    `${name}_alert`,
    `path: "/bin/true", options: { word: "${word}", token: pulumi.secret("${canary}") }`,
  );

/** Only pcs detects this unknown option of an operation, and it reports it in a direct call. */
const invalidMonitor = `interval: "15s", nonsense: "1"`;

const fencing = `
const levels = [broken, power].map((device, index) =>
  new pacemaker.StonithLevel("level-" + index, { connection, node: "node-03", level: index + 1, devices: [device.resourceId] }));
const properties = { "stonith-enabled": true, "stonith-timeout": "30s" };
new pacemaker.ClusterProperties("fencing", { connection, adopt: "update", properties }, { dependsOn: levels });
`;

// pcs 0.12 passes the options to an agent as arguments when it validates them.
const suite = oneSuite("trixie");

test(`fencing devices and other resources with secret options (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  await installFenceAgent(lab);
  const project = await makeProject(t, lab, { program: "" });
  const power = withSecrets("power", "two");
  const broken = withSecrets("broken", "two");

  /** Creates, updates and fails to update one set. Returns whether pcs was called directly for the first two. */
  const assertNoSecretInArguments = async (name: string, others: string): Promise<boolean> => {
    const direct = "--ordinary";
    const during = async (steps: () => Promise<void>) => {
      const watch = watchArguments(t, lab, [canary, password, direct]);
      await steps();
      const samples = Object.values(await watch.stop());
      for (const { count } of samples) assert.ok(count > 0, "the processes were not sampled");
      const calls = samples.flatMap(({ found }) => found);
      for (const call of calls) assert.ok(!call.includes(canary) && !call.includes(password), call);
      return calls;
    };
    const calls = await during(async () => {
      await deploy(project, others + withSecrets(name, "one"));
      await deploy(project, others + withSecrets(name, "two"));
    });
    await during(async () => {
      project.writeProgram(others + withSecrets(name, "two", invalidMonitor));
      failedWith(await project.up(), 'refused "pcs resource');
    });
    assert.equal(values(await byId(lab, `${name}_job`)).passwd, canary);
    assert.equal(values(await byId(lab, name)).switch, "two");
    assert.equal(values(await byId(lab, `${name}_alert`)).token, canary);
    return calls.length > 0;
  };

  await t.test("keep them out of process arguments, with the pcs runner", async () => {
    assert.equal(await assertNoSecretInArguments("power", ""), false);
  });

  await t.test("keep them out of process arguments, without the pcs runner", async (step) => {
    // Without mkfifo the runner cannot start, and pcs is called directly.
    const mkfifo = "/usr/bin/mkfifo";
    await onEveryNode(lab, `mv ${mkfifo} ${mkfifo}.away`);
    step.after(() => onEveryNode(lab, `mv ${mkfifo}.away ${mkfifo}`));
    assert.equal(await assertNoSecretInArguments("broken", power), true);
  });

  await t.test("power off a lost node with the second level when the first one fails", async () => {
    await deploy(project, power + broken + fencing);
    const lost = "node-03";
    await onNode(lab, lost, "systemctl", "kill", "-s", "KILL", "corosync");
    await eventually(`${lost} to be off`, async () => {
      try {
        await execOnNode(lab, lost, ["/bin/true"]);
        return undefined;
      } catch (error) {
        return /is down/.test(String(error)) ? true : undefined;
      }
    });
    const history = await eventually("the fencing to appear in the history", async () => {
      const text = await onNode(lab, "node-01", "stonith_admin", "--history", lost, "--output-as=xml");
      return /status="success"/.test(text) ? text : undefined;
    });
    assert.match(history, new RegExp(`target="${lost}"`));
    await eventually("another node to watch the devices", async () => {
      const found = (await statuses(lab)).get("power");
      return found?.role === "Started" && !found.nodes.includes(lost) ? true : undefined;
    });
  });
});
