/** Dispatches a command line to its command, prints the help, and turns errors into exit codes. */
/* eslint-disable @typescript-eslint/no-require-imports -- Loading all commands takes longer than running most of them. */
import { parseArgs } from "node:util";
import { parseCommandArguments, type Cli, type Command, type Output } from "./command";
import { addSshConfigPlaceholder } from "./sshConfig/option";
import { beginStackQueries } from "./stackQueries";
import { UsageError } from "./usage";
import type { ResourceTypes } from "../engine/lifecycle/resourceType";
import type { Pool } from "../ssh/pool";

/** Each function loads a command. */
const commands: Readonly<Record<string, () => Command>> = {
  status: () => (require("./status/command") as typeof import("./status/command")).statusCommand,
  explain: () => (require("./explain/command") as typeof import("./explain/command")).explainCommand,
  graph: () => (require("./graph/command") as typeof import("./graph/command")).graphCommand,
  preview: () => (require("./preview/command") as typeof import("./preview/command")).previewCommand,
  lint: () => (require("./lintCommand") as typeof import("./lintCommand")).lintCommand,
  adopt: () => (require("./adopt/command") as typeof import("./adopt/command")).adoptCommand,
  queues: () => (require("./queues/command") as typeof import("./queues/command")).queuesCommand,
  trace: () => (require("./trace/command") as typeof import("./trace/command")).traceCommand,
  standby: () => (require("./standby/command") as typeof import("./standby/command")).standbyCommand,
  unstandby: () => (require("./standby/command") as typeof import("./standby/command")).unstandbyCommand,
  drill: () => (require("./drill/command") as typeof import("./drill/command")).drillCommand,
  "host-keys": () => (require("./hostKeys") as typeof import("./hostKeys")).hostKeysCommand,
};

/** The commands that read the stack's state. The Pulumi CLI exports it while they are loaded. */
const stateReaders: readonly string[] = ["status", "explain", "queues", "trace"];

const isCommand = (name: string): boolean => Object.hasOwn(commands, name);

const exitCodeHelp = `Exit code:
  0  every host answered and, after --drain, no mail is left
  1  a host did not answer (the results of the others are still printed), mail is left
     after --drain, a resource that explain was asked about is not running, a previewed
     change would be refused, lint found a problem, or "pulumi up" of the program that
     adopt wrote would change something or could not adopt everything
  2  the command line is invalid
  3  the previewed change violates --max-disruption or --survives
"explain --check" has exit codes of its own.
`;

/** Returns the help text for the given commands. */
function formatHelp(names: readonly string[]): string {
  const { connectionHelp } = require("./connection") as typeof import("./connection");
  const usages = names.map((name) => `pulumi-pacemaker ${name} ${commands[name]!().usage}`);
  return [
    `Usage: ${usages.join("\n       ")}\n`,
    ...names.map((name) => commands[name]!().help),
    `CONNECTION:\n${connectionHelp}\n${exitCodeHelp}`,
  ].join("\n");
}

function createCli(given: Pool | undefined): Cli {
  const { createPool } = require("../ssh/pool") as typeof import("../ssh/pool");
  const { Deployment } = require("../engine/lifecycle/deployment") as typeof import("../engine/lifecycle/deployment");
  const registry = (): typeof import("../registry") => require("../registry");
  const resourceTypes: ResourceTypes = {
    get: (name) => registry().resourceTypes.get(name),
    values: () => registry().resourceTypes.values(),
  };
  const pool = given ?? createPool();
  const deployment = new Deployment({
    transport: pool,
    resourceTypes,
    get service() {
      return registry().service;
    },
  });
  return { pool, deployment };
}

/** Runs a command line and returns its exit code. */
export async function run(argv: readonly string[], output: Output, pool?: Pool): Promise<number> {
  let hasPrinted = false;
  const out = (text: string): void => {
    hasPrinted = true;
    output.out(text);
  };
  try {
    const [name, ...rest] = moveCommandFirst(argv);
    const isHelp = argv.some((argument) => argument === "--help" || argument === "-h");
    if (isHelp || name === "help") {
      const topic = name === "help" ? rest[0] : name;
      output.out(formatHelp(topic !== undefined && isCommand(topic) ? [topic] : commandNames));
      return 0;
    }
    if (name === undefined) {
      parseCommandArguments(
        addSshConfigPlaceholder(argv, () => true),
        allOptions(),
      );
      throw new UsageError(`a command is missing: ${joinWithOr(commandNames)}`);
    }
    if (!isCommand(name)) throw new UsageError(`unknown command "${name}"`);
    const stackQueries = stateReaders.includes(name) ? beginStackQueries(rest) : undefined;
    return await commands[name]!().run(name, rest, { ...output, out }, { ...createCli(pool), stackQueries });
  } catch (error) {
    const { reportFailure } = require("./failure") as typeof import("./failure");
    // The flags are looked up as words, because the command line may be what is invalid.
    const json = argv.includes("--json") && !hasPrinted;
    return reportFailure(error, { json, check: argv.includes("--check") && argv.includes("explain") }, output);
  }
}

const commandNames = Object.keys(commands);

/** Loads every command. */
const allOptions = (): Command["options"] =>
  Object.assign({}, ...Object.values(commands).map((load) => load().options)) as Command["options"];

const joinWithOr = (names: readonly string[]): string => `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;

/** Returns the name of the command on a command line, or undefined if it names no known command. */
export function commandName(argv: readonly string[]): string | undefined {
  const [name] = moveCommandFirst(argv);
  return name !== undefined && isCommand(name) ? name : undefined;
}

/**
 * Reorders the arguments so that the command name comes first, because options may precede it. Returns an empty list if
 * there is no name.
 */
function moveCommandFirst(argv: readonly string[]): readonly string[] {
  if (argv[0] !== undefined && isCommand(argv[0])) return argv;
  const args = addSshConfigPlaceholder(argv, (argument) => !isCommand(argument));
  const { tokens } = parseArgs({ args, allowPositionals: true, strict: false, tokens: true, options: allOptions() });
  const first = tokens.find((token) => token.kind === "positional");
  if (!first) return [];
  return [first.value, ...args.slice(0, first.index), ...argv.slice(first.index + 1)];
}
