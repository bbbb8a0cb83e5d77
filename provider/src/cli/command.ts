/** Defines a CLI command: its options, its help text and the parsing of its arguments. */
import { parseArgs, type ParseArgsConfig } from "node:util";
import { addSshConfigPlaceholder, looksLikeFile } from "./sshConfig/option";
import type { StackQueries } from "./stackQueries";
import { UsageError } from "./usage";
import type { Pool } from "../ssh/pool";
import type { Deployment } from "../engine/lifecycle/deployment";

/** Writes to the command's standard output and standard error. */
export interface Output {
  out(text: string): void;
  err(text: string): void;
  /** Called when `adopt` has written its program to a file instead of to `out`. */
  readonly onFileWritten?: () => void;
}

/** The SSH connection pool and the deployment through which a command reaches the cluster. */
export interface Cli {
  readonly pool: Pool;
  readonly deployment: Deployment;
  /** The queries of the stack that were begun before the command was loaded. */
  readonly stackQueries?: StackQueries | undefined;
}

type Options = NonNullable<ParseArgsConfig["options"]>;

export type OptionValues<CommandOptions extends Options> = ReturnType<
  typeof parseArgs<{ options: CommandOptions; allowPositionals: true }>
>["values"];

interface CommandDefinition<CommandOptions extends Options> {
  /** The synopsis that follows the command's name in the usage line. */
  readonly usage: string;
  /** Describes the command and its own options. It is printed between empty lines. */
  readonly help: string;
  readonly options: CommandOptions;
  /** Whether the command accepts positional arguments. The default is false. */
  readonly takesWords?: boolean;
  /** Runs the command and returns its exit code. */
  readonly run: (request: {
    values: OptionValues<CommandOptions>;
    output: Output;
    words: readonly string[];
    cli: Cli;
  }) => Promise<number>;
}

export interface Command extends Pick<CommandDefinition<Options>, "usage" | "help" | "options"> {
  /**
   * Parses the arguments, runs the command and returns its exit code. Throws a UsageError if the arguments are invalid.
   */
  readonly run: (name: string, args: readonly string[], output: Output, cli: Cli) => Promise<number>;
}

/** Creates a command that parses its arguments according to the definition before it runs. */
export function defineCommand<const CommandOptions extends Options>({
  run,
  takesWords = false,
  ...definition
}: CommandDefinition<CommandOptions>): Command {
  return {
    ...definition,
    run: (name, args, output, cli) => {
      const { values, positionals } = parseCommandArguments(
        addSshConfigPlaceholder(args, (argument) => !takesWords || looksLikeFile(argument)),
        definition.options,
      );
      if (!takesWords && positionals.length > 0)
        throw new UsageError(`${name} does not accept the argument "${positionals[0]}"`);
      return run({ values, output, words: positionals, cli });
    },
  };
}

/** Parses arguments with Node's `parseArgs`, and reports its errors as a UsageError. */
export function parseCommandArguments<CommandOptions extends Options>(
  args: readonly string[],
  options: CommandOptions,
): { values: OptionValues<CommandOptions>; positionals: string[] } {
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options });
  } catch (error) {
    throw new UsageError((error as Error).message.split("\n")[0] ?? "");
  }
}

/** Parses the value of an integer option. Throws a UsageError if it is not an integer from `min` to `max`. */
export function parseIntegerOption(name: string, value: string, min: number, max: number): number {
  const number = Number(value);
  if (value !== "" && Number.isInteger(number) && number >= min && number <= max) return number;
  throw new UsageError(`--${name} ${value}: must be a whole number from ${min} to ${max}`);
}
