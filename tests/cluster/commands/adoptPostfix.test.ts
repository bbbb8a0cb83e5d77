/** The module that `adopt --postfix` writes gives a blank node the Postfix of the original, and leaves that as it is. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  bothSuites,
  bringUp,
  configuredConnection,
  labConnection,
  makeProject,
  onEveryNode,
  succeeded,
} from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { masters, sh, tls } from "../../../harness/postfix/stack";
import { labReset, type Lab } from "../../../lab";
import { awkwardSetup, canary, postfixServers } from "./postfixServers";

const [original, blank] = ["node-01", "node-02"];

/** The package adds these to every Postfix that has none. */
const statusFilters = ["lmtp_delivery_status_filter", "smtp_delivery_status_filter"];

const program = (trial: boolean): string => `import * as pacemaker from "pulumi-pacemaker";
import { postfix } from "./postfix";

new pacemaker.PostfixConfiguration("smtp", { ...postfix, trial: ${trial} });
`;

/** Undoes what the servers change outside of /etc/postfix, which the lab's reset restores. */
const restore = `cd /etc
[ -e /run/pristine.tar ] || tar -cf /run/pristine.tar aliases aliases.db mailname
tar -xf /run/pristine.tar
rm -rf letsencrypt lists ssl/*/adopted.* /usr/local/bin/adopted-filter`;

const lookup = `lookup() { postconf -hx "$1" | sed 's/proxy://g' | python3 -c '
import re, subprocess, sys
tables = re.findall(r"\\w+:\\{.*\\}|[^\\s,]+", sys.stdin.read())
sys.exit(subprocess.call(["postmap", "-q", sys.argv[1], *tables]))' "$2"; }`;

const listFiles = "find /etc /root /usr/local /var/lib/postfix -printf '%p %s %C@\\n' | sha256sum; ls -A /run";

async function reset(lab: Lab): Promise<void> {
  await onEveryNode(lab, restore);
  await labReset(lab);
}

/** Returns the lines of `postconf -n` and `postconf -M`, by parameter or service. */
async function settingsOf(lab: Lab, node: string): Promise<Record<string, string>> {
  const lines = (await sh(lab, node, "postconf -n; postconf -M")).trimEnd().split("\n");
  const nameOf = ([first, second]: string[]): string => (second === "=" ? first! : `${first}/${second}`);
  return Object.fromEntries(lines.map((line) => [nameOf(line.split(/\s+/)), line]));
}

async function probe(lab: Lab, node: string, probes: object): Promise<Record<string, string>> {
  const commands = Object.keys(probes);
  const output = await sh(lab, node, [lookup, ...commands.map((one) => `${one} || :; printf '\\0'`)].join("\n"));
  const answers = output.split("\0");
  return Object.fromEntries(commands.map((command, index) => [command, answers[index]!.trimEnd()]));
}

for (const suite of bothSuites("bookworm"))
  test(`adopt --postfix (${suite})`, async (t) => {
    const lab = await bringUp(suite, 2);
    t.after(() => reset(lab));
    const project = await makeProject(t, lab, { program: "", language: "typescript" });
    const { plain, secret } = configuredConnection(lab);
    await project.configure(plain, secret);
    const adopt = (...args: string[]) => oursIn(project, ["adopt", "--postfix", lab.hosts[0]!, ...args]);
    const read = (name: string): string => readFileSync(join(project.dir, name), "utf8");

    for (const { title, setup, needs = "", trial = false, probes, differences, added = [], listed } of postfixServers)
      await t.test(title, async (t) => {
        await reset(lab);
        await onEveryNode(lab, needs);
        await sh(lab, original, `${setup}\nsystemctl restart postfix ${suite === "bookworm" ? "postfix@-" : ""}`);
        assert.deepEqual(await probe(lab, original, probes), probes);
        const before = await settingsOf(lab, original);
        const [master, files] = [(await masters(lab))[original], await sh(lab, original, listFiles)];

        const { code, stdout, stderr } = await adopt("--out", "postfix.ts", "--force");
        t.diagnostic(stderr);
        assert.deepEqual({ code, stdout }, { code: 0, stdout: "" }, stderr);
        assert.equal(await sh(lab, original, listFiles), files);
        for (const pattern of listed) assert.match(stderr, pattern);
        // Postfix 3.7 and 3.10 have different defaults for these.
        const changed = [...differences, "smtpd_forbid_bare_newline", "smtpd_forbid_unauth_pipelining"].sort();
        for (const name of changed) assert.ok(stderr.includes(`\n- ${name}: It `), name);

        project.writeProgram(program(trial));
        const up = succeeded(await project.up());
        for (const text of [
          stderr,
          read("postfix.ts"),
          read("Pulumi.test.yaml"),
          up.stdout,
          await project.exportText(),
        ])
          for (const word of [canary, tls.key.split("\n")[1]!, "PRIVATE KEY"]) assert.ok(!text.includes(word), word);
        const after = await settingsOf(lab, blank);
        const names = Object.keys({ ...before, ...after }).sort();
        assert.deepEqual(
          names.filter((name) => before[name] !== after[name]),
          [...changed, ...statusFilters, ...added].sort(),
        );
        assert.deepEqual(await settingsOf(lab, original), after);
        for (const node of [blank, original]) assert.deepEqual(await probe(lab, node, probes), probes, node);
        assert.equal((await masters(lab))[original], master, "the original was restarted");
      });

    await t.test("keeps a secret of the stack that has another value, and needs a stack for secrets", async () => {
      await project.configure({}, { postfixSqlRoutesCf: "other" });
      const config = read("Pulumi.test.yaml");
      const taken = await adopt("--out", "second.ts");
      assert.equal(taken.code, 2);
      assert.match(taken.stderr, /has other values for postfixSqlRoutesCf: /);
      const login = ["--identity", lab.privateKeyPath, "--known-hosts", lab.knownHostsPath];
      const noStack = await adopt("--out", "second.ts", "--stack", "absent", ...login);
      assert.equal(noStack.code, 2);
      assert.match(noStack.stderr, /go into the secrets of a stack[^]*absent/);
      assert.equal(read("Pulumi.test.yaml"), config);
      assert.ok(!existsSync(join(project.dir, "second.ts")));
    });

    await t.test("names each file that it cannot carry over", async (t) => {
      await reset(lab);
      await sh(lab, original, awkwardSetup);
      const connection = { ...labConnection(lab), user: "operator", sudo: false };
      writeFileSync(join(project.dir, "connection.json"), JSON.stringify(connection));
      const { code, stdout, stderr } = await adopt("--connection", "connection.json");
      t.diagnostic(stderr);
      assert.equal(code, 1, stderr);
      const missing = stderr.split("Not carried over:\n")[1]!.split("\n\n")[0]!.trimEnd().split("\n");
      const expected = [
        /broken: The preview refuses it until you correct these in the program: line 1 /,
        /closed: It cannot be read: Permission denied/,
        /large: It is too large, with \d+ bytes/,
        /latin: It is binary, or is not UTF-8/,
        /lost: The table exists only as \/etc\/postfix\/lost\.db.*"postmap -s hash:\/etc\/postfix\/lost"/,
        /stale: Postfix uses \/etc\/postfix\/stale\.db, which has other entries/,
      ];
      assert.equal(missing.length, expected.length, stderr);
      expected.forEach((pattern, index) => assert.match(missing[index]!, pattern));
      assert.match(stdout, /^export const postfix: /m);
      assert.doesNotMatch(stdout, /example\.org|canary/);
    });
  });
