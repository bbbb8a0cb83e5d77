/** The Diagnostic type: one finding about a cluster, as data. Code reads its fields, and only prints its text. */

/** The kind of finding. Filters and rankings use the code, so that any text can be reworded. */
export type DiagnosticCode =
  // The state of a resource. "stopped" means that nothing else is notable about its state.
  | "stopped"
  | "resource-state"
  | "on-offline-node"
  | "multiple-active"
  | "orphaned"
  // The whole cluster.
  | "cluster-maintenance"
  | "no-quorum"
  | "undecided"
  | "no-device-vote"
  | "link-down"
  | "lacking-address"
  | "unnamed-address"
  | "no-fencing-device"
  | "stop-all-resources"
  // Nodes. The plural codes list all affected nodes in one diagnostic.
  | "node-offline"
  | "node-standby"
  | "node-standby-on-fail"
  | "node-maintenance"
  | "node-unclean"
  | "unfenced-node"
  | "fencing-failed"
  | "node-shutdown"
  | "node-pending"
  | "node-unhealthy"
  | "outdated-files"
  | "node-disagrees"
  | "stray-host"
  | "foreign-host"
  | "refused-unit"
  | "nodes-offline"
  | "nodes-standby"
  | "nodes-standby-on-fail"
  // Meta attributes and other settings of a resource.
  | "unmanaged"
  | "disabled"
  | "disabled-indirectly"
  | "held-stopped"
  | "clone-limit"
  | "shutdown-lock"
  | "multiple-active-blocked"
  | "utilization"
  // Constraints and groups.
  | "location-ban"
  | "opt-in-cluster"
  | "exclusive-discovery"
  | "colocation"
  | "colocated-with-stopped"
  | "ordered-after-stopped"
  | "earlier-member-stopped"
  | "group-runs-elsewhere"
  | "ticket-missing"
  | "ticket-freeze"
  // Promotion.
  | "promotion-disabled"
  | "promotion-limit"
  | "promotion-ban"
  | "no-promotion-score"
  // Failures.
  | "failure"
  | "failed-stop"
  | "past-failure"
  | "fail-count"
  | "misconfigured"
  | "not-installed"
  | "cleanup-needed"
  // The network of a floating address.
  | "network-outage"
  | "network-fault"
  // The gate of a stack with `waitForQuorum: false`.
  | "gate-closed"
  | "served-outside"
  // Postfix and its health check.
  | "health-check-ban"
  | "health-check-result"
  | "health-check-standing"
  | "unguarded-node"
  | "smtp-fault"
  | "smtp-remark"
  | "connections-paused"
  | "mail-waits"
  | "mail-stalls"
  // A next hop refuses some nodes and serves others, or it refuses all.
  | "node-refused"
  | "hop-refuses"
  | "broken-expectation"
  | "certificate-expiry"
  | "postfix-differs"
  | "postfix-uncompared"
  // A spool on DRBD.
  | "split-brain"
  | "one-copy"
  | "replica-fault"
  // No specific cause was found.
  | "node-allowed"
  | "unknown-reason";

export interface Diagnostic {
  readonly code: DiagnosticCode;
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
}

/** The commands that fix a finding, or that show more about it. */
export interface Remedy {
  readonly commands: readonly string[];
  /** The wording that follows the diagnostic's text, including the separator and the quoted commands. */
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

/** A diagnostic in the JSON output of `explain` and `status`. */
export interface DiagnosticJson {
  readonly why: string;
  /** Shell commands. If there are several, `why` explains when to use each. */
  readonly commands: readonly string[];
}

/** Returns the subject and both texts for a sentence of the form "web is disabled". */
export function subjectIs(subject: string, predicate: string): Pick<Diagnostic, "subject" | "text" | "shortText"> {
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

/** Returns a remedy whose wording is always printed. `word` receives the commands in quotes. */
export function inlineRemedy(commands: readonly string[], word: (...quoted: string[]) => string): Remedy {
  const quoted = commands.map((command) => `"${command}"`);
  return { commands, text: word(...quoted), isInline: true };
}

export function withoutRemedy(diagnostic: Diagnostic): Diagnostic {
  const copy = { ...diagnostic };
  delete copy.remedy;
  return copy;
}

/** Returns a key that is equal for diagnostics of the same finding, whatever their wording and remedies are. */
export function findingKey({ code, subject, nodes = [], constraint, details = [] }: Diagnostic): string {
  return JSON.stringify([code, subject, nodes, constraint, details]);
}

/** Returns a key that is equal for diagnostics of the same finding with the same commands. */
export function diagnosticKey(diagnostic: Diagnostic): string {
  return [findingKey(diagnostic), ...(diagnostic.remedy?.commands ?? [])].join("\n");
}

/** Removes duplicates, keeping the first diagnostic with each key. */
export function uniqueDiagnostics(diagnostics: readonly Diagnostic[], keyOf = diagnosticKey): Diagnostic[] {
  const byKey = new Map<string, Diagnostic>();
  for (const diagnostic of diagnostics) {
    const key = keyOf(diagnostic);
    if (!byKey.has(key)) byKey.set(key, diagnostic);
  }
  return [...byKey.values()];
}

/** Formats a diagnostic and its remedy as one line, for errors and warnings. */
export function formatDiagnostic({ text, remedy }: Diagnostic): string {
  return text + (remedy?.text ?? "");
}

/** Formats diagnostics as a bulleted list, with one line for each. */
export function formatDiagnostics(diagnostics: readonly Diagnostic[]): string {
  return diagnostics.map((diagnostic) => `- ${formatDiagnostic(diagnostic)}`).join("\n");
}

/**
 * Formats a diagnostic for the CLI, which lists commands separately. Only an inline remedy is included.
 *
 * @param shownSubject The resource or node that the output already names. The sentence omits it if possible.
 */
export function formatSummary({ subject, text, shortText = text, remedy }: Diagnostic, shownSubject?: string): string {
  return (subject === shownSubject ? shortText : text) + (remedy?.isInline ? remedy.text : "");
}

export function diagnosticToJson(diagnostic: Diagnostic): DiagnosticJson {
  return { why: formatSummary(diagnostic), commands: diagnostic.remedy?.commands ?? [] };
}
