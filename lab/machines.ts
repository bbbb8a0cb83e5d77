/** The nodes of a lab that comes up without a cluster: machines as a cloud provider delivers them. */

import { randomBytes } from "node:crypto";
import { appendFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { basePath } from "./base";
import { run } from "./command";
import { mountRoot, powerOff } from "./containers";
import { findSilentNode } from "./health";
import type { Lab } from "./lab";
import { authorise, makeHostKeys, putMail, readHostKeys } from "./node-files";
import { resolvConf } from "./node-texts";
import { startNode } from "./nodes";
import { nodePaths } from "./paths";
import { clientAddress, clientName, containersAmong, virtualAmong, type LabPlan, type NodePlan } from "./plan";
import { bareRecipe, packageSource, recipeOf } from "./recipes";
import { waitMachineBooted } from "./virtual/boot";
import { makeDisks, replaceSecondDisk, secondDiskBytes } from "./virtual/disks";
import { waitUntil } from "./wait";

/** Writes what a machine needs before its first boot. */
export async function writeMachineFiles(root: string, plan: LabPlan, node: NodePlan, publicKey: string): Promise<void> {
  const put = (path: string, text: string): void => writeFileSync(join(root, path), text, { mode: 0o644 });
  put("etc/hostname", `${node.name}\n`);
  // As Debian's installer leaves it: the machine's own name is a loopback address, and the others are unknown.
  put(
    "etc/hosts",
    "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n" +
      `127.0.1.1 ${node.name}.lab.example ${node.name}\n` +
      `${clientAddress} ${clientName}.lab.example ${clientName}\n`,
  );
  put("etc/resolv.conf", resolvConf);
  put("etc/machine-id", `${randomBytes(16).toString("hex")}\n`);
  put("etc/apt/sources.list", `deb [trusted=yes] file:${packageSource} ./\n`);
  if (plan.stage === "installed" && !node.isVirtual) await addPackageDefaults(root, plan);
  if (plan.stage === "installed" || node.isVirtual) putMail(root, node);
  for (const home of ["root", "home/deploy"]) authorise(root, home, publicKey);
  await makeHostKeys(root, node);
}

/** Gives the base of a cluster node the package source of a bare one, and corosync's default configuration back. */
async function addPackageDefaults(root: string, plan: LabPlan): Promise<void> {
  const source = join(basePath(plan.suite, bareRecipe), packageSource);
  const target = join(root, packageSource);
  mkdirSync(target, { recursive: true });
  await run(["mount", "--bind", "-o", "ro", source, target]);
  const corosync = readdirSync(source).find((name) => name.startsWith("corosync_"));
  await run([
    "sh",
    "-c",
    'dpkg-deb --fsys-tarfile "$1" | tar -x -C "$2" "$3"',
    "sh",
    join(source, corosync ?? ""),
    root,
    "./etc/corosync/corosync.conf",
  ]);
}

/** Waits until the machines accept ssh. Containers with the packages also have to run pcsd. */
export async function waitBooted(
  { name, stage }: LabPlan,
  nodes: readonly NodePlan[],
  signal?: AbortSignal,
): Promise<void> {
  const ports = stage === "installed" ? [22, 2224] : [22];
  for (const node of virtualAmong(nodes)) await waitMachineBooted(name, node, signal);
  const containers = containersAmong(nodes);
  await waitUntil("the machines to boot", () => Promise.resolve(findSilentNode(name, containers, ports)), {
    intervalMs: 150,
    timeoutMs: 180_000,
    signal,
  });
}

/** Replaces a node by a new machine with the same name, address and disk size. Returns its new ed25519 host key. */
export async function rebuildMachine(lab: Lab, name: string): Promise<string> {
  const node = lab.nodes.find((candidate) => candidate.name === name);
  if (!node) throw new Error(`Lab ${lab.name} has no ${name}.`);
  await powerOff(lab.name, name);
  const paths = nodePaths(lab.name, name);
  const diskBytes = secondDiskBytes(lab.name, name);
  await run(["umount", "--recursive", paths.root]);
  rmSync(paths.dir, { recursive: true });
  const base = basePath(lab.suite, recipeOf(lab, node));
  const root = await mountRoot(lab.name, name, base);
  const publicKey = await readFile(`${lab.privateKeyPath}.pub`, "utf8");
  await writeMachineFiles(root, lab, node, publicKey);
  if (node.isVirtual) {
    await makeDisks(lab.name, node);
    replaceSecondDisk(lab.name, name, diskBytes);
  }
  await startNode(lab, name);
  await waitBooted(lab, [node]);
  const [key = ""] = readHostKeys(root);
  // The lab itself reaches a virtual machine by ssh.
  if (node.isVirtual) appendFileSync(lab.knownHostsPath, `${node.address} ${key}\n`);
  return key;
}
