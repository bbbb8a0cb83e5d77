/** What a delivery round can do to a stack under load. Each event ends by restoring the cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import { cutNode, healNode, startNode, stopNode, waitMissed, waitOnline, type Lab } from "../../lab";
import { leaderOf } from "../../lab/cgroups";
import { eventually, succeeded, whereAre, type Project } from "../cluster";
import { Operations } from "../life/operations";
import { otherNodes, program, sh } from "../postfix/stack";
import type { Standby } from "../postfix/standby";
import { awaitIdle } from "../intake/stack";
import { relayPort, type Relay } from "../mail/relay";
import type { Random } from "../random";
import type { Load } from "./load";
import { deliveryInputs } from "./stack";

export interface Scene {
  readonly lab: Lab;
  readonly project: Project;
  readonly standby: Standby;
  /** The node that has the address. */
  readonly node: string;
  readonly load: Load;
  readonly relay: Relay;
  readonly random: Random;
  readonly say: (line: string) => void;
}

export interface DeliveryEvent {
  readonly name: string;
  /** Whether no client may see an error. */
  readonly isPlanned: boolean;
  readonly run: (scene: Scene) => Promise<unknown>;
}

/** How long a fault of the delivery lasts. */
const faultMs = 12_000;

/** Waits until another node has the address and serves the clients. */
async function servedElsewhere({ lab, node, load }: Scene): Promise<void> {
  const [other] = otherNodes(lab, node);
  const hasMoved = async (): Promise<true | undefined> =>
    (await whereAre(lab, ["smtp_ip"], other)) !== node || undefined;
  await eventually(`the address to leave ${node}`, hasMoved, 120);
  await load.served();
}

const byCommands = (name: string, leave: (node: string) => string, back: (node: string) => string): DeliveryEvent => ({
  name,
  isPlanned: true,
  async run(scene) {
    const { lab, node } = scene;
    await sh(lab, node, leave(node));
    await servedElsewhere(scene);
    await sh(lab, node, back(node));
    await waitOnline(lab, undefined, 180_000);
  },
});

const standbyEvent = byCommands(
  "standby",
  (node) => `pcs node standby ${node}`,
  (node) => `pcs node unstandby ${node}`,
);

async function bootAgain({ lab, node }: Scene): Promise<void> {
  await startNode(lab, node);
  await waitOnline(lab, undefined, 180_000);
}

async function reboot(scene: Scene): Promise<void> {
  const { lab, node } = scene;
  await sh(lab, node, "systemd-run --quiet --on-active=0.1 --timer-property=AccuracySec=1ms systemctl poweroff");
  await servedElsewhere(scene);
  await eventually(
    `${node} to be off`,
    () => Promise.resolve(leaderOf(lab.name, node) === undefined || undefined),
    120,
  );
  await bootAgain(scene);
}

async function cutPower(scene: Scene): Promise<void> {
  const { lab, node } = scene;
  // The host's kernel would otherwise close the node's connections in order.
  await cutNode(lab, node);
  await stopNode(lab, node);
  await waitMissed(lab, node);
  await servedElsewhere(scene);
  await healNode(lab, node);
  await bootAgain(scene);
}

/** Changes the program and changes it back. A hot Postfix cannot be restarted by `up`, so its address is. */
async function restartByUp({ lab, project, standby, load }: Scene): Promise<void> {
  const changed =
    standby === "hot"
      ? { ...deliveryInputs(standby), nic: "eth0" }
      : deliveryInputs(standby, { inet_protocols: "ipv4" });
  for (const inputs of [changed, deliveryInputs(standby)]) {
    project.writeProgram(program(inputs));
    const operations = await Operations.watch(lab);
    succeeded(await project.up());
    if (!(await operations.tasks()).includes(standby === "hot" ? "stop smtp_ip" : "stop smtp_service"))
      throw new Error("The change has restarted nothing.");
    await load.served();
  }
}

/** Keeps all nodes from the relay, so that the mail of the event is deferred. */
async function withoutRelay({ lab, load }: Scene, work: () => Promise<unknown>): Promise<void> {
  const onAll = (script: string): Promise<unknown> => Promise.all(lab.nodes.map(({ name }) => sh(lab, name, script)));
  await onAll(blockRelay);
  await load.served();
  await work();
  await onAll(unblockRelay);
}

export const blockRelay = `nft 'add table inet norelay; add chain inet norelay out { type filter hook output priority 0; }; add rule inet norelay out tcp dport ${relayPort} reject with tcp reset'`;
export const unblockRelay = "nft delete table inet norelay 2>/dev/null || :";

/** Stops or kills one of the programs that the master runs on the node at this moment. */
async function disturbDaemon({ lab, node, random, say }: Scene): Promise<void> {
  const children = `-P "$(pgrep -x master)"`;
  const running = await sh(lab, node, `pgrep -l ${children} | cut -d' ' -f2 | sort -u`);
  const [name, signal] = [random.pick(running.trim().split("\n")), random.pick(["STOP", "KILL"])];
  say(`  SIG${signal} to ${name}`);
  await sh(lab, node, `pkill -${signal} ${children} -x ${name} || :`);
  await sleep(faultMs);
  await sh(lab, node, `pkill -CONT -x ${name} || :`);
}

const planned = (name: string, run: DeliveryEvent["run"]): DeliveryEvent => ({ name, isPlanned: true, run });
const fault = (name: string, run: DeliveryEvent["run"]): DeliveryEvent => ({ name, isPlanned: false, run });

export const events: readonly DeliveryEvent[] = [
  standbyEvent,
  byCommands(
    "ban",
    (node) => `pcs resource ban smtp_ip ${node}`,
    (node) => `pcs resource clear smtp_ip ${node}`,
  ),
  byCommands(
    "pcs cluster stop",
    () => "pcs cluster stop --force",
    () => "systemctl start corosync pacemaker",
  ),
  planned("reboot", reboot),
  planned("an up that restarts", restartByUp),
  planned("pcs resource restart", ({ lab, node, standby }) =>
    sh(lab, node, `pcs resource restart smtp_service${standby === "hot" ? "-clone" : ""}`),
  ),
  planned("standby without the relay", (scene) => withoutRelay(scene, () => standbyEvent.run(scene))),
  fault("power cut without the relay", (scene) => withoutRelay(scene, () => cutPower(scene))),
  fault("a daemon of Postfix", disturbDaemon),
  planned("a hung relay", async ({ relay }) => {
    relay.freeze(true);
    await sleep(faultMs).finally(() => relay.freeze(false));
  }),
].map((event) => ({ ...event, run: (scene) => event.run(scene).then(() => awaitIdle(scene.lab)) }));
