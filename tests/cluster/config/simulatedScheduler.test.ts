/** Compares the scheduler of tests/node/simulation with crm_simulate, on the configuration of a real SmtpStack. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { makeProject, oneSuite, onEveryNode, onFileCluster } from "../../../harness/cluster";
import { REPO } from "../../../harness/places";
import { program, sh } from "../../../harness/postfix/stack";
import { deploy } from "./helpers";
import { location, runningOn } from "./scheduler";

interface Case {
  hasPreference: boolean;
  holder: number;
  nodes: ("" | "banned" | "offline" | "failed")[];
  target: number | null;
}

const nameOf = (number: number) => `node-0${number + 1}`;

/** Prints the node of the address, if it has one. A ban is a permanent attribute here, which the same rule reads. */
function simulation({ nodes }: Case): string {
  const each = (condition: string, text: (node: string) => string) =>
    nodes.flatMap((one, number) => (one === condition ? text(nameOf(number)) : [])).join(" ");
  return `export CIB_file=/run/copy.xml; cp /run/base.xml $CIB_file
    ${each("banned", (node) => `crm_attribute -N ${node} -n smtp_check -v banned;`)}
    crm_simulate --xml-file $CIB_file --simulate ${each("offline", (node) => `--node-down ${node}`)} \
      ${each("failed", (node) => `--op-inject smtp_service_monitor_30000@${node}=1`)} >/run/outcome
    sed -n '/^Revised/,$ s/.* smtp_ip.*Started //p' /run/outcome`;
}

onFileCluster(oneSuite("bookworm"), "the simulated scheduler", (lab) => {
  test("places the address where Pacemaker does", async (t) => {
    t.after(() => onEveryNode(lab(), "rm -rf /usr/lib/ocf/*/pulumi-pacemaker /etc/systemd/system/postfix*.d"));
    const env = { ...process.env, PYTHONPATH: join(REPO, "provider/src/node") };
    const options = { cwd: join(REPO, "tests/node"), env, encoding: "utf8" } as const;
    const all = JSON.parse(execFileSync("python3", ["-B", "-m", "simulation.placements"], options));
    const project = await makeProject(t, lab(), { program: "" });
    for (const [standby, cases] of Object.entries<Case[]>(all)) {
      await deploy(
        project,
        program({ standby, listeningPorts: [], healthCheck: {}, meta: { "resource-stickiness": 1 } }),
      );
      let prepared = "";
      for (const one of cases) {
        const setUp = [
          "crm_attribute --name no-quorum-policy --update ignore",
          ...runningOn(nameOf(one.holder)),
          ...(one.hasPreference ? [location("smtp_ip", nameOf(0), "INFINITY")] : []),
        ].join("\n");
        if (setUp !== prepared)
          await sh(lab(), "node-01", `cibadmin --query >/run/base.xml; export CIB_file=/run/base.xml; ${setUp}`);
        prepared = setUp;
        const found = (await sh(lab(), "node-01", simulation(one))).trim();
        assert.equal(found, one.target === null ? "" : nameOf(one.target), `${standby}: ${JSON.stringify(one)}`);
      }
    }
  });
});
