/** The tables that keep refused mail, as the real postmap of Debian 12 and 13 reads them. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { newInstallation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { refusalTables } from "../../../provider/src/mail/configuration/model/refusals";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

const cases = readFileSync(join(__dirname, "../../node/agreement/refusals.json"), "utf8");
const { kept, returned } = JSON.parse(cases) as Record<"kept" | "returned", string[]>;

const from = (server: string, reasons: readonly string[]) => reasons.map((one) => `5.7.1 host ${server} ${one}`);
const notFound = (name: string) =>
  `5.4.4 Host or domain name not found. Name service error for name=${name} type=A: Host not found`;

test("a drain leaves only a refused recipient to the node's own filter", needsRoot, async (t) => {
  const { sh, exec } = await newInstallation(t, "bookworm", "node-01");
  const code = "from pulumi_pacemaker.postfix.returns import recipient_table; print(recipient_table())";
  const cwd = join(__dirname, "../../../provider/src/node");
  await sh("cat >/etc/postfix/recipients", execFileSync("python3", ["-Bc", code], { cwd, encoding: "utf8" }));
  const statuses = [...from("hop.example.org[192.0.2.1]", [...kept, ...returned]), notFound("dest.test")];
  const { stdout } = await exec(["postmap", "-fq", "-", "regexp:/etc/postfix/recipients"], `${statuses.join("\n")}\n`);
  const recipients = returned.filter((one) => one.endsWith("RCPT TO command)"));
  assert.deepEqual(
    statuses.filter((one) => !stdout.includes(`${one}\t4${one.slice(1)}\n`)),
    from("hop.example.org[192.0.2.1]", recipients),
  );
});

for (const suite of ["bookworm", "trixie"] as const)
  test(`only what a fixed next hop refuses because of the node is kept (${suite})`, needsRoot, async (t) => {
    const { sh, exec } = await newInstallation(t, suite, "node-01");
    const [anyServer, namedServers] = refusalTables("/etc/postfix", [
      { name: "hop.example.org", isDomain: false },
      { name: "example.net", isDomain: true },
    ]);
    const fixed = ["hop.example.org[192.0.2.1]", "mx.example.net[192.0.2.1]", "192.0.2.1[192.0.2.1]", "::1[::1]"];
    const other = ["mx.dest.test[192.0.2.2]", "mx.hop.example.org[192.0.2.2]", "mx.dest.test[2001:db8::2]"];
    const statuses = [
      ...[...fixed, ...other].flatMap((server) => from(server, [...kept, ...returned])),
      notFound("hop.example.org"),
      notFound("dest.test"),
      "5.3.4 message size 20 exceeds size limit 10 of server hop.example.org[192.0.2.1]",
      "2.0.0 250 2.0.0 Ok: queued as 1",
    ];
    for (const [{ path, content }, servers] of [
      [anyServer!, [...fixed, ...other]],
      [namedServers!, fixed],
    ] as const) {
      await sh(`cat >${path}`, content);
      const { stdout, stderr } = await exec(["postmap", "-fq", "-", `regexp:${path}`], `${statuses.join("\n")}\n`);
      assert.equal(stderr, "");
      const changed = stdout.split("\n").flatMap((line) => {
        const [status, result] = line.split("\t");
        return status === result || line === "" ? [] : [[status, result]];
      });
      const expected = [...servers.flatMap((server) => from(server, kept)), notFound("hop.example.org")];
      assert.deepEqual(
        changed,
        expected.map((status) => [status, `4${status.slice(1)}`]),
      );
    }
  });
