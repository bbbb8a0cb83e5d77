/**
 * The file-backed cluster: a lab whose nodes run Pacemaker's tools on one shared CIB file instead of on the live
 * cluster. sshd, pcs, the agents' metadata and the scheduler are real. After each change, crm_simulate records what the
 * cluster would do as done. No agent runs, so nothing fails, takes time or sets a promotion score.
 */
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { execOnNode, type Lab } from "../../../lab";
import { labDir } from "../../../lab/paths";
import { cibText, onEveryNode } from "../cluster";
import { mountOnNodes } from "../share";

/** The scripts beside this file have these two paths too. */
const home = "/run/file-cluster";
const realTools = "/run/file-cluster-tools";

const log = "/var/log/pacemaker/pacemaker.log";

/** The script that stands in for each tool. */
const standIns: Record<string, string> = {
  cibadmin: "tool.sh",
  crm_attribute: "tool.sh",
  crm_mon: "tool.sh",
  crm_resource: "tool.sh",
  crm_simulate: "tool.sh",
  crm_ticket: "tool.sh",
  crm_verify: "tool.sh",
  crmadmin: "tool.sh",
  ip: "ip.py",
};

const sharedFolder = (lab: Lab): string => join(labDir(lab.name), "file-cib");

export class FileCluster {
  /** @param initialCib the live cluster's CIB at the start */
  private constructor(
    readonly lab: Lab,
    readonly initialCib: string,
  ) {}

  /** Switches a lab to a copy of its CIB. The live cluster keeps running, and is not changed. */
  static async start(lab: Lab): Promise<FileCluster> {
    await restoreLiveCluster(lab);
    const cluster = new FileCluster(lab, await cibText(lab));
    for (const file of readdirSync(__dirname)) cpSync(join(__dirname, file), join(sharedFolder(lab), file));
    await mountOnNodes(lab, sharedFolder(lab), home);
    const mounts = Object.entries(standIns).map(
      ([tool, script]) => `
        path=$(readlink -f "$(command -v ${tool})")
        cp "$path" ${realTools}/${tool}
        mount --bind ${home}/${script} "$path"`,
    );
    await onEveryNode(
      lab,
      `mkdir ${realTools}
      mount -t tmpfs tools ${realTools}
      ${mounts.join("")}
      touch ${home}/$(uname -n).log
      mount --bind ${home}/$(uname -n).log ${log}`,
    );
    await cluster.reset();
    return cluster;
  }

  /** Replaces the CIB, and lets the cluster settle. */
  async load(cib: string): Promise<void> {
    const script = `cat >${home}/cib.xml.next && python3 -I -S ${home}/advance.py`;
    const { code, stderr } = await execOnNode(
      this.lab,
      this.lab.nodes[0]!.name,
      ["flock", `${home}/lock`, "/bin/sh", "-c", script],
      { stdin: cib, timeoutMs: 60_000 },
    );
    if (code !== 0) throw new Error(`The CIB was not loaded: ${stderr}`);
  }

  reset(): Promise<void> {
    return this.load(this.initialCib);
  }

  stop(): Promise<void> {
    return restoreLiveCluster(this.lab);
  }
}

/** Gives the nodes their real tools back, if the lab is file-backed. A test that was killed leaves it that way. */
export async function restoreLiveCluster(lab: Lab): Promise<void> {
  if (!existsSync(sharedFolder(lab))) return;
  await onEveryNode(
    lab,
    `for path in $(readlink -f $(for tool in ${Object.keys(standIns).join(" ")}; do command -v $tool; done)) ${log} ${realTools} ${home}; do
      if mountpoint -q $path; then umount --lazy $path; fi
    done
    rm -rf ${realTools} ${home}`,
  );
  rmSync(sharedFolder(lab), { recursive: true });
}
