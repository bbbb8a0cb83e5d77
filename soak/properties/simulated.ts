/** The file-backed cluster, with a process that calls the package's handlers on it. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { join } from "node:path";
import { inNamespace, type Lab } from "../../lab";
import { cibText, onNode } from "../../harness/cluster/cluster";
import { FileCluster } from "../../harness/cluster/fileCluster";
import { labConnection } from "../../harness/cluster/project";

export interface Call {
  readonly kind: "floatingIp" | "systemdResource" | "resourceGroup";
  readonly verb: "check" | "create" | "update" | "delete" | "read";
  readonly inputs: Record<string, unknown>;
  readonly state?: Record<string, unknown>;
}

export type Answer = { readonly value: Record<string, unknown> } | { readonly error: string };

export class SimulatedCluster {
  private cases = 0;
  private last = 0;
  private readonly waiting = new Map<number, (answer: Answer) => void>();

  private constructor(
    private readonly cluster: FileCluster,
    private readonly worker: ChildProcess,
  ) {
    createInterface({ input: worker.stdout! }).on("line", (line) => {
      const { id, ...answer } = JSON.parse(line) as Answer & { id: number };
      this.waiting.get(id)?.(answer);
      this.waiting.delete(id);
    });
    worker.on("close", () => {
      for (const answer of this.waiting.values()) answer({ error: "the worker has ended" });
    });
  }

  static async start(lab: Lab): Promise<SimulatedCluster> {
    const cluster = await FileCluster.start(lab);
    const [program = "", ...args] = inNamespace(lab.namespace, [
      process.execPath,
      "--import",
      "tsx",
      join(__dirname, "worker.ts"),
    ]);
    const worker = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    return new SimulatedCluster(cluster, worker);
  }

  async stop(): Promise<void> {
    const closed = once(this.worker, "close");
    this.worker.stdin!.end();
    await closed;
    await this.cluster.stop();
  }

  /** Begins a new case with this CIB. */
  async load(cib: string): Promise<void> {
    this.cases += 1;
    await this.cluster.load(cib);
  }

  /** What crm_verify reports. It is empty for a valid configuration. */
  verify(): Promise<string> {
    return this.shell(`crm_verify --live-check 2>&1 || echo "crm_verify: $?"`);
  }

  text(): Promise<string> {
    return cibText(this.cluster.lab);
  }

  /** The status as crm_mon prints it. */
  status(): Promise<string> {
    return this.shell("crm_mon --output-as=xml --inactive");
  }

  /** Each case has a connection of its own, so that it gets a new session in the worker. */
  connection(): Record<string, unknown> {
    const knownHosts = `# case ${this.cases}\n`;
    return { ...labConnection(this.cluster.lab), knownHosts };
  }

  call(call: Call): Promise<Answer> {
    const id = (this.last += 1);
    return new Promise((resolve) => {
      this.waiting.set(id, resolve);
      this.worker.stdin!.write(`${JSON.stringify({ id, call })}\n`);
    });
  }

  private shell(script: string): Promise<string> {
    const { lab } = this.cluster;
    return onNode(lab, lab.nodes[0]!.name, "/bin/sh", "-c", script);
  }
}
