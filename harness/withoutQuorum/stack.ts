/** A relay without quorum and fencing, with the times of a MailRelay, on the lab's service network. */
import type { TestContext } from "node:test";
import type { Lab, Suite } from "../../lab";
import { addServiceNetwork, serviceFloatingAddress } from "../../lab/serviceNetwork";
import { defaultToleratedPauseMs, timingOf, type TimingInputs } from "../../provider/src/pacemaker/model/timing";
import { freshMachines, makeProject, oneSuite, succeeded, type Project } from "../cluster";
import { deliveryInputs } from "../delivery/stack";
import { everywhere, waitForResults } from "../postfix/stack";

export interface RelayOptions {
  /** Adds the IPv6 address `smtp_ip6` to the stack. */
  readonly hasIpv6?: boolean;
  /** Further parameters of main.cf. */
  readonly main?: object;
  /** Inputs of the stack, which replace the usual ones. */
  readonly inputs?: object;
  /** Further cluster properties. */
  readonly properties?: object;
  /** The inputs of `timingOf`. Default: `defaultTiming` for the lab's nodes, and in `relayProgram` for two. */
  readonly timing?: TimingInputs;
}

export const defaultTiming = (nodes: number): TimingInputs => ({
  toleratedPauseMs: defaultToleratedPauseMs,
  nodes,
  links: 1,
});

const secondAddress = `
const ip6 = new pacemaker.FloatingIp(
  "smtp_ip6",
  { connection: cluster.connection, ip: "${serviceFloatingAddress(6)}", cidrNetmask: 64, group: "smtp-stack" },
  { dependsOn: properties },
);`;

/** The program for machines of the stage "installed". */
export function relayProgram({ hasIpv6 = false, main, inputs, properties, timing }: RelayOptions = {}): string {
  const values = timingOf(timing ?? defaultTiming(2));
  const own = { waitForQuorum: false, healthCheck: values.healthCheck, strandedMail: "leave" };
  const stack = { ...deliveryInputs("hot", main), ...own, ...inputs };
  const members = hasIpv6 ? 'members: [{ id: ip6.resourceId, place: "before" }], ' : "";
  return `
const cluster = new pacemaker.Cluster("mail", { connection, ...${JSON.stringify(values.cluster)} });
const properties = new pacemaker.ClusterProperties("properties", {
  connection: cluster.connection,
  properties: ${JSON.stringify({ ...values.properties, ...properties })},
});${hasIpv6 ? secondAddress : ""}
new pacemaker.SmtpStack(
  "smtp",
  { connection: cluster.connection, ip, cidrNetmask, ${members}...${JSON.stringify(stack)} },
  { dependsOn: properties },
);`;
}

export interface DeployedRelay {
  /** Its floating address is on the service network. */
  readonly lab: Lab;
  readonly project: Project;
}

/** Gives machines of the stage "installed" the service network, and deploys the program. */
export async function deployRelayOn(t: TestContext, machines: Lab, options: RelayOptions = {}): Promise<DeployedRelay> {
  const lab = await addServiceNetwork(machines);
  const project = await makeProject(t, lab, {
    program: relayProgram({ timing: defaultTiming(lab.nodes.length), ...options }),
  });
  succeeded(await project.up([], { timeoutSeconds: 900 }));
  await waitForResults(lab, everywhere(lab, "passed"));
  return { lab, project };
}

/** The same on new machines, which end with the test. */
export async function deployRelay(
  t: TestContext,
  nodes: number,
  options: RelayOptions = {},
  suite: Suite = oneSuite("bookworm"),
): Promise<DeployedRelay> {
  return deployRelayOn(t, await freshMachines(t, suite, "installed", nodes), options);
}
