/** examples/replicated-mail from its own files, on two virtual machines and a container that votes. */
import type { TestContext } from "node:test";
import { secondDiskDevice, type Lab } from "../../lab";
import type { Project } from "../cluster";
import { exampleProject, useKnownHosts } from "../examples/life";

export async function replicatedMailProject(test: TestContext, lab: Lab): Promise<Project> {
  const config = { ip: lab.floatingAddress, disk: secondDiskDevice, quorumDevice: lab.hosts[2]!, softdog: "true" };
  const twoNodes = { ...lab, hosts: lab.hosts.slice(0, 2) };
  const project = await exampleProject(test, twoNodes, { folder: "replicated-mail", config });
  await useKnownHosts(project);
  return project;
}
