/**
 * Access to Pulumi's engine from a provider process, beyond the arguments of the handlers. Pulumi supports none of this
 * for dynamic providers, so every answer may be missing.
 */
import { createRequire } from "node:module";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import type { MessageSink } from "../../common/reporter";
import { parseConfigObject, runPulumiCli } from "./cli";
import { stackNameOptionsOf, stackOptionsOf, isEngineCommand, mayBePreview, withEnvironmentOptions } from "./cliArgs";

export interface Engine {
  /** The arguments of the Pulumi CLI, or undefined if they cannot be read. */
  cliArguments(): readonly string[] | undefined;
  /** Whether the program is known to run for an update, and not for a preview. */
  isUpdating(): boolean;
  /** The URN of the gRPC request that carried these properties, if it is known. */
  urnOf(properties: object): string | undefined;
  /** Reads `pacemaker:connection` as the stack has it now. */
  configuredConnection?(): Promise<unknown>;
  /** Returns the output of `pulumi stack export`, or undefined if the stack is not known. */
  exportState?(): Promise<string | undefined>;
  /** Shows a message under its resource. Undefined if Pulumi's modules could not be loaded. */
  readonly log?: MessageSink | undefined;
}

interface Struct {
  toJavaScript(): object;
}

type GrpcRequest = Record<string, (this: GrpcRequest) => Struct | undefined> & { getUrn(): string };

/** For each gRPC request, the getter of the properties that its handler receives as the last argument. */
const propertyGetters = {
  CheckRequest: "getNews",
  DiffRequest: "getNews",
  CreateRequest: "getProperties",
  UpdateRequest: "getNews",
  DeleteRequest: "getProperties",
  ReadRequest: "getProperties",
};

/** The parts of Pulumi's generated gRPC modules that this file uses. */
interface PulumiModules {
  requests: Record<string, { prototype: GrpcRequest } | undefined>;
  engine: {
    LogRequest: new () => {
      setSeverity(severity: number): void;
      setMessage(text: string): void;
      setUrn(urn: string): void;
      setEphemeral(isEphemeral: boolean): void;
    };
    LogSeverity: { INFO: number; WARNING: number };
  };
  services: {
    EngineClient: new (
      address: string,
      credentials: unknown,
    ) => { log(request: object, options: { deadline: number }, done: (error: Error | null) => void): void };
  };
  grpc: { credentials: { createInsecure(): unknown } };
}

const logTimeoutMs = 2000;

/** Connects to the engine that started this process. Returns undefined if Pulumi did not start it as a provider. */
export function connectEngine(): Engine | undefined {
  const address = engineAddress();
  if (address === undefined) return undefined;
  const modules = loadPulumiModules();
  const urns = modules && captureUrns(modules);
  const cliArguments = lazy(() => readCliArguments(address));
  return {
    cliArguments,
    configuredConnection: lazy(() => readConfiguredConnection(cliArguments())),
    exportState: lazy(() => exportState(cliArguments())),
    isUpdating: lazy(() => isProgramUpdating(address)),
    urnOf: (properties) => urns?.get(properties),
    log: modules && engineLog(modules, address),
  };
}

/**
 * In a refresh or a destroy, the engine configures a provider as in the last update, so the CLI is asked. A provider
 * runs in the project's folder. Without the CLI's arguments, the stack is not known.
 */
async function readConfiguredConnection(args: readonly string[] | undefined): Promise<unknown> {
  if (!args) return undefined;
  const { text } = await runPulumiCli({}, ["config", "get", "pacemaker:connection", "--json", ...stackOptionsOf(args)]);
  return parseConfigObject(text);
}

/** The engine tells a provider only the state of the resource that a request is about, so the CLI is asked. */
async function exportState(args: readonly string[] | undefined): Promise<string | undefined> {
  return args && (await runPulumiCli({}, ["stack", "export", ...stackNameOptionsOf(args)])).text;
}

/** The address of the engine that started this process as a provider. Undefined in any other process. */
export function engineAddress(): string | undefined {
  const [, script = "", ...args] = process.argv;
  // The engine puts `--logtostderr`, `-v=N` and `--tracing X` before its address.
  const address = isPlugin(script) || /[\\/]dynamic-provider([\\/]|$)/.test(script) ? args.at(-1) : undefined;
  return address !== undefined && /:\d+$/.test(address) ? address : undefined;
}

/** Whether the script is this package's plugin, started as an executable or through its PulumiPlugin.yaml. */
const isPlugin = (script: string): boolean => /[\\/](pulumi-resource-pacemaker$|cmd[\\/]run-plugin\b)/.test(script);

/** Loads the same copies of Pulumi's modules that this process's gRPC server uses. */
function loadPulumiModules(): PulumiModules | undefined {
  const [, script = ""] = process.argv;
  try {
    // A dynamic provider's script is part of @pulumi/pulumi. The plugin has that package as a dependency.
    const load = createRequire(isPlugin(script) ? require.resolve("@pulumi/pulumi/cmd/run/index.js") : script);
    return {
      requests: load("../../proto/provider_pb.js"),
      engine: load("../../proto/engine_pb.js"),
      services: load("../../proto/engine_grpc_pb.js"),
      grpc: load("@grpc/grpc-js"),
    } as PulumiModules;
  } catch {
    return undefined;
  }
}

/** Patches the protobuf getters so that each property bag that a handler receives is mapped to its request's URN. */
function captureUrns({ requests }: PulumiModules): WeakMap<object, string> {
  const urns = new WeakMap<object, string>();
  for (const [name, getter] of Object.entries(propertyGetters)) {
    const request = requests[name]?.prototype;
    const original = request?.[getter];
    if (!request || !original) continue;
    request[getter] = function () {
      const struct = original.call(this);
      if (!struct) return struct;
      const urn = this.getUrn();
      struct.toJavaScript = () => {
        const unpatched = Object.getPrototypeOf(struct) as Struct;
        const properties = unpatched.toJavaScript.call(struct);
        urns.set(properties, urn);
        return properties;
      };
      return struct;
    };
  }
  return urns;
}

function engineLog({ engine, services, grpc }: PulumiModules, address: string): MessageSink {
  const credentials = grpc.credentials.createInsecure();
  const client = new services.EngineClient(address, credentials);
  return ({ isWarning, text, urn, isEphemeral = false }) =>
    new Promise((resolve, reject) => {
      const request = new engine.LogRequest();
      const { WARNING, INFO } = engine.LogSeverity;
      request.setSeverity(isWarning ? WARNING : INFO);
      request.setMessage(text);
      request.setUrn(urn ?? "");
      request.setEphemeral(isEphemeral);
      const options = { deadline: Date.now() + logTimeoutMs };
      client.log(request, options, (error) => (error ? reject(error) : resolve()));
    });
}

/** Calls `compute` on first use only. */
function lazy<Value>(compute: () => Value): () => Value {
  let cached: { value: Value } | undefined;
  return () => (cached ??= { value: compute() }).value;
}

// Finds the Pulumi CLI and the program among the machine's processes. Pulumi does not pass its command line to providers.

/**
 * Returns the arguments of the Pulumi CLI, or undefined if they cannot be read. The CLI is the first ancestor of this
 * process that is not one of Pulumi's helpers: its script, its language host, or a shim such as Volta's, which has the
 * engine's address among its arguments.
 */
function readCliArguments(engineAddress: string): readonly string[] | undefined {
  const isHelper = (argv: readonly string[]): boolean =>
    argv.some((word) => word.includes(engineAddress)) ||
    argv.slice(0, 2).some((word) => /pulumi-(resource|language)-/.test(word));
  try {
    let pid = String(process.ppid);
    while (isHelper(argvOf(pid))) pid = parentOf(pid);
    const args = argvOf(pid).slice(1);
    return isEngineCommand(args) ? withEnvironmentOptions(process.env, args) : undefined;
  } catch {
    return undefined;
  }
}

/** Whether exactly one program runs against this engine, and its command line shows that it is not a preview. */
function isProgramUpdating(engineAddress: string): boolean {
  try {
    const programs = readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(argvOf)
      .filter((argv) => argv[argv.indexOf("--engine") + 1] === engineAddress);
    return programs.length === 1 && !mayBePreview(programs[0]!);
  } catch {
    return false;
  }
}

function parentOf(pid: string): string {
  if (process.platform === "darwin") return readPsField("ppid", pid);
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1] ?? "";
}

/** Returns an empty list for a process that has ended. */
function argvOf(pid: string): string[] {
  try {
    return process.platform === "darwin"
      ? readPsField("command", pid).split(" ")
      : readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return [];
  }
}

/** Reads one field of a process with `ps`. This is for macOS, which has no /proc. */
export const readPsField = (field: "ppid" | "command", pid: string): string =>
  execFileSync("ps", ["-ww", "-o", `${field}=`, "-p", pid], { encoding: "utf8" }).trim();
