/** A promotable database on a live cluster: its monitors per role, and the preview of what depends on its promotion. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { parseCib } from "../../../provider/src/model/cib";
import {
  cibText,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onLab,
  onNode,
  succeeded,
  suitesOr,
  whereAre,
} from "../harness";
import { oursIn } from "../postfix/command";

const database = (monitor?: string) => `
const db = new pacemaker.Primitive("db", { connection, agent: "ocf:pacemaker:Stateful"${monitor ? `, operations: { monitor: ${monitor} }` : ""} });
const clone = new pacemaker.Clone("db-clone", { connection, resource: db, promotable: true });
`;

const address = `
new pacemaker.FloatingIp("vip", { connection, ip, cidrNetmask,
  with: { resource: clone, role: "Promoted" }, after: { resource: clone, action: "promote" } });
`;

async function monitors(lab: Lab): Promise<string[]> {
  return parseCib(await cibText(lab))
    .primitives.get("db")!
    .operations.filter(({ name }) => name === "monitor")
    .map(
      ({ interval, attributes }) =>
        `${attributes.role} ${interval} ${attributes.timeout}`,
    )
    .sort();
}

for (const suite of suitesOr("trixie"))
  onLab(suite, "a promotable database", (lab) => {
    test("the preview says that its address starts after the promotion, and it does", async (t) => {
      const program =
        database(
          `[{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }]`,
        ) + address;
      const project = await makeProject(t, lab(), { program });
      const { output } = succeeded(await project.preview());
      assert.match(
        output,
        /vip: is new, and starts after the promotion of db-clone\./,
      );
      assert.doesNotMatch(output, /would not run|pcs constraint delete/);
      const own = await oursIn(project, [
        ...["preview", "--host", lab().hosts[0]!],
        ...[
          "--identity",
          lab().privateKeyPath,
          "--known-hosts",
          lab().knownHostsPath,
        ],
      ]);
      assert.equal(own.code, 0, own.stdout + own.stderr);
      assert.match(own.stdout, /starts after the promotion of db-clone/);

      project.writeProgram(
        `${program}new pacemaker.LocationConstraint("never", { connection, resource: clone, role: "Promoted", rule: "defined #uname", score: "-INFINITY" });`,
      );
      const banned = succeeded(await project.preview()).output;
      assert.match(
        banned,
        /vip: would not run once it is made[^]*constraint never/,
      );

      project.writeProgram(program);
      succeeded(await project.up());
      assert.match(await whereAre(lab(), ["vip"]), /^node-0\d$/);
      assert.deepEqual(await monitors(lab()), [
        "Promoted 60s 30s",
        "Unpromoted 61s 30s",
      ]);
    });

    test("a monitor without a role is refused, and a list changes, adds and deletes monitors", async (t) => {
      await onNode(
        ...([lab(), "node-01", "/bin/sh", "-ec"] as const),
        `pcs resource create db ocf:pacemaker:Stateful op monitor interval=15s timeout=10s role=Promoted \\
          op monitor interval=16s timeout=10s role=Unpromoted
        pcs resource promotable db
        crm_resource --wait`,
      );
      const project = await makeProject(t, lab(), { program: database() });
      succeeded(await project.up());
      const version = await epoch(lab());
      project.writeProgram(database(`{ timeout: "30s" }`));
      const refusal =
        /db has a monitor per role in the cluster.*monitor: \[\{ role: "Promoted"/;
      assert.match(
        (await project.preview()).output.replace(/\s+/g, " "),
        refusal,
      );
      failedWith(await project.up(), refusal);
      assert.equal(await epoch(lab()), version);

      const both = `{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }`;
      project.writeProgram(
        database(`[${both}, { role: "Stopped", timeout: "5s" }]`),
      );
      succeeded(await project.up());
      assert.deepEqual(await monitors(lab()), [
        "Promoted 15s 30s",
        "Stopped 60s 5s",
        "Unpromoted 16s 30s",
      ]);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      project.writeProgram(database(`[${both}]`));
      succeeded(await project.up());
      assert.deepEqual(await monitors(lab()), [
        "Promoted 15s 30s",
        "Unpromoted 16s 30s",
      ]);
    });
  });
