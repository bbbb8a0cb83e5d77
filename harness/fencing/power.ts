/** The power of a lab's machines, as the simulated fencing devices see and switch it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { inNamespace, startNode, stopNode, type Lab } from "../../lab";
import { labDir } from "../../lab/paths";

/** A server tests itself before it boots. Without that time, a container would rejoin before its fencing has ended. */
const selfTestMs = 10_000;

export class Power {
  /** Has a file for each node, with 1 if it is on, and 0 if it is off. */
  readonly folder: string;
  /** The nodes that a device has switched off, in that order. */
  readonly switchedOff: string[] = [];
  private readonly boots = new Map<string, NodeJS.Timeout>();
  private queue: Promise<unknown> = Promise.resolve();

  constructor(readonly lab: Lab) {
    this.folder = join(labDir(lab.name), "power");
    mkdirSync(this.folder, { recursive: true });
    for (const { name } of lab.nodes) this.record(name, 1);
  }

  off(node: string): Promise<void> {
    return this.inTurn(async () => {
      clearTimeout(this.boots.get(node));
      await stopNode(this.lab, node);
      this.record(node, 0);
    });
  }

  /** Returns before the machine boots. */
  on(node: string): Promise<void> {
    return this.inTurn(async () => {
      const boot = (): void => void this.inTurn(() => startNode(this.lab, node)).catch(console.error);
      clearTimeout(this.boots.get(node));
      this.boots.set(node, setTimeout(boot, selfTestMs));
      this.record(node, 1);
    });
  }

  /**
   * Starts a device in the lab's network. It switches a node by writing "switch NODE 0" or "switch NODE 1" to its
   * standard error.
   *
   * @returns the function that ends it
   */
  attach(argv: readonly string[]): () => Promise<void> {
    const command = ["--pdeathsig", "KILL", ...inNamespace(this.lab.namespace, argv)];
    const child = spawn("setpriv", command, { stdio: ["ignore", "ignore", "pipe"] });
    const closed = once(child, "close");
    createInterface(child.stderr).on("line", (line) => {
      const [, node, state] = /^switch (\S+) ([01])$/.exec(line) ?? [];
      if (node === undefined) return console.error(line);
      if (state === "0") this.switchedOff.push(node);
      (state === "0" ? this.off(node) : this.on(node)).catch(console.error);
    });
    return async () => {
      child.kill("SIGKILL");
      await closed;
    };
  }

  cancelBoots(): Promise<void> {
    return this.inTurn(async () => this.boots.forEach((timer) => clearTimeout(timer)));
  }

  private record(node: string, state: 0 | 1): void {
    writeFileSync(join(this.folder, "next"), `${state}\n`);
    renameSync(join(this.folder, "next"), join(this.folder, node));
  }

  private inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.queue.then(work);
    this.queue = done.catch(() => undefined);
    return done;
  }
}
