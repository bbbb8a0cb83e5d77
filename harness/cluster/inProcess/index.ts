/**
 * Runs the program and the provider of many Pulumi commands in one long-lived process. The CLI and its engine are the
 * real ones. This saves the start of two Node.js processes for each command, which is most of what a short one costs.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { inNamespace, type Lab } from "../../../lab";
import { REPO } from "../../places";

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

/** The command whose program and provider the worker is to run. Without one, the previous command has ended. */
export interface Request {
  readonly command?: Command;
  readonly keepsConnections: boolean;
}

export class InProcessHost {
  private worker?: ChildProcess;
  private isServing = false;

  /** @param options `keepsConnections` is for a lab whose nodes never fail: all commands share their SSH connections */
  constructor(
    private readonly lab: Lab,
    private readonly options: { readonly keepsConnections: boolean },
  ) {}

  /** The worker serves one Pulumi command at a time. */
  get isBusy(): boolean {
    return this.isServing;
  }

  /** @param execute starts the CLI with the arguments and the environment that direct it to the worker */
  async run<Result>(command: Command, execute: (command: Command) => Promise<Result>): Promise<Result> {
    this.isServing = true;
    try {
      const { language, provider } = await this.ask({ ...this.options, command });
      const result = await execute({
        ...command,
        args: [...command.args, `--client=127.0.0.1:${language}`],
        // The CLI lives for seconds, and would spend a fifth of its time on collecting garbage.
        env: { ...command.env, GOGC: "800", PULUMI_DEBUG_PROVIDERS: `pulumi-nodejs:${provider}` },
      });
      await this.ask(this.options);
      return result;
    } finally {
      this.isServing = false;
    }
  }

  async stop(): Promise<void> {
    if (!this.worker?.connected) return;
    const exited = once(this.worker, "exit");
    this.worker.disconnect();
    await exited;
  }

  /** The worker runs in the lab's network namespace, because the provider connects to the nodes. */
  private startWorker(): ChildProcess {
    const argv = [process.execPath, "--import", "tsx", join(__dirname, "worker.ts")];
    const [program = "", ...args] = inNamespace(this.lab.namespace, argv);
    return spawn(program, args, { cwd: REPO, stdio: ["ignore", "ignore", "inherit", "ipc"] });
  }

  private ask(request: Request): Promise<Ports> {
    const worker = (this.worker ??= this.startWorker());
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null): void => reject(new Error(`The worker exited with code ${code}.`));
      worker.once("exit", onExit);
      worker.once("message", (ports: Ports) => {
        worker.off("exit", onExit);
        resolve(ports);
      });
      worker.send(request, (error) => error && reject(error));
    });
  }
}
