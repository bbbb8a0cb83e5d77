/** The process that runs the program and the provider of each Pulumi command. It ends when its parent disconnects. */
import { AsyncLocalStorage } from "node:async_hooks";
import { readFileSync } from "node:fs";
import { Module } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import * as pacemaker from "../../../provider/src";
import { withEncryptedSecrets } from "../../../provider/src/engine/handlers/encryptedSecrets";
import { createHandlers, type Handlers } from "../../../provider/src/engine/handlers/handlers";
import { runPulumiCli } from "../../../provider/src/engine/pulumi/cli";
import { resourceTypes, service } from "../../../provider/src/registry";
import { Deployment } from "../../../provider/src/engine/lifecycle/deployment";
import { createPool, type Transport } from "../../../provider/src/ssh/pool";
import type { Command, Ports, Request } from "./index";
import { connectLog, separateSdkConnections, serveProgram, serveProvider } from "./servers";

const requestUrn = new AsyncLocalStorage<string | undefined>();

/** What a provider process of its own would hold for one command. */
class Run {
  private log?: ReturnType<typeof connectLog>;
  readonly deployment: Deployment;

  constructor(
    readonly command: Command,
    transport: Transport,
  ) {
    this.deployment = new Deployment({
      transport,
      resourceTypes,
      service,
      engine: {
        cliArguments: () => command.args,
        isUpdating: () => command.args[0] !== "preview",
        exportState: async () => (await runPulumiCli(command, ["stack", "export"], 60, command.env)).text,
        urnOf: () => requestUrn.getStore(),
        log: (message) => this.log?.send(message) ?? Promise.resolve(),
      },
    });
    // All runs share the process that has pcs loaded on a node, because its start takes most of a second.
    this.deployment.pcsRunner.id = `test${process.pid}`;
  }

  attach(engineAddress: string): void {
    this.log ??= connectLog(engineAddress);
  }

  /** Pulumi shows what a provider process writes to stderr among the diagnostics. */
  show(text: string): void {
    this.log?.send({ isWarning: false, text }).catch(() => undefined);
  }

  end(): void {
    this.log?.close();
    this.log = undefined;
  }
}

async function main(): Promise<void> {
  const ownEnvironment = { ...process.env };
  let pool = createPool();
  let run: Run | undefined;

  separateSdkConnections();
  provide(
    "pulumi-pacemaker/provider",
    providerExports(() => run!.deployment),
  );
  provide("pulumi-pacemaker", pacemaker);
  const ports = Promise.all([
    serveProgram(async () => runProgram(run!.command.cwd)),
    serveProvider({
      onAttach: (address) => run!.attach(address),
      around: (urn, handle) => requestUrn.run(urn, handle),
    }),
  ]).then(([language, provider]): Ports => ({ language, provider }));

  const begin = (command: Command): void => {
    process.env = { ...ownEnvironment, ...command.env };
    run = new Run(command, pool);
    process.stderr.write = (text): boolean => {
      run!.show(String(text));
      return true;
    };
  };
  const end = async (keepsConnections: boolean): Promise<void> => {
    run!.end();
    if (keepsConnections) return;
    await pool.closeAll();
    pool = createPool();
  };
  const serve = async ({ command, keepsConnections }: Request): Promise<void> => {
    if (command) begin(command);
    else await end(keepsConnections);
    process.send!(await ports);
  };
  process.on("message", (request: Request) => void serve(request));
  process.on("disconnect", () => process.exit(0));
}

/** Runs the project's index.js, and returns its exports. */
function runProgram(folder: string): object {
  const filename = join(folder, "index.js");
  const text = readFileSync(filename, "utf8");
  const exports = {};
  compileFunction(text, ["require", "exports"], { filename })(require, exports);
  return exports;
}

/** Returns what `pulumi-pacemaker/provider` exports, but with handlers that use the deployment of the current command. */
function providerExports(current: () => Deployment): Record<string, Handlers> {
  const entries = [...resourceTypes].map(([name, type]) => {
    const bound = (): Handlers => withEncryptedSecrets(type, createHandlers(current(), type));
    const handlers: Handlers = {
      check: (...args) => bound().check(...args),
      diff: (...args) => bound().diff(...args),
      create: (...args) => bound().create(...args),
      read: (...args) => bound().read(...args),
      update: (...args) => bound().update(...args),
      delete: (...args) => bound().delete(...args),
    };
    return [name, handlers] as const;
  });
  return Object.fromEntries(entries);
}

/** Makes `require(name)` return `exports`. */
function provide(name: string, exports: object): void {
  const path = require.resolve(name);
  require.cache[path] = Object.assign(new Module(path), { exports, loaded: true });
}

void main();
