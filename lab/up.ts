/** Creates a lab and waits until it is ready. */

import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { basePath, ensureBase } from "./base";
import { boot, mountRoot, runOnNode } from "./containers";
import { capture, run } from "./command";
import { removeLab } from "./down";
import { allProcesses, unifiedCgroup } from "./cgroups";
import { labNames, makeLabFolder, refuseElsewhere, refuseForeign } from "./folder";
import { findMissingInUse, waitHealthy } from "./health";
import { installTools, labObstacles, ObstaclesError, virtualTools } from "./host";
import { describeLab, type Lab } from "./lab";
import { withLock } from "./lock";
import { waitBooted, writeMachineFiles } from "./machines";
import { makeNetwork } from "./network";
import { makeSecrets, readHostKeys, writeNodeFiles } from "./node-files";
import { baselineFile, labFile, nodePaths } from "./paths";
import {
  clientAddress,
  floatingAddress,
  networkPrefix,
  planLab,
  virtualAmong,
  type LabOptions,
  type LabPlan,
  type NodePlan,
  type Suite,
} from "./plan";
import { bareRecipe, recipeOf } from "./recipes";
import { overSsh } from "./ssh";
import { applyVariant } from "./variant";
import { makeDisks } from "./virtual/disks";
import { ensureKernel } from "./virtual/kernel";
import { powerOn } from "./virtual/power";
import { allDone } from "./wait";

export type Log = (line: string) => void;

/** Installs the missing tools and builds the base images in advance, so that each lab starts quickly. */
export async function prepareLabs(suites: readonly Suite[], log: Log = () => undefined): Promise<void> {
  await installTools(log);
  for (const suite of suites) await ensureBase(suite, log);
}

export interface EnsuredLab {
  readonly lab: Lab;
  /** Whether the lab was up and healthy already. */
  readonly isReused: boolean;
}

/** Like `ensureLab`, for callers that need only the lab. */
export async function labUp(options?: LabOptions, log?: Log, signal?: AbortSignal): Promise<Lab> {
  return (await ensureLab(options, log, signal)).lab;
}

/** Starts a lab, or reuses a healthy one. It removes the partial lab if it fails or is interrupted. */
export async function ensureLab(
  options: LabOptions = {},
  log: Log = () => undefined,
  signal?: AbortSignal,
): Promise<EnsuredLab> {
  const { name } = planLab(options);
  const obstacles = labObstacles();
  if (obstacles.length > 0) throw new ObstaclesError(obstacles);
  const bringUp = async (): Promise<EnsuredLab> => {
    refuseForeign(name);
    refuseElsewhere(name, allProcesses(unifiedCgroup(name)).length);
    const existing = describeLab(name);
    const reason = await reasonToRecreate(name, existing, options);
    if (existing && reason === undefined) {
      log(`lab ${name} is up already`);
      return { lab: existing, isReused: true };
    }
    if (reason !== undefined) log(`recreating lab ${name}: ${reason}`);
    const plan = planLab(withExistingOptions(options, existing));
    try {
      await removeLab(name);
      await installTools(log, signal, virtualAmong(plan.nodes).length > 0 ? virtualTools : {});
      return { lab: await build(plan, log, signal), isReused: false };
    } catch (error) {
      log("removing the partial lab");
      await removeLab(name);
      throw error;
    }
  };
  return withLock(name, bringUp, { log, signal });
}

/** Options that are not given default to those of the existing lab. */
function withExistingOptions(options: LabOptions, existing: Lab | undefined): LabOptions {
  return {
    name: options.name,
    suite: options.suite ?? existing?.suite,
    nodes: options.nodes ?? existing?.nodes.length,
    stage: options.stage ?? existing?.stage,
    variant: options.variant ?? existing?.variant,
    virtual: options.virtual ?? (existing && virtualAmong(existing.nodes).length),
  };
}

/** Returns why the existing lab cannot be reused, or undefined if it can or if there is none. */
async function reasonToRecreate(
  name: string,
  existing: Lab | undefined,
  options: LabOptions,
): Promise<string | undefined> {
  if (!existing) {
    return labNames().includes(name) ? "its last start did not finish" : undefined;
  }
  return mismatch(existing, options) ?? (await findMissingInUse(existing));
}

/** Describes the first given option that the existing lab does not match. */
export function mismatch(
  existing: Pick<LabPlan, "suite" | "nodes" | "stage" | "variant">,
  { suite, nodes, stage, variant, virtual }: LabOptions,
): string | undefined {
  if (suite !== undefined && suite !== existing.suite) {
    return `its suite is ${existing.suite}, and ${suite} was requested`;
  }
  if (nodes !== undefined && nodes !== existing.nodes.length) {
    return `its number of nodes is ${existing.nodes.length}, and ${nodes} was requested`;
  }
  if (stage !== undefined && stage !== (existing.stage ?? "cluster")) {
    return `it came up at another stage than "${stage}"`;
  }
  if (variant !== undefined && variant !== existing.variant) return `it is not of the variant ${variant}`;
  const machines = virtualAmong(existing.nodes).length;
  if (virtual !== undefined && virtual !== machines) {
    return `its number of virtual machines is ${machines}, and ${virtual} was requested`;
  }
  return undefined;
}

async function build(plan: LabPlan, log: Log, signal?: AbortSignal): Promise<Lab> {
  if (virtualAmong(plan.nodes).length > 0) await ensureKernel(log, signal);
  for (const recipe of new Set(plan.nodes.map((node) => recipeOf(plan, node))))
    await ensureBase(plan.suite, log, signal, recipe);
  if (plan.stage === "installed") await ensureBase(plan.suite, log, signal, bareRecipe);
  const dir = makeLabFolder(plan.name);

  log(`creating ${plan.nodes.length} nodes of ${plan.suite} and their network`);
  const key = join(dir, "id_ed25519");
  await run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", key]);
  const secrets = makeSecrets(plan, readFileSync(`${key}.pub`, "utf8"));
  await allDone([
    makeNetwork(plan),
    ...plan.nodes.map(async (node) => {
      const root = await mountRoot(plan.name, node.name, basePath(plan.suite, recipeOf(plan, node)));
      await (plan.stage
        ? writeMachineFiles(root, plan, node, secrets.publicKey)
        : writeNodeFiles(root, plan, node, secrets));
      if (plan.variant) await applyVariant(root, node, plan.variant);
      if (node.isVirtual) await makeDisks(plan.name, node, signal);
    }),
  ]);
  const hostKeys = writeKnownHosts(plan, join(dir, "known_hosts"));

  log("booting");
  signal?.throwIfAborted();
  await allDone(plan.nodes.map((node) => (node.isVirtual ? powerOn(plan.name, node) : boot(plan.name, node))));
  if (plan.stage) {
    await waitBooted(plan, plan.nodes, signal);
  } else {
    await waitFormed(plan, log, signal);
    await saveBaseline(plan);
  }

  const lab: Lab = {
    ...plan,
    hosts: plan.nodes.map((node) => node.address),
    user: "root",
    privateKeyPath: key,
    knownHostsPath: join(dir, "known_hosts"),
    hostKeys,
    floatingAddress,
    cidrNetmask: networkPrefix,
    clientAddress,
    versions: await readVersions(plan),
    path: labFile(plan.name),
  };
  await allDone(lab.nodes.map((node) => checkSsh(lab, node)));
  const unfinished = `${lab.path}.new`;
  writeFileSync(unfinished, `${JSON.stringify(lab, undefined, 2)}\n`);
  renameSync(unfinished, lab.path);
  return lab;
}

function writeKnownHosts(plan: LabPlan, file: string): Record<string, string> {
  const keys = plan.nodes.map((node) => ({ node, keys: readHostKeys(nodePaths(plan.name, node.name).root) }));
  const lines = keys.flatMap(({ node, keys }) => keys.map((key) => `${node.address},${node.name} ${key}\n`));
  writeFileSync(file, lines.join(""));
  return Object.fromEntries(keys.map(({ node, keys }) => [node.address, keys[0] ?? ""]));
}

async function waitFormed(plan: LabPlan, log: Log, signal?: AbortSignal): Promise<void> {
  const onMissing = (missing: string): void => log(`... ${missing}`);
  // The Postfix of a variant does not start by itself.
  const ports = plan.variant && [22, 2224];
  await waitHealthy(plan.name, plan.nodes, { timeoutMs: 180_000, intervalMs: 250, signal, onMissing }, ports);
  log(`partition with quorum, all nodes online, ${ports ? "sshd and pcsd" : "sshd, pcsd and Postfix"} answer`);
}

/** Removes the short dc-deadtime, and saves the configuration for `reset`. */
async function saveBaseline(plan: LabPlan): Promise<void> {
  const node = plan.nodes[0]?.name ?? "";
  await runOnNode(plan.name, node, ["crm_attribute", "--type", "crm_config", "--name", "dc-deadtime", "--delete"]);
  const configuration = await runOnNode(plan.name, node, ["cibadmin", "--query", "--scope", "configuration"]);
  writeFileSync(baselineFile(plan.name), configuration);
}

async function readVersions(plan: LabPlan): Promise<Lab["versions"]> {
  const status = await capture([
    "chroot",
    nodePaths(plan.name, plan.nodes[0]?.name ?? "").root,
    "dpkg-query",
    "--show",
    "--showformat",
    "${Version}\n",
    "pacemaker",
    "pcs",
  ]);
  const [pacemaker = "", pcs = ""] = status.stdout.split("\n").map((version) => version.replace(/-[^-]*$/, ""));
  return { pacemaker, pcs };
}

async function checkSsh(lab: Lab, node: NodePlan): Promise<void> {
  await run(overSsh(lab, node.name, ["true"]), { timeoutMs: node.isVirtual ? 120_000 : 15_000 });
}
