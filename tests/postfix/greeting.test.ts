/** greeting.py on Python 3.6, against servers on loopback. postconf is a stub; tests/cluster/postfix/healthCheck has the real one. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { greetingCommand } from "../../provider/src/postfix/greeting";
import { needsPython36, rhel8Node } from "../python/node";

async function serve(t: TestContext, greet: (socket: Socket) => void) {
  const server = createServer((socket) => {
    socket.on("error", () => undefined).on("data", () => socket.end("221\r\n"));
    greet(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

test("the test of the greeting", needsPython36, async (t) => {
  const node = await rhel8Node(t);
  async function probe(master: string, main: object = {}, port = 25) {
    const values = {
      config_directory: "/etc/postfix",
      inet_interfaces: "all",
      inet_protocols: "all",
      default_process_limit: "100",
      ...main,
    };
    const cases = Object.entries(values).map(([name, value]) => `${name}) echo '${value}' ;;`);
    node.stub(
      "postconf",
      `for word; do case $word in -Mx) echo '${master}' ;; -*|/*) ;; ${cases.join(" ")} *) echo ;; esac; done`,
    );
    const request = { address: "127.0.0.1", instance: "-", isLocal: true };
    const { argv, stdin } = greetingCommand({ ...request, port });
    const { stdout, stderr } = await node.exec(argv, { stdin });
    assert.equal(stderr, "");
    return JSON.parse(stdout);
  }
  const service = (name: string | number, command = "smtpd") => `${name} inet n - y - - ${command}`;

  await t.test("judges the first line", async (t) => {
    for (const [reply, outcome] of [
      ["220 mail ESMTP", "answered"],
      ["220-mail ESMTP", "answered"],
      ["554 not for you", "answered"],
      ["421 too many connections", "declined"],
    ]) {
      const { port } = await serve(t, (one) => one.write(`${reply}\r\n`));
      assert.deepEqual(await probe(service(port)), { port, outcome, reply });
    }
  });

  await t.test("reports a port that is closed or closes", async (t) => {
    const { server, port } = await serve(t, (socket) => socket.end());
    assert.deepEqual(await probe(service(port)), { port, outcome: "closed" });
    await once(server.close(), "close");
    assert.deepEqual(await probe(service(port)), { ...{ port, outcome: "unreachable" }, error: "Connection refused" });
  });

  await t.test("does not wait for a greeting that is held back by design", async (t) => {
    const { port } = await serve(t, () => undefined);
    for (const command of [
      "postscreen",
      "smtpd -o smtpd_tls_wrappermode=yes",
      "smtpd -o smtpd_upstream_proxy_protocol=haproxy",
    ])
      assert.deepEqual(await probe(service(port, command)), { port, outcome: "answered" });
  });

  await t.test("prefers the port that is asked for, and finds a service that is bound to the address", async (t) => {
    const greet = (socket: Socket) => socket.write("220 mail\r\n");
    const ports = [(await serve(t, greet)).port, (await serve(t, greet)).port];
    const both = ports.map((port) => service(port)).join("\n");
    for (const port of ports) assert.equal((await probe(both, {}, port)).port, port);
    const main = { vip: "127.0.0.1", inet_interfaces: "loopback-only" };
    assert.equal((await probe(service(`$vip:${ports[0]}`), main)).outcome, "answered");
  });

  await t.test("does not connect where the configuration has no service", async () => {
    for (const [master, main] of [
      ["pickup unix n - y 60 1 pickup", {}],
      [service("127.0.0.2:smtp"), {}],
      [service("smtp"), { inet_interfaces: "127.0.0.2" }],
      [service("smtp"), { inet_protocols: "ipv6" }],
      [service("smtp"), { master_service_disable: "inet" }],
    ] as const)
      assert.deepEqual(await probe(master, main), { outcome: "not configured" });
  });
});
