/**
 * What the provider process can learn from Pulumi's engine and tell it, beyond the arguments of the handlers: the URN of a call,
 * the CLI's command line, and diagnostics that are shown under their resource. Pulumi supports none of this, so each answer may
 * be missing. Each function then returns the answer that deletes and stops the least.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Message } from "../common/reporter";
import {
  includesGroup,
  isDestroyCommand,
  isEngineCommand,
  isPreviewCommand,
  isUpdateWithPreview,
  isYes,
  mayBePreview,
  namesOthers,
  namesPart,
  namesReplacement,
  targetsOnlyClones,
  targetsOnlyConstraints,
  withOptionsOf,
} from "./cliArgs";

/** By the properties that a handler is given: the resource that they are of. */
const urns = new WeakMap<object, string>();

/** The resource that a handler is called for, by the properties that it is given. */
export function urnOf(properties: object): string | undefined {
  return urns.get(properties);
}

/** Notes which resource properties are of, where the caller is told. */
export function noteUrn(properties: object, urn: string): void {
  urns.set(properties, urn);
}

interface Struct {
  toJavaScript(): object;
}

type Request = Record<string, (this: Request) => Struct | undefined> & {
  getUrn(): string;
};

/** The calls, and which properties of each the handler is given. */
const calls = {
  CheckRequest: "getNews",
  DiffRequest: "getNews",
  CreateRequest: "getProperties",
  UpdateRequest: "getNews",
  DeleteRequest: "getProperties",
  ReadRequest: "getProperties",
};

interface Modules {
  requests: Record<string, { prototype: Request } | undefined>;
  engine: {
    LogRequest: new () => {
      setSeverity(severity: number): void;
      setMessage(text: string): void;
      setUrn(urn: string): void;
    };
    LogSeverity: { INFO: number; WARNING: number };
  };
  services: {
    EngineClient: new (
      address: string,
      credentials: unknown,
    ) => {
      log(
        request: object,
        options: { deadline: number },
        done: (error: Error | null) => void,
      ): void;
    };
  };
  grpc: { credentials: { createInsecure(): unknown } };
}

/** Pulumi's modules as the process has loaded them; undefined in any other process. */
function modules(): Modules | undefined {
  const [, script = ""] = process.argv;
  if (!isProviderProcess()) return undefined;
  try {
    // Dynamic providers are run by a script of Pulumi's own; our plugin has its package among the modules.
    const find = createRequire(
      isPlugin(script)
        ? require.resolve("@pulumi/pulumi/cmd/run/index.js")
        : script,
    );
    return {
      requests: find("../../proto/provider_pb.js"),
      engine: find("../../proto/engine_pb.js"),
      services: find("../../proto/engine_grpc_pb.js"),
      grpc: find("@grpc/grpc-js"),
    } as Modules;
  } catch {
    return undefined;
  }
}

/** Whether a process runs this package's own plugin, which serves programs in any language: as a program, or by its PulumiPlugin.yaml. */
const isPlugin = (script: string): boolean =>
  /[\\/](pulumi-resource-pacemaker$|cmd[\\/]run-plugin\b)/.test(script);

/** The engine that has started this process to run providers: it gives its address. Undefined in any other process. */
export function engineAddress(): string | undefined {
  const [, script = "", ...words] = process.argv;
  // The engine puts `--logtostderr`, `-v=N` and `--tracing X` before its address.
  const address =
    isPlugin(script) || /[\\/]dynamic-provider([\\/]|$)/.test(script)
      ? words.at(-1)
      : undefined;
  return address !== undefined && /:\d+$/.test(address) ? address : undefined;
}

/** Whether Pulumi has started this process to run providers. */
export function isProviderProcess(): boolean {
  return engineAddress() !== undefined;
}

/** How long the engine may take to hear a message, in milliseconds. */
const patience = 2000;

/**
 * Begins to note which resource each call is about.
 *
 * @returns tells the engine something; it fails where the engine does not hear it. Undefined where there is no engine.
 */
export function connectEngine():
  ((message: Message) => Promise<void>) | undefined {
  const found = modules();
  if (!found) return undefined;
  const { requests, engine, services, grpc } = found;
  for (const [name, getter] of Object.entries(calls)) {
    const request = requests[name]?.prototype;
    const original = request?.[getter];
    if (!request || !original) continue;
    request[getter] = function () {
      const struct = original.call(this);
      if (!struct) return struct;
      const urn = this.getUrn();
      struct.toJavaScript = () => {
        const plain = Object.getPrototypeOf(struct) as Struct;
        const properties = plain.toJavaScript.call(struct);
        urns.set(properties, urn);
        return properties;
      };
      return struct;
    };
  }
  const client = new services.EngineClient(
    engineAddress()!,
    grpc.credentials.createInsecure(),
  );
  return ({ isWarning, text, urn }) =>
    new Promise((resolve, reject) => {
      const request = new engine.LogRequest();
      const { WARNING, INFO } = engine.LogSeverity;
      request.setSeverity(isWarning ? WARNING : INFO);
      request.setMessage(text);
      request.setUrn(urn ?? "");
      const options = { deadline: Date.now() + patience };
      client.log(request, options, (error) =>
        error ? reject(error) : resolve(),
      );
    });
}

let seen: boolean | undefined;

/**
 * Whether this process belongs to an update of which the person has seen the preview, with all that it foretold. Pulumi
 * tells a dynamic provider nothing of the kind; where the processes of the run do not show it, it counts as not seen.
 */
export function previewWasSeen(): boolean {
  return (seen ??= isProviderProcess() && followsPreview(engineAddress()!));
}

/** In the environment of the preview that `pulumi-pacemaker preview` runs. */
export const forCommand = "PACEMAKER_PREVIEW_FOR_COMMAND";

/** Whether this process belongs to that preview: the command looks at the cluster itself, and nobody reads what is foreseen here. */
export const isForCommand = (): boolean => process.env[forCommand] === "1";

/** Whether this process belongs to `pulumi destroy`; where that cannot be seen, it does not. */
export const isDestroy = (): boolean => isCommandOfRun(isDestroyCommand);

/** Whether this process belongs to `pulumi preview`, of which no update follows; where that cannot be seen, it does not. */
export const isPreviewAlone = (): boolean => isCommandOfRun(isPreviewCommand);

const isCommandOfRun = (
  isMeant: (words: readonly string[]) => boolean,
): boolean => askCommandLine(isMeant) ?? false;

/**
 * Answers a question about the CLI's arguments. A process that Pulumi did not start has none.
 *
 * @returns undefined if the command line cannot be read.
 */
function askCommandLine<Answer>(
  question: (words: readonly string[]) => Answer,
): Answer | undefined {
  const engine = engineAddress();
  if (engine === undefined) return question([]);
  if (known === undefined) known = argumentsOfCli(engine);
  return known === null ? undefined : question(known);
}

/**
 * Whether a person asks the run that this process belongs to for the replacement of the resource by its name: then Pulumi
 * calls no diff, and asks for a check as if nothing had been there.
 *
 * @param type the end of its type token, with a small letter
 * @param urn if it is undefined, any resource of the type counts
 */
export function isAskedToReplace(
  type: string,
  urn: string | undefined,
): boolean {
  return askCommandLine((argv) => namesReplacement(argv, type, urn)) ?? false;
}

/**
 * Whether this run includes the group of a member. Undefined if that is not known.
 *
 * @param member the member's URN, if it is known
 */
export function isGroupInRun(
  group: string,
  member: string | undefined,
): boolean | undefined {
  return askCommandLine((argv) => includesGroup(argv, group, member));
}

/** Whether this run may be limited to some of the resources. True if the command line cannot be read. */
export function isPartOnly(): boolean {
  return askCommandLine(namesPart) ?? true;
}

/** Whether Pulumi checks each resource of the program in this run, and compares each that is in the state. */
export const asksAboutAll = (): boolean =>
  !isPartOnly() && !isYes(process.env.PULUMI_ENABLE_LEGACY_DIFF);

/** Whether this run may leave a resource out. True if the command line cannot be read. */
export function leavesAsIs(id: string): boolean {
  return askCommandLine((argv) => namesOthers(argv, id)) ?? true;
}

/** Whether the targets of this run are known to leave out the resource that a clone holds. */
export function leavesCloneContentOut(clone: string): boolean {
  return askCommandLine((argv) => targetsOnlyClones(argv, clone)) ?? false;
}

/** Whether the targets of this run are known to leave out the resources that a constraint names. */
export function leavesConstrainedResourcesOut(constraint: string): boolean {
  return (
    askCommandLine((argv) => targetsOnlyConstraints(argv, constraint)) ?? false
  );
}

function followsPreview(engine: string): boolean {
  try {
    const programs = readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(argvOf)
      .filter((argv) => argv[argv.indexOf("--engine") + 1] === engine);
    if (programs.length !== 1 || mayBePreview(programs[0]!)) return false;
    return (
      isCommandOfRun(isUpdateWithPreview) &&
      !Object.keys(process.env).some((name) => /SKIP_PREVIEW$/.test(name))
    );
  } catch {
    return false;
  }
}

/** The CLI's arguments, which are read once. Null if they cannot be read. */
let known: readonly string[] | null | undefined;

/**
 * Finds the CLI among the ancestors of this process, whatever its name. The processes in between are Pulumi's script or language
 * host, or a shim such as Volta's, which has the engine's address among the arguments that it passes on.
 */
function argumentsOfCli(engine: string): readonly string[] | null {
  const isBetween = (argv: readonly string[]): boolean =>
    argv.some((word) => word.includes(engine)) ||
    argv.slice(0, 2).some((word) => /pulumi-(resource|language)-/.test(word));
  try {
    let pid = String(process.ppid);
    while (isBetween(argvOf(pid))) pid = parentOf(pid);
    const words = argvOf(pid).slice(1);
    return isEngineCommand(words) ? withOptionsOf(process.env, words) : null;
  } catch {
    return null;
  }
}

function parentOf(pid: string): string {
  if (process.platform === "darwin") return shownByPs("ppid", pid);
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[1] ?? "";
}

function argvOf(pid: string): string[] {
  try {
    return process.platform === "darwin"
      ? shownByPs("command", pid).split(" ")
      : readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  } catch {
    return []; // it has ended since
  }
}

/** What macOS says of a process, which has no /proc. */
export const shownByPs = (what: "ppid" | "command", pid: string): string =>
  execFileSync("ps", ["-ww", "-o", `${what}=`, "-p", pid], {
    encoding: "utf8",
  }).trim();
