/** Parses the command line of the Pulumi CLI, to find out which command is running and which resources it targets. */

/**
 * Options that take the next argument as their value. Such a value is not a command, even if a stack is named "pre".
 */
const optionsWithValue = ["--stack", "-s", "--message", "-m", "--cwd", "-C"];

/** Whether the CLI's arguments, without the program name, are those of `pulumi preview`. */
export const isPreviewCommand = (args: readonly string[]): boolean => containsCommand(args, ["preview", "pre"]);

/** Whether the CLI's arguments are those of `pulumi destroy`. */
export const isDestroyCommand = (args: readonly string[]): boolean => containsCommand(args, ["destroy", "down", "dn"]);

/** Whether the CLI's arguments contain one of the commands that run providers. */
export const isEngineCommand = (args: readonly string[]): boolean =>
  isPreviewCommand(args) ||
  isDestroyCommand(args) ||
  containsCommand(args, ["up", "update", "refresh", "import", "watch"]);

/**
 * Whether the CLI's arguments are those of a `pulumi up` that runs a preview first: without `--skip-preview` or `-f`.
 */
export const isUpdateWithPreview = (args: readonly string[]): boolean =>
  containsCommand(args, ["up", "update"]) && !args.some((arg) => /^(--skip-preview|-\w*f)/.test(arg));

function containsCommand(args: readonly string[], names: readonly string[]): boolean {
  return args.some((arg, index) => names.includes(arg) && !optionsWithValue.includes(args[index - 1] ?? ""));
}

/**
 * Whether the command line names a resource in `--replace` or `--target-replace`, directly or through a wildcard.
 *
 * @param type the last part of the resource's type token, in any letter case
 * @param urn the resource's URN. If it is undefined, any wildcard and any URN of the same type counts as a match.
 */
export function requestsReplacement(argv: readonly string[], type: string, urn: string | undefined): boolean {
  const patterns = optionValues(argv, ["--replace", "--target-replace"]);
  if (urn === undefined)
    return patterns.some(
      (pattern) => pattern.includes("*") || pattern.toLowerCase().includes(`:${type.toLowerCase()}::`),
    );
  return patterns.some((pattern) => urnPatternToRegExp(pattern).test(urn));
}

const targetOptions = ["--target", "-t", "--target-replace"];
const excludeOptions = ["--exclude", "-x"];

/**
 * Whether the command line includes a member's group in the run. Only the member's URN is known, so the patterns are
 * matched against the URN of a sibling ResourceGroup whose Pulumi name is the group's id.
 *
 * @returns undefined if the command line is inconclusive: the group may have another Pulumi name, or may be included or
 *   excluded as a dependent.
 */
export function targetsIncludeGroup(
  argv: readonly string[],
  groupId: string,
  memberUrn: string | undefined,
): boolean | undefined {
  const targets = optionValues(argv, targetOptions);
  const excludes = optionValues(argv, excludeOptions);
  if (targets.length + excludes.length === 0) return true;
  if (memberUrn === undefined) return undefined;
  const groupUrn = memberUrn.replace(/\w+::(?:(?!::).)*$/, `ResourceGroup::${groupId}`);
  const matches = (pattern: string): boolean => urnPatternToRegExp(pattern).test(groupUrn);
  const hasGroupType = (pattern: string): boolean => /ResourceGroup::/.test(pattern);
  if (targets.length === 0) {
    if (excludes.some(matches)) return false;
    return hasFlag(argv, "--exclude-dependents") || excludes.some(hasGroupType) ? undefined : true;
  }
  if (targets.some(matches)) return true;
  // The group of an SmtpStack depends on its members. Another group may list its members as plain strings, with no
  // dependency.
  if (hasFlag(argv, "--target-dependents")) return memberUrn.includes(":SmtpStack$") ? true : undefined;
  return targets.some(hasGroupType) ? undefined : false;
}

/**
 * Whether the command line limits the run to some of the resources, with `--target`, `--exclude` or a related option.
 */
export function hasTargetingOptions(argv: readonly string[]): boolean {
  return optionValues(argv, [...targetOptions, ...excludeOptions]).length > 0 || hasFlag(argv, "--exclude-protected");
}

/**
 * Whether the command line may leave the resource with this id out of the run. Its Pulumi name is assumed to be its id.
 */
export function mayExcludeResource(argv: readonly string[], id: string): boolean {
  const matchesResource = (pattern: string): boolean =>
    urnPatternToRegExp(pattern.split("::").at(-1)!).test(id) ||
    urnPatternToRegExp(pattern).test(`urn:pulumi:stack::project::type::${id}`);
  const targets = optionValues(argv, targetOptions);
  if (targets.length > 0) return !targets.some(matchesResource);
  const excludes = optionValues(argv, excludeOptions);
  return hasFlag(argv, "--exclude-dependents") ? excludes.length > 0 : excludes.some(matchesResource);
}

/** Whether a command line has targets, and each of them is the given clone, another clone or a constraint. */
export function targetsOnlyClones(argv: readonly string[], clone: string): boolean {
  return targetsOnly(argv, /:(Clone|\w+Constraint)::/, clone);
}

/** Whether a command line has targets, and each of them is a constraint. No resource depends on a constraint. */
export function targetsOnlyConstraints(argv: readonly string[], constraint: string): boolean {
  const types = /:(Colocation|Location|Order|Ticket)Constraint::/;
  return targetsOnly(argv, types, constraint);
}

/** Whether a command line has targets, and each target's URN has one of the types or ends in the given name. */
function targetsOnly(argv: readonly string[], types: RegExp, name: string): boolean {
  const targets = optionValues(argv, targetOptions);
  return targets.length > 0 && targets.every((urn) => types.test(urn) || urn.split(/::|\*/).at(-1) === name);
}

/** Whether a boolean option is on. The values are those of Go's `strconv.ParseBool`. */
const hasFlag = (argv: readonly string[], option: string): boolean =>
  argv.some((arg) => arg.startsWith(option) && /^(=(1|t|true))?$/i.test(arg.slice(option.length)));

/** Returns the values of the given options. Accepts the forms `--target URN`, `--target=URN`, `-t URN` and `-tURN`. */
function optionValues(argv: readonly string[], options: string[]): string[] {
  return argv.flatMap((arg, index) => {
    const [option = "", ...value] = arg
      // Drop the boolean short flags that are combined with `-t` or `-x`, as in `-yt URN`.
      .replace(/^-[yrfdj]+(?=[tx])/, "-")
      .replace(/^(-\w)(?=[^=])/, "$1=")
      .split("=");
    if (!options.includes(option)) return [];
    return [value.length > 0 ? value.join("=") : (argv[index + 1] ?? "")];
  });
}

/** Converts a URN pattern to a regular expression. `*` matches any text without a colon, and `**` matches any text. */
function urnPatternToRegExp(pattern: string): RegExp {
  const source = pattern
    .replace(/[.+?^${}()|[\]\\]/g, "\\$&")
    .replace(/\*+/g, (stars) => (stars === "*" ? "[^:]*" : ".*"));
  return new RegExp(`^${source}$`);
}

/**
 * Whether the run may be a preview, judging by the arguments of the Pulumi program's process. The Python language host
 * passes `--dry_run` in updates too, so for a Python program this is always true.
 */
export const mayBePreview = (argv: readonly string[]): boolean =>
  argv.includes("--dry-run") || argv.includes("--dry_run");

/**
 * Appends the targeting options that are set through `PULUMI_OPTION_*` environment variables to a command line. A list
 * option, such as `--target`, is appended only if the command line does not already have it.
 */
export function withEnvironmentOptions(env: NodeJS.ProcessEnv, argv: readonly string[]): readonly string[] {
  if (argv.length === 0) return argv;
  const readOptionVariable = (option: string) =>
    env[`PULUMI_OPTION_${option.slice(2).replace("-", "_").toUpperCase()}`];
  const listOptions = [["--target", "-t"], ["--exclude", "-x"], ["--replace"], ["--target-replace"]];
  return [
    ...argv,
    ...listOptions
      .filter((spellings) => optionValues(argv, spellings).length === 0)
      .flatMap(([option = ""]) =>
        (readOptionVariable(option)?.split(",") ?? []).filter(Boolean).map((urn) => `${option}=${urn}`),
      ),
    ...["--target-dependents", "--exclude-dependents", "--exclude-protected"].filter((option) =>
      isPulumiEnvTrue(readOptionVariable(option)),
    ),
  ];
}

/** Whether Pulumi treats the value of an environment variable as true. */
export const isPulumiEnvTrue = (value = ""): boolean => /^(1|true)$/i.test(value);

const repeatOption = (argv: readonly string[], ...spellings: string[]): string[] =>
  optionValues(argv, spellings).flatMap((value) => [spellings[0]!, value]);

/** Returns the option of a command line that selects the project. */
export const projectOptionsOf = (argv: readonly string[]): string[] => repeatOption(argv, "--cwd", "-C");

/** Returns the options of a command line that select the stack and its configuration. */
export const stackOptionsOf = (argv: readonly string[]): string[] => [
  ...stackNameOptionsOf(argv),
  ...repeatOption(argv, "--config-file"),
];

/** The same for a command that reads no configuration, and therefore refuses `--config-file`. */
export const stackNameOptionsOf = (argv: readonly string[]): string[] => repeatOption(argv, "--stack", "-s");
