/** The guide's program with fencing, on three machines, without an admin host and a monitoring host. */
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { succeeded, type Project } from "../cluster";
import { offerPackages } from "../cluster/packages";
import { exampleProject, useKnownHosts } from "../examples/life";
import { bmcAddress, bmcLogin, Bmcs, type BmcProtocol } from "../fencing/bmcs";
import { update } from "../machines/project";
import { relayHost } from "../mail/relay";
import { nodes } from "./guide";

type Settings = Readonly<Record<string, string>>;

/** Configures the program as the guide does before its first update. Only virtual machines get the watchdog. */
export async function guideProject(t: TestContext, lab: Lab, settings: Settings = {}): Promise<Project> {
  const config = {
    ip: lab.floatingAddress,
    standby: "hot",
    ...(lab.nodes[0]!.isVirtual && { "watchdog.softdog": "true" }),
    ...settings,
  };
  const project = await exampleProject(t, lab, { folder: "from-scratch", config });
  await useKnownHosts(project);
  return project;
}

/** The guide's parameters of Postfix, with the lab's relay. */
export const relaySettings: Settings = {
  "postfix.myhostname": "mail.example.org",
  "postfix.mynetworks": "127.0.0.0/8 192.0.2.0/24",
  "postfix.relayhost": relayHost,
};

const agentSettings: Readonly<Record<BmcProtocol, Settings>> = {
  ipmi: {
    "fencing.tool": "ipmitool",
    "fencing.agent": "fence_ipmilan",
    "fencing.options.lanplus": "true",
    "fencing.options.cipher": "3",
  },
  redfish: { "fencing.agent": "fence_redfish", "fencing.options.ssl_insecure": "true" },
};

/** Gives each node a BMC, and adds them to the configuration. */
export async function addBmcs(t: TestContext, project: Project, protocol: BmcProtocol = "ipmi"): Promise<Bmcs> {
  const { lab } = project;
  const bmcs = await Bmcs.start(lab, nodes, protocol);
  t.after(() => bmcs.stop());
  // On Debian 13, fence-agents brings the libraries of all clouds, which take a virtual machine very long to install.
  const agents = protocol === "redfish" && lab.suite === "trixie" ? "fence-agents-redfish" : "fence-agents";
  const packages = [agents, ...(protocol === "ipmi" ? ["ipmitool"] : [])];
  await Promise.all(nodes.map((node) => offerPackages(lab, node, packages)));
  const config = {
    "fencing.package": agents,
    ...agentSettings[protocol],
    "fencing.options.username": bmcLogin.username,
    ...Object.fromEntries(nodes.map((node) => [`fencing.bmcs["${node}"].ip`, bmcAddress(node)])),
  };
  await project.configure(config, { "fencing.options.password": bmcLogin.password });
  return bmcs;
}

export async function deployWithBmcs(
  t: TestContext,
  lab: Lab,
  settings: Settings = {},
): Promise<{ project: Project; bmcs: Bmcs }> {
  const project = await guideProject(t, lab, settings);
  const bmcs = await addBmcs(t, project);
  succeeded(await update(project));
  return { project, bmcs };
}
