/** The cold program on a `Cluster`. */
import { setTimeout as sleep } from "node:timers/promises";
import { fastTakeover } from "../../examples/from-scratch/fastTakeover";
import { designatedController, eventually } from "../../harness/cluster";
import { takeoverProgram } from "../../harness/delivery/takeover";
import { awaitIdle, restore } from "../../harness/intake/stack";
import { awaitNetworkFault } from "../../harness/network/stack";
import { addressNode, otherNodes, sh } from "../../harness/postfix/stack";
import type { Standby } from "../../harness/postfix/standby";
import { waitOnline, type Lab } from "../../lab";
import { healthCheckDefaults } from "../../provider/src/pacemaker/model/healthCheck";
import { awaitEndOfCheck } from "../intake";
import { likeKeepalived, type ContenderName } from "../keepalivedFigures";
import type { BenchProject } from "../project";
import type { Contender, PowerCut } from "./contender";

/** Longer than a takeover with the fast values. Asking Pacemaker during that time would slow the takeover down. */
const undisturbedMs = 3000;

/** Deploys the program, or changes the running cluster to it. */
export async function ourContender(lab: Lab, project: BenchProject, name: ContenderName): Promise<Contender> {
  const isFast = name === "our fast values";
  const standby = name === "our cold standby" ? "cold" : "hot";
  const times = name === likeKeepalived ? { interval: "2s", timeout: "2s", failures: 2 } : undefined;
  project.change(takeoverProgram(isFast, standby, times), {});
  await project.run("up");
  const checkSeconds = parseInt(
    (isFast ? fastTakeover.stack.healthCheck : (times ?? healthCheckDefaults)).interval,
    10,
  );
  return {
    ...pacemakerContender(lab, standby, checkSeconds),
    name,
    powerCuts: [
      powerCut(lab, standby, "power cut", (dc, holder) => (holder === dc ? otherNodes(lab, dc)[0]! : holder)),
      ...(isFast ? [powerCut(lab, standby, "power cut, active DC", (dc) => dc)] : []),
    ],
  };
}

/** What all of our programs have in common. `checkSeconds` is the interval of the health check. */
export function pacemakerContender(
  lab: Lab,
  standby: Standby,
  checkSeconds: number,
): Omit<Contender, "name" | "powerCuts"> {
  return {
    restartsInPlace: standby === "cold",
    async restore() {
      await restore(lab, standby);
      return addressNode(lab);
    },
    handOver: (node) => `crm_attribute --node ${node} --name standby --update on`,
    awaitCheck: (phase) => `${awaitEndOfCheck}; sleep ${phase * checkSeconds}`,
    // Corosync's token has no period to which a fault could be tied.
    awaitHeartbeat: () => Promise.resolve(),
    awaitTakeover: () => sleep(undisturbedMs),
    awaitNetwork: (node) => awaitNetworkFault(lab, node, undefined),
    awaitBoot: () => waitOnline(lab),
  };
}

/** @param choose gets the DC and the node with the address, and returns the node that gets the address and is cut */
function powerCut(
  lab: Lab,
  standby: Standby,
  measure: PowerCut["measure"],
  choose: (dc: string, holder: string) => string,
): PowerCut {
  return {
    measure,
    async run(cut) {
      await restore(lab, standby);
      const dc = await eventually("a DC", () => designatedController(lab));
      const holder = await addressNode(lab);
      const victim = choose(dc, holder);
      if (victim === holder) return cut(victim);
      await sh(lab, dc, `crm_resource --resource smtp_ip --move --node ${victim}`);
      await eventually(`the address on ${victim}`, async () => (await addressNode(lab)) === victim || undefined);
      await awaitIdle(lab);
      const seconds = await cut(victim);
      await sh(lab, dc, "crm_resource --resource smtp_ip --clear");
      return seconds;
    },
  };
}
