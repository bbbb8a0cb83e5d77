/** The outages and the idle cost of the cold program on the service network, for `bench:compare`. */
import { coldInputs } from "../harness/delivery/stack";
import { hungPostfix } from "../harness/intake/conditions";
import { restore } from "../harness/intake/stack";
import { killPort, pullCable } from "../harness/network/faults";
import { awaitNetworkFault } from "../harness/network/stack";
import { addressNode, sh } from "../harness/postfix/stack";
import type { Standby } from "../harness/postfix/standby";
import type { Lab } from "../lab";
import { repairServiceNetwork, serviceInterface } from "../lab/serviceNetwork";
import { idleMsPerSecond } from "./cost";
import type { LabStack } from "./failover";
import { outageSeconds } from "./faults";
import { awaitEndOfCheck } from "./intake";
import { plainFaults } from "./moves";

export const idle = "an idle node";
const networkFaults: Readonly<Record<string, typeof pullCable>> = { "pulled cable": pullCable, "dead port": killPort };
export const coldMeasures = [idle, ...Object.keys(plainFaults), ...Object.keys(networkFaults)];

/** Ends with the gateway's next ARP reply, so that each fault waits equally long for the next test of the frames. */
const awaitRound = `python3 -c "import socket
port = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM); port.bind(('${serviceInterface}', 0x806)); port.settimeout(30)
while port.recv(99)[7] != 2: pass"`;

export function measureCold(lab: Lab, stack: LabStack, standby: Standby, measure: string): Promise<number> {
  return stack.with({ ...coldInputs, standby }, async () => {
    await restore(lab, standby);
    if (measure === idle) return idleMsPerSecond(lab);
    const node = await addressNode(lab);
    const cut = networkFaults[measure];
    const seconds = await outageSeconds(lab, async () => {
      await sh(lab, node, cut ? awaitRound : `${awaitEndOfCheck}; ${plainFaults[measure]}`);
      await cut?.(lab, node);
    });
    await sh(lab, node, hungPostfix.undo);
    if (cut) await repairServiceNetwork(lab).then(() => awaitNetworkFault(lab, node, undefined));
    return seconds;
  });
}
