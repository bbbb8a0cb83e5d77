/** Dispatches a command line to its command, prints the help, and turns errors into exit codes. */
import { parseArgs } from "node:util";
import { adoptCommand } from "./adopt";
import { parseCommandArguments, type Command, type Output } from "./command";
import { connectionHelp } from "./connection";
import { drillCommand } from "./drill/command";
import { explainCommand } from "./explain/command";
import { reportFailure } from "./failure";
import { graphCommand } from "./graph/command";
import { hostKeysCommand } from "./hostKeys";
import { lintCommand } from "./lintCommand";
import { previewCommand } from "./preview/command";
import { queuesCommand } from "./queues";
import { addSshConfigPlaceholder } from "./sshConfig/option";
import { standbyCommand, unstandbyCommand } from "./standby/command";
import { statusCommand } from "./status/command";
import { UsageError } from "./usage";
import { type Pool, createPool } from "../ssh/pool";
import { Deployment } from "../lifecycle/deployment";
import { resourceTypes } from "../resources/registry";

const commands: Readonly<Record<string, Command>> = {
  status: statusCommand,
  explain: explainCommand,
  graph: graphCommand,
  preview: previewCommand,
  lint: lintCommand,
  adopt: adoptCommand,
  queues: queuesCommand,
  standby: standbyCommand,
  unstandby: unstandbyCommand,
  drill: drillCommand,
  "host-keys": hostKeysCommand,
};

const findCommand = (name: string): Command | undefined => (Object.hasOwn(commands, name) ? commands[name] : undefined);

const helpFooter = `CONNECTION:
${connectionHelp}
Exit code:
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
  const usages = names.map((name) => `pulumi-pacemaker ${name} ${commands[name]!.usage}`);
  return [`Usage: ${usages.join("\n       ")}\n`, ...names.map((name) => commands[name]!.help), helpFooter].join("\n");
}

/** Runs a command line and returns its exit code. */
export async function run(argv: readonly string[], output: Output, pool: Pool = createPool()): Promise<number> {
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
      output.out(formatHelp(topic !== undefined && findCommand(topic) ? [topic] : commandNames));
      return 0;
    }
    if (name === undefined) {
      parseCommandArguments(
        addSshConfigPlaceholder(argv, () => true),
        allOptions,
      );
      throw new UsageError(`a command is missing: ${joinWithOr(commandNames)}`);
    }
    const command = findCommand(name);
    if (!command) throw new UsageError(`unknown command "${name}"`);
    const deployment = new Deployment({ transport: pool, resourceTypes });
    return await command.run(name, rest, { ...output, out }, { pool, deployment });
  } catch (error) {
    // The flags are looked up as words, because the command line may be what is invalid.
    const json = argv.includes("--json") && !hasPrinted;
    return reportFailure(error, { json, check: argv.includes("--check") && argv.includes("explain") }, output);
  }
}

const commandNames = Object.keys(commands);

const allOptions = Object.assign({}, ...Object.values(commands).map(({ options }) => options)) as Command["options"];

const joinWithOr = (names: readonly string[]): string => `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;

/** Returns the name of the command on a command line, or undefined if it names no known command. */
export function commandName(argv: readonly string[]): string | undefined {
  const [name] = moveCommandFirst(argv);
  return name !== undefined && findCommand(name) ? name : undefined;
}

/**
 * Reorders the arguments so that the command name comes first, because options may precede it. Returns an empty list if
 * there is no name.
 */
function moveCommandFirst(argv: readonly string[]): readonly string[] {
  const args = addSshConfigPlaceholder(argv, (argument) => !findCommand(argument));
  const { tokens } = parseArgs({ args, allowPositionals: true, strict: false, tokens: true, options: allOptions });
  const first = tokens.find((token) => token.kind === "positional");
  if (!first) return [];
  return [first.value, ...args.slice(0, first.index), ...argv.slice(first.index + 1)];
}
