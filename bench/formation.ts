/** From machines that have the packages to the first greeting, with a Cluster and by hand. Then a power cut. */
import { randomBytes } from "node:crypto";
import { labDown, labUp, stopNode, type Lab, type Suite } from "../lab";
import { startProber } from "../harness/cluster/outage";
import { whereAre } from "../harness/cluster/cluster";
import { snapshotModules } from "../harness/cluster/modules";
import { smtpStack, withOnly } from "../harness/cluster/stack";
import { formationFigures as names } from "./formationFigures";
import type { Benchmark } from "./measure";
import { BenchProject } from "./project";
import { byHand, timed } from "./smtp";
import { onAll, ssh, sshUntil } from "./ssh";

const labName = "bench-machines";

const program = (inputs: string): string => `
const cluster = new pacemaker.Cluster("mail", {
  connection: { hosts: connection.hosts, privateKey: connection.privateKey },
  trustOnFirstUse: true,
  packages: ["postfix"],
  ${inputs}
});
const fencing = new pacemaker.ClusterProperties("no-fencing", {
  connection: cluster.connection,
  properties: { "stonith-enabled": false },
});
new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection: cluster.connection, ip, cidrNetmask }, { dependsOn: fencing });
`;

export async function onNewMachines<Result>(suite: Suite, work: (lab: Lab) => Promise<Result>): Promise<Result> {
  await labDown(labName);
  const lab = await labUp({ suite, name: labName, stage: "installed" });
  try {
    return await work(lab);
  } finally {
    await labDown(labName);
  }
}

/** `pcs cluster destroy` would wait for the election in a default cluster that has just started. That is not measured. */
async function waitForDefaultClusters(lab: Lab): Promise<void> {
  for (const { name } of lab.nodes)
    await sshUntil(lab, name, "sleep 1; crm_mon -1 || true", (text) => text.includes("partition with quorum"));
}

async function formByHand(lab: Lab): Promise<void> {
  const first = lab.nodes[0]!.name;
  const password = randomBytes(12).toString("hex");
  for (const { name } of lab.nodes) await ssh(lab, name, "pcs cluster destroy && chpasswd", `hacluster:${password}\n`);
  // The addresses are needed because each machine's own name is 127.0.1.1.
  const nodes = lab.nodes.map(({ name, address }) => `${name} addr=${address}`).join(" ");
  await ssh(lab, first, `pcs host auth ${nodes} -u hacluster`, `${password}\n`);
  await ssh(lab, first, `pcs cluster setup mail ${nodes} --enable`);
  await ssh(lab, first, "pcs cluster start --all --wait");
  await ssh(lab, first, "pcs property set stonith-enabled=false");
  await byHand(lab);
}

/** Returns the seconds for which a client is not greeted after the active node has lost its power. */
async function cutPower(lab: Lab): Promise<number> {
  await onAll(lab, "crm_resource --wait");
  const prober = startProber(lab, new AbortController().signal, 20);
  try {
    await prober.greeted(20, Date.now());
    const cutAt = Date.now();
    await stopNode(lab, await whereAre(lab, smtpStack.members));
    await prober.greeted(20, Date.now());
    return prober.outageSince(cutAt) / 1000;
  } finally {
    await prober.stop();
  }
}

export function formationBenchmarks(suite: Suite, cleanUp: (() => void)[]): Benchmark[] {
  const projectOf = (lab: Lab, inputs: string): Promise<BenchProject> =>
    BenchProject.make(lab, program(inputs), cleanUp, {}, snapshotModules());
  const toGreeting = async (lab: Lab, name: string, work: () => Promise<unknown>): Promise<Record<string, number>> => {
    await waitForDefaultClusters(lab);
    const seconds = await timed(lab, name, async () => void (await work()));
    return { [name]: seconds[name]! };
  };
  const benchmark = (name: string, run: (lab: Lab) => Promise<Record<string, number>>): Benchmark => ({
    name,
    run: () => onNewMachines(suite, run),
  });
  return [
    benchmark(names.ours, async (lab) => {
      const project = await projectOf(lab, "");
      const seconds = await toGreeting(lab, names.ours, () => project.run("up"));
      return { ...seconds, [names.defaultToken]: await cutPower(lab) };
    }),
    benchmark(names.byHand, (lab) => toGreeting(lab, names.byHand, () => formByHand(lab))),
    benchmark(names.shortToken, async (lab) => {
      await (await projectOf(lab, "totem: { token: 1000 }")).run("up");
      return { [names.shortToken]: await cutPower(lab) };
    }),
  ];
}
