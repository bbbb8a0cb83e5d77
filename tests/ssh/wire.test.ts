import test from "node:test";
import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { connect } from "node:net";
import { Worker } from "node:worker_threads";
import { socketError } from "../../provider/src/ssh/failures";
import { openTcpWire } from "../../provider/src/ssh/wire";
import { SHORT } from "./support";

/** A server whose listen queue is full at first. The kernel drops the first SYN, so connecting takes a second. */
const slowServer = `
  const { createServer } = require("node:net");
  const { parentPort } = require("node:worker_threads");
  const server = createServer();
  server.listen({ port: 0, host: "127.0.0.1", backlog: 1 }, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 800);
  });
`;

test("a host name with two addresses connects even if the working address is slow to accept", async (t) => {
  const worker = new Worker(slowServer, { eval: true });
  const [port] = (await once(worker, "message")) as [number];
  const queued = Array.from({ length: 3 }, () => connect(port, "127.0.0.1").on("error", () => {}));
  await once(queued[1]!, "connect");
  t.mock.method(dns, "lookup", (...all: unknown[]) => {
    const found = ["127.0.0.1", "::1"].map((address, index) => ({ address, family: index === 0 ? 4 : 6 }));
    process.nextTick(all.at(-1) as () => void, null, found);
  });
  const endpoint = { host: "node-01", port, user: "root", label: "node-01" };
  try {
    (await openTcpWire(endpoint, SHORT)).stream.destroy();
  } finally {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  }
});

test("a socket error without a message, such as an AggregateError, is reported with its code", () => {
  const error = Object.assign(new AggregateError([]), { code: "EACCES" });
  const endpoint = { host: "a", port: 22, user: "root", label: "a:22" };
  assert.equal(
    socketError(endpoint, "connect", error).message,
    "a:22: no connection (EACCES). Check the address and the network.",
  );
});
