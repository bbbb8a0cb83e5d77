/** Pulumi's own language server and dynamic provider, as gRPC servers of this process. These modules are Pulumi's internals. */
import { createRequire } from "node:module";
import { mock } from "node:test";
import type { MessageSink } from "../../../provider/src/common/reporter";

const load = createRequire(require.resolve("@pulumi/pulumi"));
const grpc = load("@grpc/grpc-js");

/**
 * By default, the gRPC clients of a process share their connections by address. An engine that gets the port of an
 * earlier one would inherit a connection that has failed, and its first call would fail too.
 */
const ownConnection = { "grpc.use_local_subchannel_pool": 1 };

/** Gives each client that the Pulumi SDK creates from now on a connection of its own. */
export function separateSdkConnections(): void {
  Object.assign(load("./runtime/settings").grpcClientOptions, ownConnection);
}

interface Call {
  readonly request: { getUrn?(): string; getAddress(): string };
}

type Method = (call: Call, callback: (...answer: unknown[]) => void) => void;

async function serve(service: unknown, methods: object): Promise<number> {
  const server = new grpc.Server(load("./runtime").grpcChannelOptions);
  server.addService(service, methods);
  return new Promise((resolve, reject) =>
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error: Error | null, port: number) =>
      error ? reject(error) : resolve(port),
    ),
  );
}

/** Serves the language host that the Automation API uses for an inline program. Returns its port. */
export function serveProgram(program: () => Promise<unknown>): Promise<number> {
  const { LanguageServer } = load("./automation/server");
  const { LanguageRuntimeService } = load("./proto/language_grpc_pb");
  return serve(LanguageRuntimeService, new LanguageServer(program));
}

interface ProviderHooks {
  /** The engine has attached to the provider. */
  onAttach(engineAddress: string): void;
  /** Wraps each request. */
  around(urn: string | undefined, handle: () => void): void;
}

/** Serves Pulumi's dynamic provider, and adds the `Attach` call that it lacks. Returns its port. */
export function serveProvider(hooks: ProviderHooks): Promise<number> {
  // The module exports no service. It starts one when it is loaded, if the process has an argument.
  const addService = mock.method(grpc.Server.prototype, "addService");
  process.argv[2] = "127.0.0.1:0";
  load("./cmd/dynamic-provider");
  const [service, provider] = addService.mock.calls[0]!.arguments as [object, Record<string, Method>];
  addService.mock.restore();

  const { Empty } = load("google-protobuf/google/protobuf/empty_pb");
  const attach: Method = ({ request }, callback) => {
    hooks.onAttach(request.getAddress());
    callback(undefined, new Empty());
  };
  const forward =
    (name: string): Method =>
    (call, callback) =>
      hooks.around(call.request.getUrn?.(), () => provider[name]!(call, callback));
  const methods = Object.keys(service)
    .filter((name) => name in provider)
    .map((name) => [name, forward(name)]);
  return serve(service, { ...Object.fromEntries(methods), attach });
}

/** Connects to the log of an engine. */
export function connectLog(address: string): { send: MessageSink; close: () => void } {
  const { EngineClient } = load("./proto/engine_grpc_pb");
  const { LogRequest, LogSeverity } = load("./proto/engine_pb");
  const client = new EngineClient(address, grpc.credentials.createInsecure(), ownConnection);
  const send: MessageSink = ({ isWarning, text, urn = "", isEphemeral = false }) =>
    new Promise((resolve, reject) => {
      const request = new LogRequest()
        .setSeverity(isWarning ? LogSeverity.WARNING : LogSeverity.INFO)
        .setMessage(text)
        .setUrn(urn);
      request.setEphemeral(isEphemeral);
      client.log(request, (error: Error | null) => (error ? reject(error) : resolve()));
    });
  return { send, close: () => client.close() };
}
