/** The guide's program on three machines with a BMC each, without an admin host and a monitoring host. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Lab } from "../../lab";
import { succeeded, type Project } from "../cluster";
import { offerPackages } from "../cluster/packages";
import { exampleProject } from "../examples/life";
import { bmcAddress, bmcLogin, Bmcs, ipmiPackages } from "../fencing/bmcs";
import { update } from "../machines/project";
import { nodes } from "./guide";

/** Only virtual machines get the watchdog. */
export async function deployWithBmcs(
  t: TestContext,
  lab: Lab,
  settings: Readonly<Record<string, string>> = {},
): Promise<{ project: Project; bmcs: Bmcs }> {
  const bmcs = await Bmcs.start(lab, nodes);
  t.after(() => bmcs.stop());
  await Promise.all(nodes.map((node) => offerPackages(lab, node, ipmiPackages)));
  const config = {
    ip: lab.floatingAddress,
    standby: "hot",
    "packages[0]": "ipmitool",
    "fencing.package": "fence-agents",
    "fencing.agent": "fence_ipmilan",
    "fencing.options.lanplus": "true",
    "fencing.options.cipher": "3",
    "fencing.options.username": bmcLogin.username,
    ...Object.fromEntries(nodes.map((node) => [`fencing.bmcs["${node}"].ip`, bmcAddress(node)])),
    ...(lab.nodes[0]!.isVirtual && { "watchdog.softdog": "true" }),
    ...settings,
  };
  const secrets = { "fencing.options.password": bmcLogin.password };
  const project = await exampleProject(t, lab, { folder: "from-scratch", config, secrets });
  if (lab.nodes[0]!.isVirtual) {
    // The kernel of the virtual machines has no packet filter.
    const program = readFileSync(join(project.dir, "index.ts"), "utf8");
    writeFileSync(join(project.dir, "index.ts"), program.replace(/gracePeriod: .*|"nftables", /g, ""));
  }
  // The example trusts each host key at the first contact.
  succeeded(await project.pulumi(["config", "rm", "--path", "pacemaker:connection.hostKeys"]));
  succeeded(await update(project));
  return { project, bmcs };
}
