/**
 * The commands of examples/platform/README.md, outside the checkout and with the packed tarball. One lab is the
 * cluster of staging, and afterwards that of production. The subtests build on each other.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import {
  banner,
  configuredConnection,
  epoch,
  eventually,
  failedWith,
  freshLab,
  makeProject,
  oneSuite,
  onNode,
  servesHot,
  succeeded,
  whereAre,
  type Outcome,
} from "../../../harness/cluster";
import { runInLab } from "../../../harness/cluster/pulumi";
import { run, tarball } from "../../../harness/install";
import { sectionsOf } from "../../../harness/production/guide";

const page = "examples/platform/README.md";

/** Runs npm's commands, which need the registry and no cluster, and returns their output. */
function outsideLab(folder: string, script: string): Promise<string> {
  // Without a compiler, ssh2 skips its optional native code. With NODE_TEST_CONTEXT, `node --test` would run no file.
  const settings = `export CC=false CXX=false npm_config_audit=false npm_config_prefer_offline=true
    unset NODE_TEST_CONTEXT`;
  return run(folder, "sh", "-ec", `${settings}\n${script}`);
}

test("a team's component, from its package to the nightly check", async (t) => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "pacemaker-test-platform-")));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const program = join(root, "program");
  await tarball(root);

  const blocks = sectionsOf(page).flatMap(({ heading, texts }) => texts.map((text) => ({ heading, text })));
  /** Returns the page's next block of commands, which must be below this heading. */
  function take(heading: string): string {
    const block = blocks.shift();
    assert.equal(block?.heading, heading);
    return block.text.replaceAll("PATH/TO", root);
  }

  assert.match(await outsideLab(root, take("Pack the component")), /\bpass 3$/m);
  await outsideLab(join(root, "component"), take("Use it in a program"));
  // A CI job has only the program's repository.
  await outsideLab(root, "rm -r component pulumi-pacemaker-*.tgz; cd program; npm ci");

  const lab = await freshLab(t, oneSuite("trixie"));
  const { env } = await makeProject(t, lab, { program: "" });
  const inLab = (script: string, ...args: string[]): Promise<Outcome> =>
    runInLab(lab, ["sh", "-ec", script, "sh", ...args], {
      cwd: program,
      env: { ...env, npm_config_update_notifier: "false" },
      timeoutSeconds: 600,
    });

  succeeded(await inLab(take("Use it in a program").replace("198.51.100.25", lab.floatingAddress)));
  const { plain, secret } = configuredConnection(lab);
  const connection = [
    ...Object.entries(plain).flatMap((pair) => ["--plaintext", pair.join("=")]),
    ...Object.entries(secret).flatMap((pair) => ["--secret", pair.join("=")]),
  ];
  for (const stack of ["staging", "production"])
    succeeded(await inLab(`pulumi config set-all --path --stack ${stack} "$@"`, ...connection));

  const unitTests = take("Test without a cluster");
  const pullRequest = take("For a pull request");
  const [upStaging = "", gate = "", upProduction = "", ...others] = take("After the merge").trim().split("\n");
  const nightly = take("Every night");
  assert.deepEqual([...others, ...blocks], []);

  await t.test("the program has one copy of this package and of Pulumi's SDK", async () => {
    for (const name of ["pulumi-pacemaker", "@pulumi/pulumi"]) {
      const copies = await outsideLab(program, `find "$PWD" -path '*/node_modules/${name}'`);
      assert.equal(copies.trim(), join(program, "node_modules", name));
    }
  });

  await t.test("the program's unit tests pass", async () => {
    assert.match(await outsideLab(program, unitTests), /\bpass 2$/m);
  });

  await t.test("staging greets with its name", async () => {
    succeeded(await inLab(upStaging));
    assert.match(await banner(lab), /^220 staging\.example\.org /);
    succeeded(await inLab("pulumi destroy --stack staging --yes --skip-preview"));
  });

  await t.test("production passes the gate, and greets with its name", async () => {
    succeeded(await inLab(`${gate}\n${upProduction}`));
    await servesHot(lab);
    assert.match(await banner(lab), /^220 mail\.example\.org /);
  });

  await t.test("the nightly check passes after the address has moved", async () => {
    const active = await whereAre(lab, ["smtp_ip"]);
    await onNode(lab, active, "pcs", "node", "standby", active, "--wait=120");
    await onNode(lab, active, "pcs", "node", "unstandby", active, "--wait=120");
    assert.notEqual(await eventually("Postfix on every node", () => servesHot(lab)), active);
    succeeded(await inLab(nightly));
  });

  await t.test("the nightly check fails after changes by hand, and changes nothing", async () => {
    const state = async (): Promise<string> => succeeded(await inLab("pulumi stack export --stack production")).stdout;
    const before = await state();
    const stickiness = (value: string): Promise<string> =>
      onNode(lab, "node-01", "pcs", "resource", "meta", "smtp_ip", `resource-stickiness=${value}`);
    // The default stickiness yields to any other value, so only its removal is drift.
    await stickiness("");
    const version = await epoch(lab);
    failedWith(await inLab(nightly), "no changes were expected", /smtp_ip update/);
    assert.equal(await epoch(lab), version);
    await stickiness("+01");

    await onNode(lab, "node-02", "postconf", "-e", "myhostname=other.example.org");
    // Several parameters depend on this one, so its repair resets sessions.
    failedWith(await inLab(nightly), "is not as declared on node-02", "PACEMAKER_MAX_DISRUPTION=restart");
    assert.equal(await state(), before);

    const repair = "pulumi up --stack production --refresh --yes --skip-preview";
    succeeded(await inLab(`PACEMAKER_MAX_DISRUPTION=restart ${repair}`));
    assert.equal((await onNode(lab, "node-02", "postconf", "-h", "myhostname")).trim(), "mail.example.org");
  });

  await t.test("another address gets a comment with its restart, and does not pass the gate", async () => {
    succeeded(await inLab("pulumi config set --stack production ip 192.0.2.26"));
    const preview = await inLab(pullRequest);
    assert.equal(preview.code, 3, preview.output);
    assert.match(readFileSync(join(program, "preview.md"), "utf8"), /smtp\\?_ip.*restarts/);
    const refused = await inLab(`${gate}\n${upProduction}`);
    assert.equal(refused.code, 3, refused.output);
    await servesHot(lab);
  });
});
