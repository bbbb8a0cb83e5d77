import assert from "node:assert/strict";
import { createServer, type AddressInfo, type Socket } from "node:net";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { startDrillClient } from "../../../provider/src/cli/drill/client";

async function reaches(condition: () => boolean) {
  for (let tries = 0; tries < 600 && !condition(); tries++) await sleep(50);
  assert.ok(condition(), String(condition));
}

/** Sends one message to an SMTP server that replies `verdict` to the message data, and 221 to QUIT like Postfix. */
async function send(t: test.TestContext, verdict: string) {
  const server = createServer((socket) => {
    let isMessage = false;
    const say = (line: string) => socket.write(`${line}\r\n`);
    socket.on("error", () => undefined);
    say("220 mail.example.org ESMTP");
    socket.on("data", (data) => {
      const text = data.toString();
      if (isMessage && text.endsWith("\r\n.\r\n")) say(verdict);
      else if (text.startsWith("DATA")) say("354 go on");
      else if (text.startsWith("QUIT")) socket.end("221 2.0.0 Bye\r\n");
      else say("250 2.1.0 Ok");
      isMessage = text.startsWith("DATA");
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const address = "root@mail.example.org";
  const mail = { to: address, from: address, count: 1, every: 1 };
  const client = startDrillClient({ ip: "127.0.0.1", port, greets: true, mail }, "run");
  await client.stop();
  return client.mails;
}

test("the outcome of a drill message comes from the reply to its data, not from the reply to QUIT", async (t) => {
  const messageId = "<run-0@drill.invalid>";
  assert.deepEqual(await send(t, "250 2.0.0 Ok: queued as 4XyZ"), [
    { messageId, outcome: "accepted", queueId: "4XyZ" },
  ]);
  assert.deepEqual(await send(t, "451 4.3.0 queue file write error"), [{ messageId, outcome: "refused" }]);
});

test("the client counts refused connections, and waits for a late greeting", async (t) => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => void sockets.push(socket.on("error", () => undefined).resume()));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const client = startDrillClient(
    { ip: "127.0.0.1", port: (server.address() as AddressInfo).port, greets: true },
    "run",
  );
  t.after(() => client.stop());
  // The probes have given up by then, and the patient connections have not.
  await reaches(() => client.probes.length > 20);
  assert.deepEqual([client.refusals(), client.longestWaitMs()], [0, 0]);
  for (const socket of sockets) socket.end("220 mail.example.org ESMTP\r\n");
  await reaches(() => client.longestWaitMs() > 0);
  server.close();
  await reaches(() => client.refusals() > 0);
});

test("when the service hangs, probes and the held session fail, and the client closes its earlier connections", async (t) => {
  const sockets: Socket[] = [];
  let isHung = false;
  // Like a stopped process, it never closes its side of a connection.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket);
    socket.on("error", () => undefined).resume();
    if (!isHung) socket.write("220 mail.example.org ESMTP\r\n");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const client = startDrillClient({ ip: "127.0.0.1", port, greets: true }, "run");
  t.after(async () => {
    await client.stop();
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await reaches(() => client.served(0) >= 5);
  isHung = true;
  const [greeted, hung] = [[...sockets], Date.now() + 1];
  await reaches(() => client.probes.some(({ began }) => began >= hung));
  await reaches(() => client.resets() === 1);
  assert.equal(client.served(hung), 0);
  // Only a connection that the client has closed altogether answers a write with a reset.
  await reaches(() => {
    const open = greeted.filter((socket) => !socket.destroyed);
    for (const socket of open) socket.write("\r\n");
    return open.length === 0;
  });
});
