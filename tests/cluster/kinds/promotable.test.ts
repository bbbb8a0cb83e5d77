/** The preview of a resource that depends on a promotion is compared with what the cluster does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onLab, succeeded, suitesOr, whereAre } from "../harness";
import { oursIn } from "../postfix/command";
import { database, monitors } from "../config/promotableHelpers";

const address = `
new pacemaker.FloatingIp("vip", { connection, ip, cidrNetmask,
  with: { resource: clone, role: "Promoted" }, after: { resource: clone, action: "promote" } });
`;

for (const suite of suitesOr("trixie"))
  onLab(suite, "a promotable database", (lab) => {
    test("starts its address after the promotion, as the preview predicts", async (t) => {
      const program =
        database(`[{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }]`) + address;
      const project = await makeProject(t, lab(), { program });
      const { output } = succeeded(await project.preview());
      assert.match(output, /vip: is new, and starts after the promotion of db-clone\./);
      assert.doesNotMatch(output, /would not run|pcs constraint delete/);
      const own = await oursIn(project, [
        ...["preview", "--host", lab().hosts[0]!],
        ...["--identity", lab().privateKeyPath, "--known-hosts", lab().knownHostsPath],
      ]);
      assert.equal(own.code, 0, own.stdout + own.stderr);
      assert.match(own.stdout, /starts after the promotion of db-clone/);

      project.writeProgram(
        `${program}new pacemaker.LocationConstraint("never", { connection, resource: clone, role: "Promoted", rule: "defined #uname", score: "-INFINITY" });`,
      );
      const banned = succeeded(await project.preview()).output;
      assert.match(banned, /vip: would not run after it is created[^]*constraint never/);

      project.writeProgram(program);
      succeeded(await project.up());
      assert.match(await whereAre(lab(), ["vip"]), /^node-0\d$/);
      assert.deepEqual(await monitors(lab()), ["Promoted 60s 30s", "Unpromoted 61s 30s"]);
    });
  });
