/** Checks that an SmtpStack whose create is refused without a preview has taken nothing from an existing stack. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  failedWith,
  freshFileCluster,
  labConnection,
  makeProject,
  oneSuite,
  onEveryNode,
  succeeded,
  withOnly,
  type Project,
} from "../../../harness/cluster";
import { makeYamlProject } from "../../../harness/cluster/yaml";
import { membersOf } from "../../../harness/life/observe";
import { program } from "../../../harness/postfix/stack";
import { assertUpToDate, deploy, shell } from "./helpers";

const postfix = { main: { smtpd_banner: "second" } };
const first = { listeningPorts: [], requires: ["opendkim"], healthCheck: {} };

async function partsInState(project: Project): Promise<string[]> {
  return (await project.resources()).flatMap(({ type, id }) => (type.startsWith("pulumi:") ? [] : (id ?? [])));
}

test("a second SmtpStack is refused as a whole", async (t) => {
  const lab = await freshFileCluster(t, oneSuite("trixie"));
  const files = "cat /etc/postfix/main.cf; find /usr/lib/ocf/resource.d/pulumi-pacemaker -type f -exec sha256sum {} +";
  const snapshot = async () => [await configuration(lab), await onEveryNode(lab, files)];

  const otherIp = lab.floatingAddress.replace(/\d+$/, (last) => String(Number(last) + 1));
  const owner = await makeProject(t, lab, { program: "", ownProcesses: true });
  await deploy(owner, program(first));
  const before = await snapshot();
  const second = await makeProject(t, lab, { program: "" });
  const stack = (inputs: object) => program({ ...first, ...inputs });
  const everything = { listeningPorts: [25], gracePeriod: "5s", autoDrain: true, members: [] };

  const refusals: Record<string, [program: string, message: RegExp]> = {
    "another address": [program({ listeningPorts: [], ip: otherIp }), /\[conflict\] smtp_ip\b/],
    "another service": [stack({ timeouts: { start: "77s" } }), /\[conflict\] smtp_service\b/],
    "a group without a member": [stack({ requires: [] }), /\[conflict\] .*smtp-stack\b/],
    "a group that is refused after parts with derived inputs": [
      stack({ ...everything, requires: [{ unit: "dovecot", everyNode: true }] }),
      /\[conflict\] .*smtp-stack\b/,
    ],
    "another health check": [stack({ healthCheck: { failures: 9 } }), /\[conflict\] smtp_check\b/],
    "a Postfix configuration that is not valid": [
      stack({ postfix: { main: { no_such_parameter: "1" } } }),
      /smtp_postfix\b[^]*no_such_parameter/,
    ],
    "the same Postfix under other ids": [
      stack({ idPrefix: "other", ip: otherIp, requires: [], postfix }),
      /\[conflict\] other_service\b/,
    ],
    "a change beyond maxDisruption": [
      stack({ ip: otherIp, adopt: "update", maxDisruption: "reload" }),
      /maxDisruption/,
    ],
    "an address that arrives late": [
      `const late = new Promise((resolve) => setTimeout(resolve, 1500, "${otherIp}"));
        new pacemaker.SmtpStack("smtp", { connection, cidrNetmask, ...${JSON.stringify(withOnly(first))}, ip: late });`,
      /\[conflict\] smtp_ip\b/,
    ],
  };
  for (const [name, [text, message]] of Object.entries(refusals))
    await t.test(name, async () => {
      second.writeProgram(text);
      failedWith(await second.up(["--continue-on-error"]), message);
      assert.deepEqual(await partsInState(second), []);
      assert.deepEqual(await snapshot(), before);
    });

  await t.test("an input that fails in the program", async (t) => {
    const text = stack({ members: [{ id: "other", place: "beside" }] });
    const failing = await makeProject(t, lab, { program: text, ownProcesses: true });
    failedWith(await failing.up(), 'the place of other is "beside"');
    assert.deepEqual(await partsInState(failing), []);
  });

  await t.test("in another language", async (t) => {
    const properties = {
      ...withOnly(first),
      connection: labConnection(lab),
      ip: lab.floatingAddress,
      cidrNetmask: lab.cidrNetmask,
      requires: [],
    };
    const resources = { smtp: { type: "pacemaker:SmtpStack", properties } };
    const yaml = await makeYamlProject(t, lab, "second", { resources });
    failedWith(await yaml.up(), /\[conflict\] .*smtp-stack\b/);
    assert.deepEqual(await partsInState(yaml), []);
  });

  await t.test("its destroy leaves the first stack as it is", async () => {
    succeeded(await second.destroy());
    assert.deepEqual(await snapshot(), before);
  });

  await t.test("an identical one is adopted, and stores nothing about the other parts", async () => {
    await deploy(second, program(first));
    assert.deepEqual((await partsInState(second)).sort(), (await partsInState(owner)).sort());
    assert.deepEqual(await snapshot(), before);
    for (const { inputs = {}, outputs = {} } of await second.resources())
      assert.equal("__component" in inputs || "__component" in outputs, false);
    await assertUpToDate(second);
  });

  await t.test("a part that the first stack creates again is not taken for a new component", async () => {
    await shell(lab, "pcs resource delete smtp_ip --force");
    // The address is new again, and the service would be refused if it were new too.
    await deploy(owner, program({ ...first, healthCheck: undefined, timeouts: { start: "77s" } }), ["--refresh"]);
    assert.deepEqual(await membersOf(lab, "smtp-stack"), ["smtp_ip", "smtp_opendkim", "smtp_service"]);
  });
});
