/** Asks the provider why resources do not run, and creates such causes in the CIB. */
import assert from "node:assert/strict";
import { execOnNode, type Lab } from "../../../lab";
import { collectEvidence } from "../../../provider/src/inspect/diagnosis/collectEvidence";
import { explainNotStarted } from "../../../provider/src/inspect/diagnosis/explain";
import { observe } from "../../../provider/src/pacemaker/cib/cibReader";
import { sessionFor } from "../../support/deployment";
import type { ClusterSession } from "../../../provider/src/engine/session/clusterSession";

/** The lab's cluster, as a user's commands reach it, without ssh between. */
export function clusterAs(lab: Lab, user = "root"): ClusterSession {
  return sessionFor({ hosts: ["node-01"], user }, async () => ({
    address: "node-01",
    label: "node-01:22",
    exec: async (argv, { stdin } = {}) =>
      execOnNode(lab, "node-01", user === "root" ? argv : ["/usr/sbin/runuser", "--user", user, "--", ...argv], {
        timeoutMs: 60_000,
        ...(stdin === undefined ? {} : { stdin }),
      }),
  }));
}

export const dummy = (id: string, inner = "", attributes = "") =>
  `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"${attributes}>${inner}</primitive>`;
export const meta = (id: string, name: string, value: string, rule = "") =>
  `<meta_attributes id="${id}-meta">${rule}<nvpair id="${id}-${name}" name="${name}" value="${value}"/></meta_attributes>`;

/** Reads the cluster once. Returns a function that gives the causes for a resource, without the line of its status. */
export async function diagnose(lab: Lab): Promise<(id: string) => string[]> {
  const cluster = clusterAs(lab);
  const { status, cib } = await observe(cluster);
  const evidence = await collectEvidence(cluster);
  assert.ok(evidence);
  return (id) =>
    explainNotStarted(status, cib, [id], evidence)
      .split("\n")
      .map((line) => line.replace(/^- /, ""))
      .slice(1);
}

/** Adds to the configuration, in one change. */
export async function modify(lab: Lab, sections: string): Promise<void> {
  const done = await execOnNode(lab, "node-01", ["cibadmin", "--modify", "--allow-create", "--xml-pipe"], {
    stdin: `<configuration>${sections}</configuration>`,
    timeoutMs: 60_000,
  });
  assert.equal(done.code, 0, done.stderr);
}

/** The commands that the lines give, each once. */
export function commandsIn(lines: readonly string[]): string[] {
  const command = /"((?:pcs|cibadmin|crm_\w+|stonith_admin) .*?)"(?=[ ,;:)]|$)/g;
  const found = lines.flatMap((line) => [...line.matchAll(command)].map(([, text = ""]) => text));
  return [...new Set(found)];
}
