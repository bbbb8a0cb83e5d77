/** Machines in memory that answer firewall.sh, ports.py, and the actions of node.sh and inspect.sh that these need. */
import { isIP } from "node:net";
import { machineScript, toBase64, type Machine } from "../../../provider/src/machines/setup/scripts";
import type { ExecResult, Host } from "../../../provider/src/ssh/exec";
import { factsOf } from "./support";

interface Probe {
  udp: [source: string, destination: string, port: number, isOutgoing: boolean][];
  tcp: [destination: string, port: number][];
}

/** It has the address 10.0.0.NUMBER. Its ufw is active and has no rules. */
export class FakeMachine implements Machine {
  readonly host: Host;
  readonly facts: Machine["facts"];
  hasUfw = true;
  hasPython = true;
  /** Ports, such as "5405/udp". */
  readonly allowed = new Set<string>();
  /** The ports that something other than ufw drops. */
  readonly dropped = new Set<string>();
  /** The lines of firewall.sh's record. */
  readonly record = new Set<string>();
  readonly probes: Probe[] = [];
  names: Record<string, string[]> = {};
  conf: string | undefined;
  boundPorts: string[] = [];
  deviceClusters: string[] = [];

  constructor(
    number: number,
    private readonly network: Map<string, FakeMachine>,
  ) {
    const address = `10.0.0.${number}`;
    this.facts = factsOf(number);
    this.host = { address, label: address, exec: (argv) => Promise.resolve(this.exec(argv)) };
    network.set(address, this);
  }

  get ports(): string {
    return [...this.allowed].sort().join(" ");
  }

  private blocks(port: string): boolean {
    return this.dropped.has(port) || (this.hasUfw && !this.allowed.has(port));
  }

  private exec(argv: readonly string[]): ExecResult {
    const [, , script, , action = "", ...args] = argv;
    const print = (lines: readonly string[]): ExecResult => ({ code: 0, stdout: lines.join("\n"), stderr: "" });
    if (script === machineScript("firewall.sh")) return print(this.firewall(action, args));
    if (script === machineScript("safeguards.sh")) return print([]);
    if (script === machineScript("inspect.sh")) return print(this.conf ? [`conf ${toBase64(this.conf)}`] : []);
    if (script === machineScript("node.sh") && action === "resolve") return print(this.names[args[0]!] ?? []);
    if (argv.includes(machineScript("ports.py"))) return print([this.probe(JSON.parse(argv.at(-1)!) as Probe)]);
    if (script?.startsWith("command -v")) return { ...print([]), code: this.hasPython ? 0 : 1 };
    throw new Error(`The machine does not know the command ${argv.join(" ")}`);
  }

  /** As in ports.py, a path with a name that does not resolve counts as blocked. */
  private probe(probe: Probe): string {
    this.probes.push(probe);
    const isBlocked = (address: string, port: string): boolean =>
      this.network.get(address)?.blocks(port) ?? !isIP(address);
    return JSON.stringify({
      udp: probe.udp.flatMap(([, to, port, isOutgoing], index) =>
        !isOutgoing && isBlocked(to, `${port}/udp`) ? index : [],
      ),
      tcp: probe.tcp.flatMap(([to, port], index) => (isBlocked(to, `${port}/tcp`) ? index : [])),
    });
  }

  private firewall(action: string, args: readonly string[]): readonly string[] {
    const [port = ""] = args;
    switch (action) {
      case "inspect":
        return [
          ...(this.hasUfw ? ["active ufw", ...[...this.allowed].map((one) => `listed ufw - ${one}`)] : []),
          ...args.map((address) => `route ${address} ${address} ${address} dev eth0 src ${this.host.address}`),
          ...[...this.record].map((line) => `recorded ${line}`),
        ];
      case "routes":
        return [];
      case "recorded":
        return [...this.record];
      case "bound-udp":
        return this.boundPorts;
      case "qnetd-clusters":
        return this.deviceClusters;
      case "open":
      case "record":
        this.record.add(args.join(" "));
        if (action === "open") this.allowed.add(port);
        return [];
      case "close": {
        this.record.delete(args.join(" "));
        const others = [...this.record]
          .filter((line) => line.startsWith(`${port} `))
          .map((line) => line.split(" ")[3]!);
        if (others.length === 0) this.allowed.delete(port);
        return others;
      }
      default:
        throw new Error(`firewall.sh has no action ${action}`);
    }
  }
}

/** Returns the machines 10.0.0.1 to 10.0.0.4. */
export function fourMachines(): [FakeMachine, FakeMachine, FakeMachine, FakeMachine] {
  const network = new Map<string, FakeMachine>();
  const machine = (number: number): FakeMachine => new FakeMachine(number, network);
  return [machine(1), machine(2), machine(3), machine(4)];
}
