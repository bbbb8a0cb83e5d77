/** Machines in memory that answer inspect.sh and node.sh. They keep their files and units, and record their actions. */
import { newCluster } from "../../resources/fakeSsh";
import { machineScript, toBase64 } from "../../../provider/src/machines/setup/scripts";
import { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { renderPortRules } from "../../../provider/src/machines/model/portRules";
import type { ClusterRequest } from "../../../provider/src/machines/formation/survey";
import type { ClusterSpec } from "../../../provider/src/machines/formation/plan/spec";
import { sessionFor, startRun } from "../../support/deployment";
import { quorumtoolOn } from "../../support/quorumtool";
import { confOf } from "./support";

export const urn = "urn:pulumi:test::mail::pacemaker:index:Cluster::mail";

const packages = [
  "pacemaker",
  "corosync",
  "pcs",
  "resource-agents",
  "pacemaker-cli-utils",
  "corosync-qdevice",
  "corosync-qnetd",
  "sbd",
  "nftables",
  "python3",
];

class FakeMachine {
  conf: string | undefined;
  previous = "";
  pending: string | undefined;
  readonly active = new Set<string>();
  /** Whether the quorum device in its corosync.conf gives it a vote. */
  hasDeviceVote = false;
  /** Whether corosync-quorumtool prints anything. */
  showsVotes = true;
  /** Whether corosync fails to start from a file. */
  rejects: (conf: string) => boolean = () => false;
  /** What it prints as the host of a quorum device. */
  deviceUsers = "";
  /** What it prints about its watchdog. */
  watchdog = "exists yes\nidentity i6300ESB timer\nstate inactive\nnowayout 0\n";
  /** The arguments with which sbd was enabled. */
  sbd: readonly string[] | undefined;
  /** The seconds with which the wait after a crash was installed. */
  rejoinWait: string | undefined;
  /** The rules that close the cluster's ports. needrestart's exclusions come and go with them. */
  portRules: string | undefined;
  hasNftables = true;
  /** The requests to renew the tokens of pcs. */
  readonly renewals: { node: string; tokens: Record<string, string>; removed: string[] }[] = [];
  /** Whether a Cluster has formed its cluster. */
  hasOwner = true;

  /** The addresses of its interfaces. */
  addresses: string[];
  unnamed: readonly string[] = [];

  constructor(
    public hostName: string,
    readonly address: string,
  ) {
    this.addresses = [address];
  }

  /** Whether its corosync runs, and has the address that its file names. */
  isConnected(): boolean {
    if (!this.active.has("corosync") || this.conf === undefined) return false;
    const [listed] = new CorosyncConf(this.conf).node(this.hostName)?.addresses ?? [];
    return listed === undefined || this.addresses.includes(listed);
  }

  /** What it prints when it is asked for its name and its addresses alone. */
  report(): string {
    const links = [{ ifname: "eth0", addr_info: this.addresses.map((local) => ({ local })) }];
    const conf = (this.conf ?? "").split("\n").map((line) => `conf ${line}`);
    return [this.hostName, JSON.stringify(links), ...conf].join("\n");
  }

  facts(): string[] {
    return [
      `clock ${Date.now() / 1000}`,
      `host-name ${this.hostName}`,
      ...this.addresses.map((address) => `address ${address}`),
      ...this.unnamed.map((address) => `unnamed ${address}`),
      "package-manager apt",
      ...(this.conf ? [`conf ${toBase64(this.conf)}`, "key-digest key"] : []),
      ...(this.conf && this.hasOwner ? [`owner ${toBase64(urn)}`] : []),
      ...(this.portRules
        ? [`port-rules ${toBase64(this.portRules)}`, "keeps-port-rules yes", "restart-exclusions yes"]
        : []),
      ...(this.pending ? [`pending ${this.pending}`] : []),
      ...(this.sbd
        ? ["enabled sbd", `sbd SBD_WATCHDOG_DEV=${this.sbd[0]}`, `sbd SBD_WATCHDOG_TIMEOUT=${this.sbd[1]}`]
        : []),
      ...(this.rejoinWait ? ["enabled pulumi-pacemaker-rejoin"] : []),
      ...(this.hasDeviceVote ? ["device-vote yes"] : []),
      ...packages.map((name) => `installed ${name}`),
      ...[...this.active].map((unit) => `active ${unit}`),
    ];
  }

  /** Returns the output, or undefined if the action fails. */
  run([action, ...args]: readonly string[], input: string): string | undefined {
    const text = Buffer.from(input.trim().split("\n").at(-1)!, "base64").toString();
    const isCovered = args[0] === "reload" && this.pending === "restart";
    if (["write", "begin", "configure"].includes(action!) && !isCovered) this.pending = args[0];
    if (action === "finish" && !isCovered) this.pending = undefined;
    if (action === "unnamed") this.unnamed = args;
    if (action === "configure") this.conf = text;
    if (action === "write" && text !== this.conf) [this.previous, this.conf] = [this.conf!, text];
    if (action === "destroy") this.conf = this.pending = undefined;
    if (action === "stop") for (const unit of args) this.active.delete(unit);
    if (action === "start" && args.includes("corosync") && this.rejects(this.conf!)) return undefined;
    if (action === "start") for (const unit of args) this.active.add(unit);
    if (this.active.has("corosync") && this.sbd && action === "start") this.active.add("sbd");
    if (!this.active.has("corosync")) this.active.delete("sbd");
    return { previous: this.previous, "device-users": this.deviceUsers }[action!] ?? "";
  }
}

function membershipOn(machine: FakeMachine, machines: readonly FakeMachine[]): string {
  if (!machine.showsVotes || !machine.active.has("corosync")) return "";
  const { nodes, device, isTwoNode } = new CorosyncConf(machine.conf!);
  const namesOf = (some: readonly FakeMachine[]) => some.map(({ hostName }) => hostName);
  return quorumtoolOn(machine.hostName, {
    members: namesOf(machines.filter(({ active, conf }) => active.has("corosync") && conf !== undefined)),
    nodeCount: nodes.length,
    deviceVoters: device && namesOf(machines.filter(({ hasDeviceVote }) => hasDeviceVote)),
    isTwoNode,
  });
}

/** A running cluster of the first `count` of five machines, which the Cluster with `urn` has created. */
export function formedCluster(count = 3, edit = (conf: CorosyncConf) => conf) {
  const { cluster, connection } = newCluster([1, 2, 3, 4, 5].map((number) => `node-0${number}`));
  const messages: string[] = [];
  startRun(undefined, (...words: unknown[]) => Promise.resolve(void messages.push(JSON.stringify(words))));
  Object.defineProperty(cluster, "maintenance", { get: () => cluster.properties["maintenance-mode"] === "true" });
  const members = cluster.nodes.slice(0, count);
  const conf = edit(members.reduce((all, { name, address }) => all.withNode(name, [address]), confOf()));
  const machines = cluster.nodes.map(({ name, address }) => new FakeMachine(name, address));
  for (const machine of machines.slice(0, count)) {
    machine.conf = conf.text;
    machine.active.add("corosync").add("pacemaker");
    machine.portRules = renderPortRules({
      tcpPorts: [2224, 9664],
      udpPorts: [5405],
      nodeAddresses: members.map(({ address }) => address),
      allowed: [],
    });
  }
  const actions: { node: string; action: string; isInMaintenance: boolean }[] = [];
  const [inspectScript, actionScript] = [machineScript("inspect.sh"), machineScript("node.sh")];
  const printed = (stdout: string) => ({ code: 0, stdout, stderr: "" });
  for (const [index, node] of cluster.nodes.entries()) {
    const machine = machines[index]!;
    Object.defineProperty(node, "online", { get: () => machine.active.has("pacemaker") && machine.isConnected() });
    const record = (action: string) => actions.push({ node: node.name, action, isInMaintenance: cluster.maintenance });
    node.answer = (argv, options) => {
      const [program, option, script, , ...words] = argv;
      if (script === actionScript) {
        record(words.join(" "));
        if (words[0] === "maintain") cluster.properties["maintenance-mode"] = "true";
        if (words.join(" ") === "maintain pulumi") cluster.marks["pulumi-maintenance"] = "true";
        if (words[0] === "maintenance-mark") return printed(cluster.marks["pulumi-maintenance"] ?? "");
        if (words[0] === "membership") return printed(membershipOn(machine, machines));
        const output = machine.run(words, String(options?.stdin ?? ""));
        return output === undefined ? { code: 1, stdout: "", stderr: "corosync has ended" } : printed(output);
      }
      if (script === machineScript("watchdog.sh")) {
        if (words[0] === "inspect") return printed(machine.watchdog);
        if (words[0] === "rejoin") {
          machine.rejoinWait = words[1];
          return printed("");
        }
        record(`sbd ${words.join(" ")}`);
        machine.sbd = words[0] === "enable" ? words.slice(1) : undefined;
        return printed("");
      }
      if (script === machineScript("safeguards.sh")) {
        if (!machine.hasNftables) return { code: 69, stdout: "", stderr: "Error: Operation not supported" };
        const [, rules] = String(options?.stdin ?? "").split("\n");
        machine.portRules = rules && Buffer.from(rules, "base64").toString();
        return printed("");
      }
      if (argv.includes(machineScript("renewTokens.py"))) {
        machine.renewals.push(JSON.parse(String(options?.stdin)) as FakeMachine["renewals"][number]);
        return printed("");
      }
      if (program?.endsWith("crm_attribute")) {
        const [name = "", , value] = argv.slice(argv.indexOf("--name") + 1);
        if (value !== undefined || name in cluster.properties) record(`${name}=${value ?? ""}`);
        if (value === undefined) delete cluster.properties[name];
        else cluster.properties[name] = value;
        return printed("");
      }
      if (script?.includes("uname -n && ip")) return printed(machine.report());
      if (script === machineScript("firewall.sh")) return printed("");
      if (program?.endsWith("crm_node") && option === "--list") return printed("");
      if (script?.startsWith("command -v")) return { code: 1, stdout: "", stderr: "" };
      if (script?.includes("queue_directory")) return printed("folder /etc/postfix\nnow 1000\ndeferred 1\nend\n");
      if (script !== inspectScript) return undefined;
      const cib = [
        ...cluster.resources.map(({ id }) => `resource ${id}`),
        ...(cluster.maintenance ? ["maintenance yes"] : []),
        ...[cluster.properties["stonith-watchdog-timeout"] ?? []].flat().map((value) => `watchdog-property ${value}`),
      ];
      return printed([...machine.facts(), ...(machine.conf ? cib : [])].join("\n"));
    };
  }
  const on = (...numbers: number[]) => ({
    ...connection,
    hosts: numbers.map((number) => connection.hosts[number - 1]!),
  });
  const spec = {
    connection: { ...connection, hosts: connection.hosts.slice(0, count) },
    clusterName: "mail",
    startOnBoot: true,
    trustOnFirstUse: false,
  };
  const record = {
    isCreated: true,
    hasSafeguards: true,
    membershipId: "1",
    nodes: members.map(({ name, address }) => ({ host: address, name, addresses: [address], versions: {} })),
    trustedKeys: Object.fromEntries(connection.hosts.map((host) => [host, { key: "SHA256:recorded" }])),
  };
  const request: ClusterRequest = { session: sessionFor(connection), urn, spec, record };
  const declaring = (inputs: Partial<ClusterSpec>): ClusterRequest => ({ ...request, spec: { ...spec, ...inputs } });
  return { cluster, conf, machines, actions, messages, request, declaring, on };
}
