/** What previews, updates and refreshes say about declared files. */
import type { FilesNode } from "../../engine/files/inspect";
import { isFilesPlanEmpty, type FilesPlan } from "../../pacemaker/plan/files";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { isPackageFile } from "../../pacemaker/model/files";
import { groupEntries } from "../../common/groups";
import { indent } from "../../common/reporter";
import { encodeFileChanges, formatFileChanges } from "../../engine/preview/fileChanges";
import { describeDiscardedContent, describeCopies } from "./foreignContent";
import { describeSecretFiles } from "./permissions";
import { type DeclaredFiles, type RolloutPlan, type PreviousRollout, findForeignContent } from "./rolloutPlan";

/** A node that has missed the previous rollout has older files, which nobody has changed. */
export function warnOfDiscardedContent(
  { session, resource }: DeclaredFiles,
  { nodePlans }: RolloutPlan,
  { declared, pendingNodes }: PreviousRollout,
): void {
  const reached = nodePlans.filter(({ target }) => !pendingNodes.includes(target.node));
  const warning = describeDiscardedContent(reached, declared.wanted);
  if (warning !== undefined) session.reporter.warn(resource, warning);
}

export function warnOfSecretFiles({ session, resource }: DeclaredFiles, { nodePlans }: RolloutPlan): void {
  const written = nodePlans.flatMap(({ target, desired, plan }) =>
    desired.files.filter(({ path }) => plan.paths.includes(path)).map((file) => [target, file] as const),
  );
  for (const text of describeSecretFiles(written)) session.reporter.warn(resource, text);
}

/** Returns a node's differences by path. The empty path stands for an interrupted rollout. */
export function describeDrift(target: FilesNode, plan: FilesPlan): Record<string, string> {
  return {
    ...plan.differences,
    ...Object.fromEntries(target.inspection.problems.map(({ path, kind }) => [path, `cannot be read (${kind})`])),
    ...(plan.isUnfinished ? { "": "a rollout was broken off before the files were put to use" } : {}),
  };
}

export function formatDrift(files: Record<string, string>): string {
  return Object.entries(files)
    .map(([path, description]) =>
      path === "" ? "a rollout was interrupted before the files took effect" : `${path} ${description}`,
    )
    .join("; ");
}

/** Names each of the user's files. Many files of the package itself are only counted. */
function formatPaths(paths: readonly string[]): string {
  const count = paths.filter(isPackageFile).length;
  if (count <= 2) return paths.join(", ");
  return [...paths.filter((path) => !isPackageFile(path)), `${count} files of this package`].join(", ");
}

function describeWork({ inspection }: FilesNode, { paths }: FilesPlan): string {
  const verbFor = (path: string): string => (inspection.files[path]?.sha256 === undefined ? "install" : "replace");
  const pathsByVerb = groupEntries(paths.map((path) => [verbFor(path), path]));
  const phrases = [...pathsByVerb].map(([verb, files]) => `${verb} ${formatPaths(files)}`);
  return phrases.join(" and ") || "only notify the service that reads the files";
}

/** Reports the summary of the changes. Returns false if the declaration has none. */
function reportSummary({ session, resource, summarize }: DeclaredFiles, { nodePlans }: RolloutPlan): boolean {
  const nodesOf = (plans: typeof nodePlans): string[] => plans.map(({ target }) => target.node);
  const summary = summarize?.(nodesOf(nodePlans), nodesOf(nodePlans.filter(({ plan }) => !isFilesPlanEmpty(plan))));
  if (!summary) return false;
  const { pulumi, reporter } = session;
  reporter.preview(resource, `for ${summary.reader}, this means:\n${indent(formatFileChanges(summary).join("\n"))}`);
  // The output of "pulumi preview --json" may become the `--plan` of our command.
  if (pulumi.isForCliPreview() || pulumi.engine?.cliArguments()?.some((word) => ["--json", "-j"].includes(word)))
    reporter.note(resource, encodeFileChanges(summary));
  return true;
}

export function reportPlannedChanges(
  declared: DeclaredFiles,
  rolloutPlan: RolloutPlan,
  previous: PreviousRollout | undefined,
): void {
  const { session, resource, isUnproven } = declared;
  const { nodePlans, down, status } = rolloutPlan;
  const nodesByWork = groupEntries(
    nodePlans
      .filter(({ plan }) => !isFilesPlanEmpty(plan))
      .map(({ target, plan }) => [
        describeWork(target, plan),
        target.node + (target.isActive ? " (active, last)" : ""),
      ]),
  );
  const parts = [...nodesByWork].map(([work, nodes]) => `${work} on ${nodes.join(", ")}`);
  if (!reportSummary(declared, rolloutPlan))
    session.reporter.preview(resource, `this change will ${parts.join("; ") || "not replace any file"}.`);
  const additions = nodePlans.flatMap(({ target, desired }) =>
    (desired.additions ?? []).map((text): [string, string] => [text, target.node]),
  );
  for (const [text, nodes] of groupEntries(additions))
    session.reporter.preview(resource, `on ${nodes.sort().join(", ")}, it adds ${text}. A value of your own wins.`);
  const copies = describeCopies(findForeignContent(declared, rolloutPlan, previous));
  if (copies) session.reporter.preview(resource, copies);
  warnOfSecretFiles(declared, rolloutPlan);
  const hasServices = [...(status?.resources.values() ?? [])].some(
    ({ active, agent }) => active && !agent.startsWith("stonith:"),
  );
  if (isUnproven && parts.length > 0 && hasServices)
    session.reporter.preview(
      resource,
      `these files cannot be proven without a restart, so a mistake in them may show only at the next failover. ` +
        `Set "check" to the service's own configuration test, or use "systemctl try-restart" in "activate".`,
    );
  warnOfPendingNodes(session, resource, down);
}

export function warnOfPendingNodes(session: ClusterSession, resource: string, nodes: readonly string[]): void {
  if (nodes.length === 0) return;
  session.reporter.warn(
    resource,
    `${nodes.join(", ")} did not receive these files, because it was down. A failover to it would run an old configuration. ` +
      `Run "pulumi up" once it is back.`,
  );
}

/** The cluster runs the package's agents on every node. For a user's files, only the marked nodes count. */
export function warnOfUnlistedNodes(
  { session, resource, isFromUser }: DeclaredFiles,
  online: readonly string[],
  marked: readonly string[],
): void {
  const nodes = isFromUser ? marked : online;
  if (nodes.length === 0) return;
  session.reporter.warn(
    resource,
    `its files cannot be installed on ${nodes.join(", ")}: not among connection.hosts. Add its address, and run "pulumi up".`,
  );
}
