/** Sets up the process that Pulumi starts for the dynamic provider or the plugin. */
import { fstatSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { ResourceTypes } from "../lifecycle/resourceType";
import { connectEngine, engineAddress } from "../pulumi/engine";
import { createPool } from "../../ssh/pool";
import { Deployment } from "../lifecycle/deployment";
import type { Service } from "../lifecycle/service";
import type { PulumiHost } from "../pulumi/host";

/** Creates the process's deployment, connected to Pulumi's engine and to the nodes over SSH. */
export function startProviderDeployment(resourceTypes: ResourceTypes, service: Service): Deployment {
  const transport = createPool();
  const engine = connectEngine();
  const deployment = new Deployment({ transport, resourceTypes, service, engine });
  if (engine) dropRepeatedErrors();
  exitWithEngine(deployment.pulumi, transport.closeAll);
  return deployment;
}

/**
 * Pulumi's provider server logs the error of a handler as "MESSAGE: STACK", and then returns it to the engine, which
 * shows it again. An error for the user has no stack, so the first copy adds nothing.
 */
function dropRepeatedErrors(): void {
  const log = console.error.bind(console);
  console.error = (...values: unknown[]): void => {
    if (values.length !== 1 || typeof values[0] !== "string" || !values[0].endsWith(": ")) log(...values);
  };
}

// Exits the provider process when the Pulumi engine has exited. The engine normally stops the provider itself, but if
// the engine is killed, the provider and its SSH connections would stay forever.

/** How long running cluster changes may continue after the engine has exited. */
const changeGraceMs = 60_000;

/** How long to wait for the connections to close. */
const closeTimeoutMs = 3000;

/** How often to probe an engine that still accepts connections after it has closed our standard input. */
const enginePollMs = 5000;

/**
 * Arranges for this process to exit after the engine that started it. Does nothing if no engine started it. Running
 * changes get up to a minute to finish. Waits and health checks are abandoned, because their results can no longer be
 * reported.
 *
 * @param close closes the connections
 */
function exitWithEngine(pulumi: PulumiHost, close: () => Promise<void>): void {
  // The engine holds the other end of standard input and never writes to it, so the pipe closes when the engine exits.
  const engine = engineAddress();
  if (engine === undefined || !isPipe(0)) return;
  const { stdin } = process;
  stdin.on("error", () => undefined);
  stdin.once("close", () => void shutDown(pulumi, engine, close));
  stdin.resume();
  (stdin as { unref?: () => void }).unref?.();
}

function isPipe(descriptor: number): boolean {
  try {
    const status = fstatSync(descriptor);
    return status.isFIFO() || status.isSocket();
  } catch {
    return false;
  }
}

/** Waits until the engine is unreachable, lets running changes finish, closes the connections, and exits. */
async function shutDown(pulumi: PulumiHost, engine: string, close: () => Promise<void>) {
  while (await isListening(engine)) await sleep(enginePollMs, undefined, { ref: false });
  // The engine no longer reads our output, so ignore write errors such as EPIPE.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  await Promise.race([pulumi.waitForChanges(), sleep(changeGraceMs)]);
  await Promise.race([close().catch(() => undefined), sleep(closeTimeoutMs)]);
  process.exit(0);
}

/** Whether a TCP connection to an address such as "127.0.0.1:43347" succeeds. */
function isListening(address: string): Promise<boolean> {
  const [, host, port] = /^(.*):(\d+)$/.exec(address) ?? [];
  if (!host || !port) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port) });
    const finish = (result: boolean) => {
      socket.destroy();
      resolve(result);
    };
    socket.once("connect", () => finish(true));
    socket.once("error", () => finish(false));
  });
}
