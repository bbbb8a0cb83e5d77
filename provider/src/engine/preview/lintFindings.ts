/** Reports the findings of `pulumi-pacemaker lint` for a resource of the program when Pulumi diffs that resource. */
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import { findAddressesInUse } from "../../inspect/preflight/addresses";
import { withTimeoutFallback } from "../../common/promises";
import { scaleLimit } from "../../common/timeoutFactor";
import { addressInUseRule, createLintEvidence, parsePromisedOutage } from "../../inspect/lint/evidence";
import { addressInUseProblem } from "../../inspect/lint/rules/nodes";
import { runLintRules, lintRules } from "../../inspect/lint";
import type { Finding } from "../../common/finding";
import type { ClusterSession } from "../session/clusterSession";
import type { ManifestExcerpt } from "../manifest/codec";
import { PreviewState } from "./previewState";

/** Reads the stack's `pacemaker:ignore` and `pacemaker:longestOutage`, and warns once about each invalid value. */
export function readLintSettings(
  { program, reporter, service }: ClusterSession,
  { ignoredFindings = [], longestOutage }: ManifestExcerpt,
): void {
  for (const name of ignoredFindings)
    if (!Object.hasOwn(lintRules(service.lint), name))
      reporter.warn(
        "pacemaker:ignore",
        `there is no lint rule "${name}". "npx pulumi-pacemaker lint" shows the rule name of each finding.`,
      );
  if (longestOutage === undefined) return;
  const milliseconds = parsePromisedOutage(longestOutage);
  if (milliseconds !== undefined) program.recordPromisedOutage(milliseconds);
  else
    reporter.warn(
      "pacemaker:longestOutage",
      `"${longestOutage}" is not a duration. Set one with, for example, "pulumi config set pacemaker:longestOutage 60s".`,
    );
}

/** The longest time that the preview waits for the cluster in order to lint it. */
const lintTimeoutMs = 5000;

/** Reports the lint findings for an existing resource. The cluster is linted once per session. Never throws. */
export async function reportLintFindings(session: ClusterSession, resourceId: string): Promise<void> {
  const findings = await session.stateOf(PreviewState).lintFindings(() => lintCluster(session));
  for (const [index, finding] of findings.entries())
    // Pulumi diffs a resource again if it depends on a replaced one.
    if (finding.subject === resourceId && session.reporter.isFirst("finding", String(index)))
      session.reporter.finding(finding);
}

/**
 * Reports each new address that another machine already uses. Never throws.
 *
 * @param addresses by address: the id of the resource that declares it
 */
export async function reportAddressesInUse(
  session: ClusterSession,
  addresses: ReadonlyMap<string, string>,
): Promise<void> {
  if (addresses.size === 0 || session.program.ignoredLintRules().includes(addressInUseRule)) return;
  const taken = await findAddressesInUse(session, [...addresses.keys()]).catch(
    // An unreachable cluster is reported by the checks that depend on the cluster.
    () => [],
  );
  for (const ip of taken)
    session.reporter.finding({ code: addressInUseRule, ...addressInUseProblem(addresses.get(ip)!, ip) });
}

/** Observes the cluster. Returns undefined if it does not answer in time. */
export function observeForLint(session: ClusterSession): Promise<Observation | undefined> {
  return withTimeoutFallback(
    scaleLimit(session.connection, lintTimeoutMs),
    // An unreachable cluster is reported by the checks that depend on the cluster.
    observeShared(session).catch(() => undefined),
    () => undefined,
  );
}

async function lintCluster(session: ClusterSession): Promise<readonly Finding[]> {
  const observation = await observeForLint(session);
  if (!observation) return [];
  const longestOutage = session.program.promisedOutageMs();
  return runLintRules(
    session.service.lint,
    createLintEvidence(observation.cib.text, observation.status, { longestOutage }),
    session.program.ignoredLintRules(),
  );
}
