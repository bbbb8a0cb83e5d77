/** What becomes of a clone: instances on every node that takes one. */
import { PacemakerError } from "../../common/errors";
import { clonedPrimitives } from "../../model/cib";
import { isDisabled } from "../../model/staging";
import type { ClusterStatus } from "../../model/status";
import { observeRecent } from "../cibReader";
import { collectEvidence } from "../../diagnosis/collectEvidence";
import { diagnoseNotStarted } from "../../diagnosis/explain";
import { waitsForOperator, warnIfHeld } from "./operatorHold";
import { reportIfKeptStopped } from "./keptStopped";
import { newStartFailures } from "./startFailures";
import { startBound } from "./start";
import { waitFor } from "./wait";
import type { ClusterSession } from "../../session/clusterSession";
import { formatDiagnostics } from "../../diagnosis/diagnostic";

/** Where instances run, and where they are promoted. */
export interface Instances {
  readonly nodes: string[];
  readonly promotedNodes: string[];
}

/** @param content the primitives of which it makes instances: it runs where all of them do */
export function instancesOf(
  { resources }: ClusterStatus,
  content: readonly string[],
): Instances {
  const on = (id: string, isCounted: (role: string) => boolean): string[] => {
    const found = resources.get(id);
    const all = found ? (found.instances ?? [found]) : [];
    return all
      .filter(({ role }) => isCounted(role))
      .flatMap(({ nodes }) => nodes);
  };
  const everywhere = (isCounted: (role: string) => boolean): string[] => {
    const [first = [], ...others] = content.map((id) => on(id, isCounted));
    return [...new Set(first)]
      .filter((node) => others.every((nodes) => nodes.includes(node)))
      .sort();
  };
  return {
    nodes: everywhere((role) =>
      /^(Started|Promoted|Unpromoted|Master|Slave)$/.test(role),
    ),
    promotedNodes: everywhere((role) => /^(Promoted|Master)$/.test(role)),
  };
}

/**
 * Waits until the cluster has started all the instances that it wants.
 *
 * @param before as things stood before the change. Default: as they stand now
 * @throws PacemakerError when none runs then, or one has failed to start since, with the reasons.
 */
export async function cloneSettles(
  session: ClusterSession,
  id: string,
  before?: ClusterStatus,
): Promise<Instances> {
  const { cib, status } = await observeRecent(session);
  const clone = cib.clones.get(id);
  const content = clonedPrimitives(cib, clone?.content ?? "");
  warnIfHeld(session, id, { status, cib }, content);
  const disabled = [
    clone,
    cib.groups.get(clone?.content ?? ""),
    ...content.map((one) => cib.primitives.get(one)),
  ].find((one) => one !== undefined && isDisabled(one));
  if (disabled) {
    session.reporter.warn(
      id,
      `${content.join(", ")} is not started: ${disabled.id} is disabled by an operator (target-role=Stopped); left so. ` +
        `"pcs resource enable ${disabled.id}" ends it.`,
    );
    return instancesOf(status, content);
  }
  const explain = async (now: ClusterStatus) =>
    diagnoseNotStarted(now, cib, content, await collectEvidence(session));
  const started = await waitFor(session, {
    what: `${id} to start`,
    resources: content,
    timeoutSeconds: startBound(cib, content),
    reached: (now) => {
      const found = instancesOf(now, content);
      const isWhole = content.every((one) => !now.resources.get(one)?.failed);
      return found.nodes.length > 0 && isWhole ? { found, now } : undefined;
    },
    untilSettled: true,
    explain,
  }).catch(async (error: unknown) => {
    const now = await waitsForOperator(session, id, content, error);
    if (now) return { found: instancesOf(now, content), now };
    if (await reportIfKeptStopped(session, content, error)) return undefined;
    throw error;
  });
  if (!started) return { nodes: [], promotedNodes: [] };
  const { found, now } = started;
  const failed = new Set(
    newStartFailures(before ?? status, now)
      .filter(
        ({ resource, node }) =>
          content.includes(resource) && !found.nodes.includes(node),
      )
      .map(({ node }) => node),
  );
  const most = Number(clone?.meta["clone-max"] ?? Infinity);
  if (failed.size > 0 && found.nodes.length < most)
    throw new PacemakerError(
      "cluster",
      `${id} runs on ${found.nodes.join(", ")}, and has failed to start on ${[...failed].join(", ")}:\n${formatDiagnostics(await explain(now))}\n` +
        `Fix the cause and run this again; failures on record are cleaned up then.`,
    );
  return found;
}
