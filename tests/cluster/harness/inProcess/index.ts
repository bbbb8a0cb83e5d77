/**
 * Runs the program and the provider of many Pulumi commands in one long-lived process. The CLI and its engine are the
 * real ones. This saves the start of two Node.js processes for each command, which is most of what a short one costs.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { inNamespace, type Lab } from "../../../../lab";
import { REPO } from "../../../../scripts/cli/places";

/** A Pulumi command that is about to start. */
export interface Command {
  readonly args: readonly string[];
  /** The project's folder. */
  readonly cwd: string;
  readonly env: Record<string, string>;
}

/** The loopback ports of the worker's gRPC servers. */
export interface Ports {
  readonly language: number;
  readonly provider: number;
}

export class InProcessHost {
  private isBusy = false;

  private constructor(private readonly worker: ChildProcess) {}

  /** The worker runs in the lab's network namespace, because the provider connects to the nodes. */
  static start(lab: Lab): InProcessHost {
    const [program = "", ...args] = inNamespace(lab.namespace, [
      ...[process.execPath, "--import", "tsx", join(__dirname, "worker.ts")],
    ]);
    return new InProcessHost(spawn(program, args, { cwd: REPO, stdio: ["ignore", "ignore", "inherit", "ipc"] }));
  }

  /** @param execute starts the CLI with the arguments and the environment that direct it to the worker */
  async run<Result>(command: Command, execute: (command: Command) => Promise<Result>): Promise<Result> {
    if (this.isBusy) throw new Error("The worker serves one Pulumi command at a time.");
    this.isBusy = true;
    try {
      const { language, provider } = await this.ask(command);
      return await execute({
        ...command,
        args: [...command.args, `--client=127.0.0.1:${language}`],
        env: { ...command.env, PULUMI_DEBUG_PROVIDERS: `pulumi-nodejs:${provider}` },
      });
    } finally {
      this.isBusy = false;
    }
  }

  async stop(): Promise<void> {
    if (!this.worker.connected) return;
    const exited = once(this.worker, "exit");
    this.worker.disconnect();
    await exited;
  }

  private ask(command: Command): Promise<Ports> {
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null): void => reject(new Error(`The worker exited with code ${code}.`));
      this.worker.once("exit", onExit);
      this.worker.once("message", (ports: Ports) => {
        this.worker.off("exit", onExit);
        resolve(ports);
      });
      this.worker.send(command, (error) => error && reject(error));
    });
  }
}
