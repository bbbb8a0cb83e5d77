/**
 * A finding is one problem or remark as data: a cause in `explain`, a result of a lint rule, or a note of `adopt`. Code
 * reads its fields, and only prints its text.
 */

export interface Finding<Code extends string = string> {
  /** The kind of finding. Filters and rankings use the code, so that any text can be reworded. */
  readonly code: Code;
  /** The resource ID or node name that the finding is about; several are joined by commas. Empty for the cluster. */
  readonly subject: string;
  /** The nodes to which the finding applies. */
  readonly nodes?: readonly string[];
  /** The ID of the constraint that causes the finding. */
  readonly constraint?: string;
  /** Further values that distinguish findings whose other fields are equal. */
  readonly details?: readonly (string | number)[];
  /** The finding as a sentence, without the remedy. */
  readonly text: string;
  /** The text without its subject, for a table row or a box that already shows the subject. */
  readonly shortText?: string;
  readonly remedy?: Remedy;
  /** Sentences on what to do without a command, or instead of it, such as an input to declare. */
  readonly advice?: string;
}

/** The commands that fix a finding, or that show more about it. */
export interface Remedy {
  readonly commands: readonly string[];
  /** The wording that follows the finding's text, including the separator and the quoted commands. */
  readonly text: string;
  /** Whether the commands need the wording, so that `explain` prints it instead of listing the commands. */
  readonly isInline?: boolean;
  /** Whether the remedy removes a dependency between resources. `explain` does not offer it for a stopped resource. */
  readonly isLastResort?: boolean;
  /**
   * Whether the remedy undoes a deliberate placement rule. It is omitted if an unavailable node may run the resource.
   */
  readonly overridesPlacement?: boolean;
}

/** A finding in the JSON output of `explain` and `status`. */
export interface FindingJson {
  readonly why: string;
  /** Shell commands. If there are several, `why` explains when to use each. */
  readonly commands: readonly string[];
}

/** Returns the subject and both texts for a sentence of the form "web is disabled". */
export function subjectIs(subject: string, predicate: string): Pick<Finding, "subject" | "text" | "shortText"> {
  return { subject, text: `${subject} is ${predicate}`, shortText: predicate };
}

/** Returns a remedy that is worded as "run COMMAND to ...", or as the command alone if `effect` is empty. */
export function commandRemedy(command: string, effect = "to undo this"): Remedy {
  return { commands: [command], text: effect ? `: run "${command}" ${effect}` : `: "${command}"` };
}

/** Returns a remedy for an operator's setting. Its wording points out that the provider leaves the setting in place. */
export function operatorRemedy(command: string): Remedy {
  return { commands: [command], text: `; left unchanged. Run "${command}" to undo this` };
}

/** Returns a remedy that is worded as the command in parentheses. */
export function parenthesizedRemedy(command: string): Remedy {
  return { commands: [command], text: ` ("${command}")` };
}

/** Returns a remedy that is worded as a sentence of its own, for a text that ends with a period. */
export function fixCommand(command: string): Remedy {
  return { commands: [command], text: ` Run "${command}" to fix it.` };
}

/** Returns a remedy whose wording is always printed. `word` receives the commands in quotes. */
export function inlineRemedy(commands: readonly string[], word: (...quoted: string[]) => string): Remedy {
  const quoted = commands.map((command) => `"${command}"`);
  return { commands, text: word(...quoted), isInline: true };
}

export function withoutRemedy<Code extends string>(finding: Finding<Code>): Finding<Code> {
  const copy = { ...finding };
  delete copy.remedy;
  return copy;
}

/** Returns a key that is equal for the same finding, whatever its wording and remedy are. */
export function findingKey({ code, subject, nodes = [], constraint, details = [] }: Finding): string {
  return JSON.stringify([code, subject, nodes, constraint, details]);
}

/** Returns a key that is equal for the same finding with the same commands. */
export function keyWithCommands(finding: Finding): string {
  return [findingKey(finding), ...(finding.remedy?.commands ?? [])].join("\n");
}

/** Removes duplicates, keeping the first finding with each key. */
export function uniqueFindings<One extends Finding>(findings: readonly One[], keyOf = keyWithCommands): One[] {
  const byKey = new Map<string, One>();
  for (const finding of findings) {
    const key = keyOf(finding);
    if (!byKey.has(key)) byKey.set(key, finding);
  }
  return [...byKey.values()];
}

/** Formats a finding and its remedy as one line, for errors and warnings. */
export function formatFinding({ text, remedy, advice }: Finding): string {
  return text + (remedy?.text ?? "") + (advice ? ` ${advice}` : "");
}

/** Formats findings as a bulleted list, with one line for each. */
export function formatFindings(findings: readonly Finding[]): string {
  return findings.map((finding) => `- ${formatFinding(finding)}`).join("\n");
}

/**
 * Formats a finding for the CLI, which lists commands separately. Only an inline remedy is included.
 *
 * @param shownSubject The resource or node that the output already names. The sentence omits it if possible.
 */
export function formatSummary({ subject, text, shortText = text, remedy }: Finding, shownSubject?: string): string {
  return (subject === shownSubject ? shortText : text) + (remedy?.isInline ? remedy.text : "");
}

export function findingToJson(finding: Finding): FindingJson {
  return { why: formatSummary(finding), commands: finding.remedy?.commands ?? [] };
}
