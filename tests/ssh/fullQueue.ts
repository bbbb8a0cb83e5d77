import { once } from "node:events";
import { connect } from "node:net";
import type { TestContext } from "node:test";
import { Worker } from "node:worker_threads";

const server = `
  const { createServer } = require("node:net");
  const { parentPort, workerData } = require("node:worker_threads");
  const server = createServer();
  server.listen({ port: 0, host: "127.0.0.1", backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, workerData);
  });
`;

/** Returns a loopback port whose listen queue is full for the given time. The kernel drops each SYN until then. */
export async function listenWithFullQueue(t: TestContext, milliseconds: number): Promise<number> {
  const worker = new Worker(server, { eval: true, workerData: milliseconds });
  const [port] = (await once(worker, "message")) as [number];
  const queued = Array.from({ length: 3 }, () => connect(port, "127.0.0.1").on("error", () => {}));
  t.after(async () => {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  });
  await once(queued[1]!, "connect");
  return port;
}
