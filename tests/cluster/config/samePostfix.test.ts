/** What previews, `explain` and `lint` say of nodes whose Postfix differs. postfix/configuration.test.ts has the check. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { configuration, failedWith, makeProject, oneSuite, onEveryNode, onFileCluster } from "../../../harness/cluster";
import { ours, oursIn } from "../../../harness/commands/command";
import { addressNode, otherNodes, program, sh } from "../../../harness/postfix/stack";
import { assertUpToDate, declare, deploy, previewOf } from "./helpers";

const stack = (inputs: object = {}) => program({ listeningPorts: [], ...inputs });

/** @param hosts the indexes of the hosts that the rollout reaches */
const settings = (main: object, hosts = [0, 1, 2]) =>
  declare(
    "PostfixConfiguration",
    "settings",
    `connection: ((pairs) => ({ ...connection, hosts: pairs.map(([host]) => host), hostKeys: Object.fromEntries(pairs) }))(
      Object.entries(connection.hostKeys).filter((_, index) => ${JSON.stringify(hosts)}.includes(index))),
    ...${JSON.stringify({ main, trial: false })}`,
  );

const differs = /smtp_service: the Postfix configuration differs between the nodes/;
const reported = ({ stdout }: { stdout: string }) => stdout.match(/Postfix on [^:]* differs from [^:]*/g) ?? [];

onFileCluster(oneSuite("trixie"), "nodes whose Postfix differs", (lab) => {
  async function newProject(t: TestContext) {
    await onEveryNode(lab(), "cp -a /etc/postfix /run/postfix.kept");
    t.after(() =>
      onEveryNode(lab(), "rm -rf /etc/postfix /var/lib/pulumi-pacemaker-files; mv /run/postfix.kept /etc/postfix"),
    );
    return makeProject(t, lab(), { program: "" });
  }
  const explained = async () => reported(await ours(lab(), ["explain", "--json"]));
  const isLinted = async () => (await ours(lab(), ["lint"])).stdout.includes("nodes-differ: smtp_service");

  const restrict = () => sh(lab(), "node-03", "postconf -e smtpd_client_restrictions=reject");

  test("refuse a create before anything is touched, unless the program ends the difference", async (t) => {
    const project = await newProject(t);
    await restrict();
    const before = await configuration(lab());
    const difference = `smtpd_client_restrictions: nothing on node-01, node-02; "reject"`;
    project.writeProgram(stack({ verifySync: true }));
    failedWith(await project.preview(), difference, "verifySync: false");
    project.writeProgram(stack({ postfix: { main: { biff: true }, trial: false } }));
    failedWith(await project.up(), difference, "verifySync: false");
    assert.equal(await configuration(lab()), before);
    assert.equal((await sh(lab(), "node-01", "postconf -h biff")).trim(), "no");

    await deploy(project, stack({ postfix: { main: { smtpd_client_restrictions: null }, trial: false } }));
  });

  test("are reported by the preview that adds verifySync: true", async (t) => {
    const project = await newProject(t);
    await deploy(project, stack());
    await restrict();
    assert.match(await previewOf(project, stack({ verifySync: true })), differs);
  });

  test("are reported by explain and lint, until verifySync is false", async (t) => {
    const project = await newProject(t);
    await deploy(project, stack());
    await restrict();
    const finding = "Postfix on node-03 differs from the active node-01 in smtpd_client_restrictions";
    assert.deepEqual([await explained(), await isLinted()], [[finding], true]);

    await deploy(project, stack({ verifySync: false }));
    assert.deepEqual([await explained(), await isLinted()], [[], false]);
    const adopted = await ours(lab(), ["adopt"]);
    assert.equal(adopted.code, 0, adopted.stderr);
    assert.match(adopted.stdout, /new pacemaker\.SmtpStack\(/);

    // Version 0.5.0 wrote no mark.
    await sh(lab(), "node-01", `cibadmin --delete --xpath '//nvpair[@name="pulumi-may-differ-smtp_service"]'`);
    assert.deepEqual(await explained(), [finding]);
    assert.deepEqual(reported(await oursIn(project, ["explain", "--json"])), []);
    await assertUpToDate(project);
  });

  test("are reported if one has missed the removal of a parameter that is no longer declared", async (t) => {
    const project = await newProject(t);
    const mail_name = { perNode: { "node-01": "One", "node-02": "Two", "node-03": "Three" } };
    await deploy(project, settings({ mail_name, smtpd_client_restrictions: "reject" }) + stack());
    const active = await addressNode(lab());
    assert.ok(otherNodes(lab(), active).includes("node-03"));
    await deploy(project, settings({ mail_name, smtpd_client_restrictions: null }, [0, 1]) + stack());
    await deploy(project, settings({ mail_name, biff: true }) + stack());
    assert.doesNotMatch(await configuration(lab()), /pulumi-outdated/);
    assert.deepEqual(await explained(), [
      `Postfix on node-03 differs from the active ${active} in smtpd_client_restrictions`,
    ]);
  });

  test("the preview names the package that SASL lacks", async (t) => {
    const project = await newProject(t);
    // The default options forbid PLAIN.
    const plugin = "$(echo /usr/lib/*/sasl2)/libcrammd5.so";
    await sh(lab(), "node-02", `touch ${plugin}`);
    t.after(() => sh(lab(), "node-02", `rm ${plugin}`));
    assert.match(
      await previewOf(
        project,
        stack({ verifySync: false, postfix: { main: { smtp_sasl_auth_enable: true }, trial: false } }),
      ),
      /smtp_postfix: smtp_sasl_auth_enable needs the package libsasl2-modules, which is missing on node-01, node-03\./,
    );
  });
});
