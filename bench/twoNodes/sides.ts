/** The two contenders of the part "two-nodes", with what a bad day needs to know about them. */
import { designatedController, eventually, onEveryNode } from "../../harness/cluster";
import { awaitIdle } from "../../harness/intake/stack";
import { holders } from "../../harness/network/stack";
import { addressLeaves, everywhere, sh, waitForResults } from "../../harness/postfix/stack";
import { Faults } from "../../harness/withoutQuorum/faults";
import { defaultTiming } from "../../harness/withoutQuorum/stack";
import { waitOnline, type Lab } from "../../lab";
import { viewFrom } from "../../lab/health";
import { timingOf } from "../../provider/src/pacemaker/model/timing";
import type { Contender } from "../keepalived/contender";
import { pacemakerContender } from "../keepalived/ours";
import { installKeepalived, keepalivedContender, type Timing } from "../keepalived/vrrp";
import type { TwoNodeSide } from "../twoNodesFigures";

export interface Side extends Omit<Contender, "name"> {
  readonly name: TwoNodeSide;
  readonly lab: Lab;
  /** Like `restore`. The node that it returns is the one whose loss is worst. */
  restoreLeader(): Promise<string>;
  /** Runs the work while the nodes do not get each other's heartbeats. */
  withoutHeartbeats(work: () => Promise<void>): Promise<void>;
  /** Whether each node believes that it is alone. */
  isSplit(): Promise<boolean>;
  /** Waits until both nodes run Postfix and one has the address. It repairs nothing. */
  awaitWhole(): Promise<unknown>;
}

const awaitOneHolder = (lab: Lab): Promise<true> =>
  eventually("the address on one node", async () => (await holders(lab)).length === 1 || undefined);

/** The lab must run the guide's program. */
export function ourSide(lab: Lab): Side {
  const contender = pacemakerContender(lab, "hot", parseInt(timingOf(defaultTiming(2)).healthCheck.interval, 10));
  const names = lab.nodes.map(({ name }) => name);
  const restoreHolder = async (isDc: boolean): Promise<string> => {
    const holder = await contender.restore();
    if ((holder === (await eventually("a DC", () => designatedController(lab)))) === isDc) return holder;
    await sh(lab, holder, contender.handOver(holder));
    await addressLeaves(lab, holder);
    return contender.restore();
  };
  return {
    ...contender,
    name: "ours",
    lab,
    powerCuts: [{ measure: "power cut", run: async (cut) => cut(await restoreHolder(false)) }],
    restoreLeader: () => restoreHolder(true),
    withoutHeartbeats: (work) =>
      new Faults(lab).during([{ kind: "heartbeats", sides: names.map((name) => [name]) }], work),
    async isSplit() {
      const views = await Promise.all(names.map((name) => viewFrom(lab.name, name)));
      return views.every((view) => view?.online.length === 1);
    },
    async awaitWhole() {
      await waitOnline(lab);
      await waitForResults(lab, everywhere(lab, "passed"));
      await awaitIdle(lab);
      await awaitOneHolder(lab);
    },
  };
}

/** VRRP has the IP protocol 112. */
const dropVrrp = `nft 'add table inet vrrp; add chain inet vrrp in { type filter hook input priority 0; }; add rule inet vrrp in ip protocol 112 drop'`;

/** Installs and starts keepalived. */
export async function keepalivedSide(lab: Lab, timing: Timing): Promise<Side> {
  await installKeepalived(lab);
  await onEveryNode(lab, "systemctl enable --quiet keepalived");
  const contender = await keepalivedContender(lab, "keepalived", timing);
  await contender.restore();
  return {
    ...contender,
    name: "keepalived",
    lab,
    restoreLeader: () => contender.restore(),
    async withoutHeartbeats(work) {
      await onEveryNode(lab, dropVrrp);
      try {
        await work();
      } finally {
        await onEveryNode(lab, "nft delete table inet vrrp");
      }
    },
    isSplit: async () => (await holders(lab)).length === lab.nodes.length,
    async awaitWhole() {
      for (const { name } of lab.nodes) await contender.awaitBoot(name);
      await eventually("keepalived on each node", () => onEveryNode(lab, "systemctl is-active keepalived"));
      await awaitOneHolder(lab);
    },
  };
}
