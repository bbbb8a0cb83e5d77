/** Declares the stack of the intake rounds, holds it still, and restores it after a fault. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab } from "../../lab";
import { eventually, isControllerIdle } from "../cluster";
import { addressNode, everywhere, program, results, sh, waitForResults } from "../postfix/stack";
import type { Standby } from "../postfix/standby";
import { postgreyPort } from "./nodes";
import { requiredServers, unitOf } from "./servers";

/** The policy server is behind permit_mynetworks, where a session from the node itself never meets it. */
export const greylisting = {
  mynetworks: "127.0.0.0/8 [::1]/128",
  smtpd_recipient_restrictions: `permit_mynetworks, check_policy_service inet:127.0.0.1:${postgreyPort}`,
};

/** In cold standby, the milter runs on every node, and the policy server moves with Postfix. */
export function soakProgram(standby: Standby): string {
  const requires = requiredServers.map((server) => ({
    unit: unitOf(server),
    ...(standby === "cold" && server.kind === "milter" && { everyNode: true }),
  }));
  return program({ standby, healthCheck: { acceptsMail: true }, requires });
}

const onCluster = (lab: Lab, script: string): Promise<string> => sh(lab, lab.nodes[0]!.name, script);

export const makeSticky = (lab: Lab): Promise<string> =>
  onCluster(lab, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");

/**
 * The nodes see the load of the whole host. Pacemaker would then run one action at a time, so that after maintenance
 * mode a failing check on one node would keep the other node's from starting.
 */
export const ignoreHostLoad = (lab: Lab): Promise<string> =>
  onCluster(
    lab,
    "crm_attribute --name load-threshold --update 10000%; crm_attribute --name node-action-limit --update 10",
  );

export const awaitIdle = (lab: Lab): Promise<true> =>
  eventually("the cluster to finish its actions", async () => (await isControllerIdle(lab)) || undefined, 180);

/** Ends standby, failures and bans as an operator would, and waits until the check has passed again. */
export async function restore(lab: Lab, standby: Standby): Promise<void> {
  const forEachNode = (command: string): string => lab.nodes.map(({ name }) => `${command} --node ${name}`).join("\n");
  await onCluster(lab, forEachNode("crm_attribute --name standby --delete"));
  await awaitIdle(lab);
  // The check reports a hung Postfix only after the address has moved, so an idle cluster may yet have to stop it. A
  // cleanup during that stop would stall the cluster.
  await onCluster(
    lab,
    `crm_resource --wait --timeout 20s || true\ncrm_resource --cleanup\n${forEachNode("attrd_updater --name smtp_check --delete")}`,
  );
  await awaitIdle(lab);
  const passed = standby === "hot" ? everywhere(lab, "passed") : { [await addressNode(lab)]: "passed" };
  await waitForResults(lab, passed, 180);
  await awaitIdle(lab);
}

/** Returns whether the condition came true before the deadline. It asks rarely, because several labs share the host. */
export async function pollUntil(deadline: number, isTrue: () => Promise<boolean>): Promise<boolean> {
  while (!(await isTrue())) {
    if (Date.now() > deadline) return false;
    await sleep(700);
  }
  return true;
}

async function awaitCluster(what: string, isTrue: () => Promise<boolean>): Promise<void> {
  if (!(await pollUntil(Date.now() + 120_000, isTrue))) throw new Error(`Waited 120 s for ${what}.`);
}

/** Does the work while neither Pacemaker nor the check acts. */
export async function inMaintenance<Result>(lab: Lab, work: () => Promise<Result>): Promise<Result> {
  await onCluster(lab, "crm_attribute --name maintenance-mode --update true");
  try {
    await awaitCluster("the cluster to finish its actions", () => isControllerIdle(lab));
    return await work();
  } finally {
    await onCluster(lab, "crm_attribute --name maintenance-mode --delete");
  }
}

/** Clears the failures of the resources, and the results and bans of the check. */
export async function forgetFailures(lab: Lab): Promise<void> {
  const deletions = lab.nodes.map(({ name }) => `attrd_updater --name smtp_check --delete --node ${name}`);
  await onCluster(lab, ["crm_resource --cleanup", ...deletions].join("\n"));
}

/** Waits until every resource runs, and Pacemaker has nothing left to do. */
export function awaitResources(lab: Lab): Promise<void> {
  return awaitCluster("all resources to run", async () => {
    const status = await onCluster(lab, "crm_mon --output-as=xml --inactive");
    return !/<resource [^>]*(active="false"|failed="true"|pending=)/.test(status) && isControllerIdle(lab);
  });
}

/** Whether the check has passed wherever Postfix runs, and has no complaint about a cold standby. */
export async function hasPassed(lab: Lab, standby: Standby): Promise<boolean> {
  const published = Object.values(await results(lab));
  return published.length >= (standby === "hot" ? lab.nodes.length : 1) && published.every((one) => one === "passed");
}
