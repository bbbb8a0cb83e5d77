/** What the agents conclude about remote nodes, and about nodes without the health check, on Python 3.6. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

async function python(script: string, env: Record<string, string> = {}): Promise<string> {
  const argv = ["-B", "-c", `from pulumi_pacemaker.pacemaker import cluster\n${script}`];
  const options = { encoding: "utf8", env: { PYTHONPATH: agentPath, ...env } } as const;
  return execFileSync(await ensurePython36(console.log), argv, options).trim();
}

test("a node counts as checked only if the check has started there", needsPython36, async () => {
  const instance = (node: string, role: string) =>
    `<resource id="check" role="${role}"><node name="${node}"/></resource>`;
  const nodes = [..."abc"].map((name) => `<node name="${name}" online="true"/>`).join("");
  const status = `<r><nodes>${nodes}</nodes>${instance("a", "Started")}${instance("b", "Starting")}</r>`;
  const script = `cluster.run = lambda argv: b'${status}'\nprint(sorted(cluster.Status("check", "mx").checked))`;
  assert.equal(await python(script), "['a']");
});

test("a remote node publishes its result with crm_attribute", needsPython36, async () => {
  const publishedWith = (id: string) =>
    python(`cluster.run = lambda argv: print(*argv)\ncluster.publish("check", "a", "banned")`, {
      OCF_RESKEY_CRM_meta_on_node_uuid: id,
    });
  assert.equal(await publishedWith("1"), "attrd_updater --name check --node a --update banned");
  assert.equal(await publishedWith("a"), "crm_attribute --lifetime reboot --name check --node a --update banned");
});
