/** A cluster with the cold program, with the default timeouts or with those of examples/from-scratch. */
import type { TestContext } from "node:test";
import { fastTakeover } from "../../examples/from-scratch/fastTakeover";
import type { Lab } from "../../lab";
import { addServiceNetwork } from "../../lab/serviceNetwork";
import { freshMachines, makeProject, oneSuite, onEveryNode, succeeded } from "../cluster";
import { everywhere, waitForResults } from "../postfix/stack";
import { deliveryInputs, coldInputs } from "./stack";

/** The program for machines that form no cluster yet. */
export function takeoverProgram(isFast: boolean, standby: "cold" | "hot" = "hot", times?: object): string {
  const fast = isFast ? fastTakeover : undefined;
  const stack = {
    ...deliveryInputs(standby),
    healthCheck: { ...coldInputs.healthCheck, ...times },
    ...fast?.stack,
    strandedMail: "leave",
  };
  const properties = { "stonith-enabled": false, ...fast?.properties };
  return `
const cluster = new pacemaker.Cluster("mail", { connection, ...${JSON.stringify(fast?.cluster ?? {})} });
const properties = new pacemaker.ClusterProperties("properties", {
  connection: cluster.connection,
  properties: ${JSON.stringify(properties)},
});
new pacemaker.SmtpStack(
  "smtp",
  { connection: cluster.connection, ip, cidrNetmask, ...${JSON.stringify(stack)} },
  { dependsOn: properties },
);`;
}

/** Returns three new machines that run the program with the example's values. They end with the test. */
export async function deployFastTakeover(t: TestContext): Promise<Lab> {
  const lab = await addServiceNetwork(await freshMachines(t, oneSuite("bookworm"), "installed", 3));
  const project = await makeProject(t, lab, { program: takeoverProgram(true) });
  succeeded(await project.up());
  await waitForResults(lab, everywhere(lab, "passed"));
  return lab;
}

/** By node: the id of corosync's membership. It changes whenever the token is lost, even if no node leaves. */
export const ringIds = (lab: Lab): Promise<Record<string, string>> =>
  onEveryNode(lab, "corosync-quorumtool -s | grep '^Ring ID'");
