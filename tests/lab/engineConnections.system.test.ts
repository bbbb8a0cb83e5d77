/** The process that runs all Pulumi commands of a test reaches an engine that has the port of an earlier one. */
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import test, { type TestContext } from "node:test";
import { promisify } from "node:util";
import { connectLog, separateSdkConnections } from "../../harness/cluster/inProcess/servers";

const load = createRequire(require.resolve("@pulumi/pulumi"));
const grpc = load("@grpc/grpc-js");

async function startEngine(t: TestContext, address: string) {
  const { Empty } = load("google-protobuf/google/protobuf/empty_pb");
  const messages: string[] = [];
  const server = new grpc.Server();
  server.addService(load("./proto/engine_grpc_pb").EngineService, {
    log({ request }: { request: { getMessage(): string } }, answer: (...values: unknown[]) => void) {
      messages.push(request.getMessage());
      answer(null, new Empty());
    },
  });
  const port: number = await promisify(server.bindAsync).call(server, address, grpc.ServerCredentials.createInsecure());
  t.after(() => server.forceShutdown());
  return { address: `127.0.0.1:${port}`, messages, end: () => promisify(server.tryShutdown).call(server) };
}

/** Each of these logs a text through a new client, which stays open. */
const clients: Record<string, (t: TestContext, address: string, text: string) => Promise<unknown>> = {
  async "the provider's log"(t, address, text) {
    const { send, close } = connectLog(address);
    t.after(close);
    await send({ isWarning: false, text });
  },
  "the Pulumi SDK"(t, address, text) {
    separateSdkConnections();
    const settings = load("./runtime/settings");
    const { LogRequest } = load("./proto/engine_pb");
    settings.resetOptions("project", "stack", 1, address, address, false, "organization");
    const engine = settings.getEngine();
    t.after(() => engine.close());
    return promisify(engine.log).call(engine, new LogRequest().setMessage(text));
  },
};

for (const [name, log] of Object.entries(clients))
  test(`${name} does not inherit the failed connection to an earlier engine`, async (t) => {
    const { address, end } = await startEngine(t, "127.0.0.1:0");
    await end();
    await assert.rejects(log(t, address, "too late"), /No connection established/);
    const { messages } = await startEngine(t, address);
    await log(t, address, "hello");
    assert.deepEqual(messages, ["hello"]);
  });
