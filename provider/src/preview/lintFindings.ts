/** What `pulumi-pacemaker lint` finds in the cluster's configuration about a resource of the program, said at its diff. */
import { takenElsewhere } from "../cluster/preflight/addresses";
import { observeShared } from "../cluster/cibReader";
import { withTimeoutFallback } from "../common/deferred";
import { createLintEvidence, parsePromisedOutage } from "../lint/evidence";
import { addressInUseProblem } from "../lint/rules/nodes";
import { runLintRules, lintRules, type Finding } from "../lint";
import type { ClusterSession } from "../session/clusterSession";
import type { ManifestExcerpt } from "../manifest/codec";

/** Reads the stack's `pacemaker:ignore` and `pacemaker:longestOutage`, and warns once about each invalid value. */
export function readLintSettings(
  { program, reporter }: ClusterSession,
  { ignoredFindings = [], longestOutage }: ManifestExcerpt,
): void {
  for (const name of ignoredFindings)
    if (!Object.hasOwn(lintRules, name))
      reporter.warnOnce(
        "pacemaker:ignore",
        `there is no finding "${name}": "npx pulumi-pacemaker lint" shows the names.`,
      );
  if (longestOutage === undefined) return;
  const milliseconds = parsePromisedOutage(longestOutage);
  if (milliseconds !== undefined) program.longestOutageMs = milliseconds;
  else
    reporter.warnOnce(
      "pacemaker:longestOutage",
      `"${longestOutage}" is no time: "pulumi config set pacemaker:longestOutage 60s" is one.`,
    );
}

/** How long a cluster that does not answer holds up a preview for this, in milliseconds. */
const patience = 5000;

/** Tells what is found about a resource that is there. It throws nothing. */
export async function tellFindings(
  session: ClusterSession,
  resourceId: string,
): Promise<void> {
  const findings = await (session.preview.lintFindings ??= look(session));
  for (const [index, finding] of findings.entries())
    // Pulumi diffs a resource again if it depends on a replaced one.
    if (
      finding.object === resourceId &&
      session.reporter.isFirst("finding", String(index))
    )
      session.reporter.finding(finding);
}

const elsewhere = "address-elsewhere";

/**
 * Tells which addresses another machine has already. It throws nothing.
 *
 * @param addresses by address: the new resource that is to hold it
 */
export async function tellTaken(
  session: ClusterSession,
  addresses: ReadonlyMap<string, string>,
): Promise<void> {
  if (
    addresses.size === 0 ||
    session.program.ignoredFindings.includes(elsewhere)
  )
    return;
  const taken = await takenElsewhere(session, [...addresses.keys()]).catch(
    // Why the cluster does not answer is said by who needs it.
    () => [],
  );
  for (const ip of taken)
    session.reporter.finding({
      name: elsewhere,
      ...addressInUseProblem(addresses.get(ip)!, ip),
    });
}

async function look(session: ClusterSession): Promise<readonly Finding[]> {
  const seen = await withTimeoutFallback(
    patience,
    // Why the cluster does not answer is said by who needs it.
    observeShared(session).catch(() => undefined),
    () => undefined,
  );
  if (!seen) return [];
  const longestOutage = session.program.longestOutageMs;
  return runLintRules(
    createLintEvidence(seen.cib.text, seen.status, { longestOutage }),
    session.program.ignoredFindings,
  );
}
