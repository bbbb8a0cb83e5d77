/** What each command of ours is: its words, and what it does with them. */
import { parseArgs, type ParseArgsConfig } from "node:util";
import { addSshConfigPlaceholder, looksLikeFile } from "./sshConfig/option";
import { WrongUsage } from "./usage";
import type { Pool } from "../ssh/pool";
import type { Deployment } from "../session/deployment";

export interface Output {
  out(text: string): void;
  err(text: string): void;
  /** Called when `adopt` has written its program to a file instead of to `out`. */
  readonly onFileWritten?: () => void;
}

/** What a command uses to reach the cluster. */
export interface Cli {
  readonly pool: Pool;
  readonly deployment: Deployment;
}

type Options = NonNullable<ParseArgsConfig["options"]>;

type Values<Own extends Options> = ReturnType<
  typeof parseArgs<{ options: Own; allowPositionals: true }>
>["values"];

interface Definition<Own extends Options> {
  /** What stands behind its name in the usage. */
  readonly usage: string;
  /** What it does and its own options; an empty line stands before and after it. */
  readonly help: string;
  readonly options: Own;
  /** Whether it takes words that are no options. Default: it does not. */
  readonly takesWords?: boolean;
  /** Returns the exit code. */
  readonly run: (request: {
    values: Values<Own>;
    output: Output;
    words: readonly string[];
    cli: Cli;
  }) => Promise<number>;
}

export interface Command extends Pick<
  Definition<Options>,
  "usage" | "help" | "options"
> {
  /** @throws WrongUsage where the arguments are not what it takes. */
  readonly run: (
    name: string,
    args: readonly string[],
    output: Output,
    cli: Cli,
  ) => Promise<number>;
}

export function command<const Own extends Options>({
  run,
  takesWords = false,
  ...own
}: Definition<Own>): Command {
  return {
    ...own,
    run: (name, args, output, cli) => {
      const { values, positionals } = parse(
        addSshConfigPlaceholder(
          args,
          (word) => !takesWords || looksLikeFile(word),
        ),
        own.options,
      );
      if (!takesWords && positionals.length > 0)
        throw new WrongUsage(`${name} takes no "${positionals[0]}"`);
      return run({ values, output, words: positionals, cli });
    },
  };
}

export function parse<Own extends Options>(
  args: readonly string[],
  options: Own,
): { values: Values<Own>; positionals: string[] } {
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options });
  } catch (error) {
    throw new WrongUsage((error as Error).message.split("\n")[0] ?? "");
  }
}

/** @throws WrongUsage where it is none, or beyond the bounds. */
export function wholeNumber(
  name: string,
  value: string,
  least: number,
  most: number,
): number {
  const number = Number(value);
  if (
    value !== "" &&
    Number.isInteger(number) &&
    number >= least &&
    number <= most
  )
    return number;
  throw new WrongUsage(
    `--${name} ${value}: must be a whole number from ${least} to ${most}`,
  );
}
