/** Tests how a rollout of SynchronizedFiles treats the services of the cluster. */
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import {
  findBrokenServices,
  parseUnitRuns,
  type ServiceSample,
} from "../../../provider/src/pacemaker/model/nodeServices";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { agentFiles } from "../../../provider/src/resources/agents/files";
import { spoolNodeFiles } from "../../../provider/src/mail/spool/model/nodeFiles";
import { resourceTypes } from "../../../provider/src/registry";
import { startRun } from "../../support/deployment";

const resource = (id: string, agent: string, node: string, role = "Started") =>
  `<resource id="${id}" resource_agent="${agent}" role="${role}" active="true"><node name="${node}"/></resource>`;
const policy = (node: string, role?: string) => resource("policy", "systemd:postgrey", node, role);
const failure = (node: string, time: string) =>
  `<failure op_key="policy_monitor_30000" task="monitor" node="${node}" exitstatus="not running" last-rc-change="${time}"/>`;
const statusXml = (resources: string, failures = "") =>
  `<pacemaker-result><summary><current_dc with_quorum="true"/></summary>` +
  `<nodes><node name="one" online="true"/><node name="two" online="true"/></nodes>` +
  `<resources>${resources}</resources><failures>${failures}</failures></pacemaker-result>`;

function sample({ state = "active", restarts = 0, resources = policy("one"), failures = "" } = {}): ServiceSample {
  const units = parseUnitRuns(["postgrey.service"], `NRestarts=${restarts}\nActiveState=${state}\n`);
  return { node: "one", status: parseStatus(statusXml(resources, failures)), units, time: "0" };
}

describe("a service after the activation", () => {
  const problems = (now: ServiceSample, before = sample(), previous = now) =>
    findBrokenServices(before, previous, now).map(({ problem }) => problem);

  test("is broken if only systemd knows that it has ended, also with exit code 0", () => {
    for (const state of ["failed", "inactive"]) assert.deepEqual(problems(sample({ state })), ["has ended"]);
  });

  test("is broken if Pacemaker or systemd has started it again after a crash", () => {
    assert.deepEqual(
      problems(sample({ failures: failure("one", "now") }), sample({ failures: failure("one", "then") })),
      ["has failed (monitor: not running)"],
    );
    assert.deepEqual(problems(sample({ restarts: 1 }), sample(), sample()), [
      "has ended, and systemd has started it again",
    ]);
  });

  test("is not broken if Pacemaker stops or moves it without a failure", () => {
    for (const resources of [policy("one", "Stopping"), policy("two"), ""])
      assert.deepEqual(problems(sample({ state: "inactive", resources })), []);
    assert.deepEqual(problems(sample({ state: "inactive" }), sample(), sample()), []);
  });

  test("is not broken by what happened earlier, or on another node", () => {
    for (const old of [{ state: "failed" }, { restarts: 2 }, { failures: failure("one", "then") }])
      assert.deepEqual(problems(sample(old), sample(old)), []);
    assert.deepEqual(problems(sample({ failures: failure("two", "now") })), []);
  });
});

const hot = resource("ip", "ocf:heartbeat:IPaddr2", "one") + policy("one") + policy("two");

/** Previews and creates SynchronizedFiles on two simulated nodes. Returns the messages, and the steps of the rollout. */
async function deploy(resources: string, given: object = {}, { isSystemdLost = false, present = {} } = {}) {
  const messages: string[] = [];
  const steps: string[] = [];
  const answer = (node: string, stdin: unknown): object => {
    const encoded = /b64decode\("([^"]*)"\)/.exec(String(stdin))![1]!;
    const request = JSON.parse(Buffer.from(encoded, "base64").toString()) as { do: string; reports?: unknown[] };
    const isLost = isSystemdLost && steps.at(-1) === `commit ${node}`;
    const reports = (request.reports ?? []).map(() => ({ code: Number(isLost), words: "ActiveState=active" }));
    if (reports.length > 0) steps.push(`sample ${node}`);
    if (["commit", "revert"].includes(request.do)) steps.push(`${request.do} ${node}`);
    return {
      node,
      hostName: node,
      status: statusXml(resources),
      files: node === "two" ? present : {},
      problems: [],
      failed: [],
      reports,
    };
  };
  const connection = { hosts: ["one", "two"] };
  const session = startRun(
    (_, address) =>
      Promise.resolve({
        address,
        label: address,
        exec: (_argv, options) =>
          Promise.resolve({ code: 0, stdout: JSON.stringify(answer(address, options?.stdin)), stderr: "" }),
      }),
    ({ text }) => Promise.resolve(void messages.push(text)),
  ).session(connection);
  const files = { "/etc/default/postgrey": { content: "", owner: "root", group: "root", mode: "0644" } };
  const request = { session, inputs: { connection, resourceId: "files", files, ...given }, previous: undefined };
  const type = resourceTypes.get("synchronizedFiles")!;
  await type.preflight(request);
  const error = await type.apply(request).then(() => "", String);
  return { isUnproven: messages.some((text) => text.includes("cannot be proven")), steps, error, messages };
}

const systemctl = (verb: string) => ({ activate: ["/usr/bin/systemctl", verb, "postgrey"] });

test("the node with the address is last, unless the service runs only on another node", async () => {
  for (const given of [{}, { service: "policy" }])
    assert.deepEqual((await deploy(hot, given)).steps, ["commit two", "commit one"]);
  const { steps } = await deploy(hot + resource("web", "systemd:nginx", "two"), { service: "web" });
  assert.deepEqual(steps, ["commit one", "commit two"]);
});

test("a first deployment and the package's own files cause neither a wait nor a remark", async () => {
  for (const [resources, given] of [
    ["", {}],
    [hot, { files: agentFiles({ check: "smtp_check", service: "smtp_service" }) }],
    [hot, spoolNodeFiles("smtp_spool", "-", "/var/spool/postfix", ["postgrey"])],
  ] as const) {
    const { isUnproven, steps } = await deploy(resources, { ...given, ...systemctl("reload") });
    assert.deepEqual([isUnproven, steps.toSorted()], [false, ["commit one", "commit two"]]);
  }
});

test("a node whose services cannot be checked ends the rollout", async () => {
  const { error, steps } = await deploy(hot, systemctl("try-restart"), { isSystemdLost: true });
  assert.match(error, /the services on two could not be checked[^]*The old files were restored on every node/);
  assert.deepEqual(steps, ["sample two", "commit two", "sample two", "revert two", "sample two"]);
});

test("the preview calls files unproven unless they have a check or cause a restart", async () => {
  const isUnproven = async (given: object) => (await deploy(policy("remote"), given)).isUnproven;
  assert.equal(await isUnproven({}), true);
  assert.equal(await isUnproven(systemctl("try-reload-or-restart")), true);
  assert.equal(await isUnproven(systemctl("try-restart")), false);
  assert.equal(await isUnproven({ activate: ["/bin/sh", "-c", "true && systemctl try-restart postgrey"] }), false);
  assert.equal(await isUnproven({ check: ["/bin/true"] }), false);
});

test("the preview installs a missing file, replaces another, and names nodes with the same work together", async () => {
  const path = "/etc/default/postgrey";
  const textWith = async (present: object): Promise<string | undefined> =>
    (await deploy(hot, { service: "ip" }, { present })).messages[0];
  assert.equal(await textWith({}), `expected: files: this change will install ${path} on two, one (active, last).`);
  assert.equal(
    await textWith({ [path]: { sha256: "0" } }),
    `expected: files: this change will replace ${path} on two; install ${path} on one (active, last).`,
  );
});
