/** A BMC for each node: Debian's ipmi_sim or a mock of Redfish, at an address of the lab's bridge. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { basePath, inNamespace, type Lab } from "../../lab";
import { run } from "../../lab/command";
import { ipBatch } from "../../lab/network";
import { waitUntil } from "../../lab/wait";
import { unpackPackages } from "../cluster/packages";
import { Power } from "./power";

export const bmcLogin = { username: "hafence", password: "canary-of-a-bmc" };

/** The packages with which a node can use a BMC. */
export const ipmiPackages = ["fence-agents", "ipmitool"];

export const bmcAddress = (node: string): string => `192.0.2.1${node.slice(-2)}`;

const controller = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 1 1 0 0x9f 1 1
mc_enable 0x20
`;

const lanConf = (node: string, password: string): string => `name "${node}"
set_working_mc 0x20
startlan 1
  addr ${bmcAddress(node)} 623
  priv_limit admin
  allowed_auths_admin md5
  guid ${node.slice(-2).repeat(16)}
endlan
chassis_control "sh /mnt/chassis.sh ${node}"
user 2 true "${bmcLogin.username}" "${password}" admin 60 md5
`;

export type BmcProtocol = "ipmi" | "redfish";

export class Bmcs {
  private readonly running = new Map<string, () => Promise<void>>();
  private readonly passwords = new Map<string, string>();
  private readonly vanished = new Set<string>();

  private constructor(
    readonly power: Power,
    private readonly protocol: BmcProtocol,
  ) {}

  static async start(lab: Lab, nodes: readonly string[], protocol: BmcProtocol = "ipmi"): Promise<Bmcs> {
    const bmcs = new Bmcs(new Power(lab), protocol);
    const { folder } = bmcs.power;
    await unpackPackages(lab.suite, ["openipmi"], folder);
    cpSync(join(__dirname, "chassis.sh"), join(folder, "chassis.sh"));
    writeFileSync(join(folder, "controller"), controller);
    for (const node of nodes) await bmcs.repair(node);
    return bmcs;
  }

  isRunning(node: string): boolean {
    return this.running.has(node);
  }

  /** The BMC no longer answers, not even to ARP. */
  async fail(node: string): Promise<void> {
    const end = this.running.get(node);
    if (!end) return;
    this.running.delete(node);
    await ipBatch(this.power.lab.namespace, [`address delete ${bmcAddress(node)}/32 dev lab0`]);
    await end();
  }

  /** Only ARP is answered, as by a router in front of a dead BMC. */
  async vanish(node: string): Promise<void> {
    this.vanished.add(node);
    await ipBatch(this.power.lab.namespace, [`rule add from ${bmcAddress(node)} blackhole`]);
  }

  /** A Redfish BMC accepts connections, and answers no request. */
  hang(node: string): void {
    writeFileSync(join(this.power.folder, `${node}.hangs`), "");
  }

  async repair(node: string): Promise<void> {
    const { lab, folder } = this.power;
    rmSync(join(folder, `${node}.hangs`), { force: true });
    if (this.vanished.delete(node)) await ipBatch(lab.namespace, [`rule delete from ${bmcAddress(node)} blackhole`]);
    if (this.running.has(node)) return;
    await ipBatch(lab.namespace, [`address replace ${bmcAddress(node)}/32 dev lab0`]);
    const redfish = [process.execPath, join(__dirname, "redfish.mjs"), folder, node, bmcAddress(node)];
    this.running.set(node, this.power.attach(this.protocol === "ipmi" ? this.prepareIpmi(node) : redfish));
    const sockets = inNamespace(lab.namespace, ["ss", "-Htuln", "src", bmcAddress(node)]);
    const look = async (): Promise<string | undefined> => ((await run(sockets)) ? undefined : "it does not listen");
    await waitUntil(`the BMC of ${node} to start`, look, { timeoutMs: 30_000 });
  }

  /** Returns the command that runs the simulator. */
  private prepareIpmi(node: string): string[] {
    const { lab, folder } = this.power;
    // In its old folder, ipmi_sim would find its old users.
    const state = basename(mkdtempSync(join(folder, "state-")));
    writeFileSync(join(folder, state, "lan.conf"), lanConf(node, this.passwords.get(node) ?? bmcLogin.password));
    const libraries = `/mnt/usr/lib/$(uname -m)-linux-gnu`;
    const script = `mount --bind "$1" "$2/mnt" && exec chroot "$2" env LD_LIBRARY_PATH=${libraries}:/mnt/usr/lib \\
      /mnt/usr/bin/ipmi_sim -n -c /mnt/${state}/lan.conf -f /mnt/controller -s /mnt/${state}`;
    return ["unshare", "--mount", "sh", "-c", script, "sh", folder, basePath(lab.suite)];
  }

  /** Returns false, and changes nothing, if the BMC does not answer. ipmi_sim accepts no space in a password. */
  async setPassword(node: string, password: string): Promise<boolean> {
    if (!this.running.has(node)) return false;
    this.passwords.set(node, password);
    await this.fail(node);
    await this.repair(node);
    return true;
  }

  /** This also works after the lab has been taken down. */
  async stop(): Promise<void> {
    for (const end of this.running.values()) await end();
    this.running.clear();
    await this.power.cancelBoots();
  }
}
