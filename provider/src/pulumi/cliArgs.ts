/** What the command line of Pulumi's CLI says of a run: which command it is, and which resources it is about. */

/** Options whose next word is their value, and no command: a stack may be called "pre". */
const valued = ["--stack", "-s", "--message", "-m", "--cwd", "-C"];

/** Whether a command line of the CLI, without its first word, is that of a preview. */
export const isPreviewCommand = (words: readonly string[]): boolean =>
  holdsCommand(words, ["preview", "pre"]);

export const isDestroyCommand = (words: readonly string[]): boolean =>
  holdsCommand(words, ["destroy", "down", "dn"]);

/** Whether a command line has one of the CLI's commands that run providers. */
export const isEngineCommand = (words: readonly string[]): boolean =>
  isPreviewCommand(words) ||
  isDestroyCommand(words) ||
  holdsCommand(words, ["up", "update", "refresh", "import", "watch"]);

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

const targetOptions = ["--target", "-t", "--target-replace"];
const excludeOptions = ["--exclude", "-x"];

/**
 * Whether a command line includes the group of a member in the run. Only the member's URN is known, so the patterns are matched
 * against the URN of a sibling whose Pulumi name is the group's id.
 *
 * @returns undefined if the command line does not settle it: the group may have another name, or may be a dependent.
 */
export function includesGroup(
  argv: readonly string[],
  group: string,
  member: string | undefined,
): boolean | undefined {
  const targets = givenTo(argv, targetOptions);
  const excludes = givenTo(argv, excludeOptions);
  if (targets.length + excludes.length === 0) return true;
  if (member === undefined) return undefined;
  const urn = member.replace(/\w+::(?:(?!::).)*$/, `ResourceGroup::${group}`);
  const matches = (name: string): boolean => patternOf(name).test(urn);
  const hasGroupType = (name: string): boolean => /ResourceGroup::/.test(name);
  if (targets.length === 0) {
    if (excludes.some(matches)) return false;
    return hasFlag(argv, "--exclude-dependents") || excludes.some(hasGroupType)
      ? undefined
      : true;
  }
  if (targets.some(matches)) return true;
  // The group of an SmtpStack depends on its members. Another group may name them as plain strings.
  if (hasFlag(argv, "--target-dependents"))
    return member.includes(":SmtpStack$") ? true : undefined;
  return targets.some(hasGroupType) ? undefined : false;
}

/** Whether a command line limits the run to some of the resources. */
export function namesPart(argv: readonly string[]): boolean {
  return (
    givenTo(argv, [...targetOptions, ...excludeOptions]).length > 0 ||
    hasFlag(argv, "--exclude-protected")
  );
}

/** Whether a command line may leave a resource out of the run. Its Pulumi name is assumed to be its id. */
export function namesOthers(argv: readonly string[], id: string): boolean {
  const isIts = (name: string): boolean =>
    patternOf(name.split("::").at(-1)!).test(id) ||
    patternOf(name).test(`urn:pulumi:stack::project::type::${id}`);
  const targets = givenTo(argv, targetOptions);
  if (targets.length > 0) return !targets.some(isIts);
  const excludes = givenTo(argv, excludeOptions);
  return hasFlag(argv, "--exclude-dependents")
    ? excludes.length > 0
    : excludes.some(isIts);
}

/** Whether a command line has targets, and each of them is the given clone, another clone or a constraint. */
export function targetsOnlyClones(
  argv: readonly string[],
  clone: string,
): boolean {
  return targetsOnly(argv, /:(Clone|\w+Constraint)::/, clone);
}

/** Whether a command line has targets, and each of them is a constraint. No resource depends on a constraint. */
export function targetsOnlyConstraints(
  argv: readonly string[],
  constraint: string,
): boolean {
  const types = /:(Colocation|Location|Order|Ticket)Constraint::/;
  return targetsOnly(argv, types, constraint);
}

/** Whether a command line has targets, and each target's URN has one of the types or ends in the given name. */
function targetsOnly(
  argv: readonly string[],
  types: RegExp,
  name: string,
): boolean {
  const targets = givenTo(argv, targetOptions);
  return (
    targets.length > 0 &&
    targets.every(
      (urn) => types.test(urn) || urn.split(/::|\*/).at(-1) === name,
    )
  );
}

/** Whether a boolean option is on. The values are those of Go's `strconv.ParseBool`. */
const hasFlag = (argv: readonly string[], option: string): boolean =>
  argv.some(
    (word) =>
      word.startsWith(option) &&
      /^(=(1|t|true))?$/i.test(word.slice(option.length)),
  );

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
    ...[
      "--target-dependents",
      "--exclude-dependents",
      "--exclude-protected",
    ].filter((option) => isYes(variable(option))),
  ];
}

/** Whether Pulumi takes the value of a variable of the environment for a yes. */
export const isYes = (value = ""): boolean => /^(1|true)$/i.test(value);
