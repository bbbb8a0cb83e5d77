/** What the command line of Pulumi's CLI says of a run: which command it is, and which resources it is about. */

/** Options whose next word is their value, and no command: a stack may be called "pre". */
const valued = ["--stack", "-s", "--message", "-m", "--cwd", "-C"];

/** Whether a command line of the CLI, without its first word, is that of a preview. */
export const isPreviewCommand = (words: readonly string[]): boolean =>
  holdsCommand(words, ["preview", "pre"]);

export const isDestroyCommand = (words: readonly string[]): boolean =>
  holdsCommand(words, ["destroy", "down", "dn"]);

/** Whether it is that of an update which shows a preview first. */
export const isUpdateWithPreview = (words: readonly string[]): boolean =>
  holdsCommand(words, ["up", "update"]) &&
  !words.some((word) => /^(--skip-preview|-\w*f)/.test(word));

function holdsCommand(
  words: readonly string[],
  names: readonly string[],
): boolean {
  return words.some(
    (word, at) => names.includes(word) && !valued.includes(words[at - 1] ?? ""),
  );
}

/**
 * Whether these words of a command line name a resource in `--replace` or `--target-replace`, wildcards included.
 *
 * @param type the end of its type token, with a small letter
 * @param urn where it is not known, any of the type counts
 */
export function namesReplacement(
  argv: readonly string[],
  type: string,
  urn: string | undefined,
): boolean {
  const named = givenTo(argv, ["--replace", "--target-replace"]);
  if (urn === undefined)
    return named.some(
      (name) =>
        name.includes("*") ||
        name.toLowerCase().includes(`:${type.toLowerCase()}::`),
    );
  return named.some((name) => patternOf(name).test(urn));
}

/**
 * Whether these words of a command line leave out the group of a member. A wildcard is held against the URN that the group has where
 * the program calls it as the cluster does.
 */
export function leavesOut(
  argv: readonly string[],
  group: string,
  member: string | undefined,
): boolean {
  const urn = member?.replace(/\w+::(?:(?!::).)*$/, `ResourceGroup::${group}`);
  const names = (name: string): boolean =>
    urn === undefined || patternOf(name).test(urn);
  const targets = givenTo(argv, ["--target", "-t"]);
  const isTarget = (name: string): boolean =>
    name.includes("*") ? names(name) : /(ResourceGroup|SmtpStack)::/.test(name);
  return (
    (targets.length > 0 &&
      !argv.includes("--target-dependents") &&
      !targets.some(isTarget)) ||
    (urn !== undefined && givenTo(argv, ["--exclude", "-x"]).some(names))
  );
}

/** Whether these words of a command line choose among the resources. */
export function namesPart(argv: readonly string[]): boolean {
  const options = ["--target", "-t", "--exclude", "-x", "--target-replace"];
  return (
    givenTo(argv, options).length > 0 ||
    argv.some((word) => /^--exclude-protected(=true)?$/.test(word))
  );
}

/** Whether these words of a command line leave an object as it is: they name others as targets, or exclude it. */
export function namesOthers(argv: readonly string[], id: string): boolean {
  const isIts = (name: string): boolean =>
    patternOf(name.split("::").at(-1)!).test(id) ||
    patternOf(name).test(`urn:pulumi:stack::project::type::${id}`);
  const targets = givenTo(argv, ["--target", "-t"]);
  return targets.length > 0
    ? !targets.some(isIts)
    : givenTo(argv, ["--exclude", "-x"]).some(isIts);
}

/** What a command line gives to these options, each as the next word, behind "=", or right behind a single letter. */
function givenTo(argv: readonly string[], options: string[]): string[] {
  return argv.flatMap((word, at) => {
    const [option = "", ...value] = word
      // Letters that take no value may stand before it.
      .replace(/^-[yrfdj]+(?=[tx])/, "-")
      .replace(/^(-\w)(?=[^=])/, "$1=")
      .split("=");
    if (!options.includes(option)) return [];
    return [value.length > 0 ? value.join("=") : (argv[at + 1] ?? "")];
  });
}

/** One star stands for what holds no colon, two for anything. */
function patternOf(name: string): RegExp {
  const text = name
    .replace(/[.+?^${}()|[\]\\]/g, "\\$&")
    .replace(/\*+/g, (stars) => (stars === "*" ? "[^:]*" : ".*"));
  return new RegExp(`^${text}$`);
}

/** Whether the command line of a program does not rule out a preview. Python's host has its own spelling, in an update too. */
export const mayBePreview = (argv: readonly string[]): boolean =>
  argv.includes("--dry-run") || argv.includes("--dry_run");

/** A command line with the options that choose among the resources, where the environment gives them in its place. */
export function withOptionsOf(
  env: NodeJS.ProcessEnv,
  argv: readonly string[],
): readonly string[] {
  if (argv.length === 0) return argv;
  const variable = (option: string) =>
    env[`PULUMI_OPTION_${option.slice(2).replace("-", "_").toUpperCase()}`];
  const lists = [
    ["--target", "-t"],
    ["--exclude", "-x"],
    ["--replace"],
    ["--target-replace"],
  ];
  return [
    ...argv,
    ...lists
      .filter((spellings) => givenTo(argv, spellings).length === 0)
      .flatMap(([option = ""]) =>
        (variable(option)?.split(",") ?? [])
          .filter(Boolean)
          .map((urn) => `${option}=${urn}`),
      ),
    ...["--target-dependents", "--exclude-protected"].filter((option) =>
      isYes(variable(option)),
    ),
  ];
}

/** Whether Pulumi takes the value of a variable of the environment for a yes. */
export const isYes = (value = ""): boolean => /^(1|true)$/i.test(value);
