import test from "node:test";
import assert from "node:assert/strict";
import dns from "node:dns";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { socketError } from "../../provider/src/ssh/failures";
import { openTcpWire } from "../../provider/src/ssh/route";
import { listen } from "./fake";
import { listenWithFullQueue } from "./fullQueue";
import { SHORT } from "./support";

test("a host name with two addresses connects even if the working address is slow to accept", async (t) => {
  const port = await listenWithFullQueue(t, 800);
  t.mock.method(dns, "lookup", (...all: unknown[]) => {
    const found = ["127.0.0.1", "::1"].map((address, index) => ({ address, family: index === 0 ? 4 : 6 }));
    process.nextTick(all.at(-1) as () => void, null, found);
  });
  const endpoint = { host: "node-01", port, user: "root", label: "node-01" };
  const { stream } = await openTcpWire(endpoint, SHORT);
  const { remoteAddress, remotePort } = stream as Socket;
  stream.destroy();
  assert.deepEqual([remoteAddress, remotePort], ["127.0.0.1", port]);
});

test("a connection that was established while this process was busy does not time out", async (t) => {
  const listener = await listen(() => {});
  t.after(() => listener.stop());
  // Block the event loop after its poll phase, so that the TCP timeout fires before the "connect" event.
  await setImmediate();
  const endpoint = { host: "127.0.0.1", port: listener.port, user: "root", label: "node-01" };
  const opening = openTcpWire(endpoint, { ...SHORT, tcp: 50 });
  await new Promise((resolve) => process.nextTick(resolve));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  const { stream } = await opening;
  await setImmediate();
  assert.equal(stream.destroyed, false);
  stream.destroy();
});

test("a socket error without a message, such as an AggregateError, is reported with its code", () => {
  const error = Object.assign(new AggregateError([]), { code: "EACCES" });
  const endpoint = { host: "a", port: 22, user: "root", label: "a:22" };
  assert.equal(
    socketError(endpoint, "connect", error).message,
    "a:22: no connection (EACCES). Check the address and the network.",
  );
});
