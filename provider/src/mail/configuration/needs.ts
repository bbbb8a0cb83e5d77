/** Warns of the packages and programs that the declared Postfix configuration needs, and that a node lacks. */
import { groupEntries } from "../../common/groups";
import { printable } from "../../common/toolOutput";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readPlannedSetups } from "./plannedPostfix";

/** This is no refusal, because another resource of the same update may install the package. Never throws. */
export async function warnOfMissingPackages(
  session: ClusterSession,
  resource: string,
  instance: string,
): Promise<void> {
  if (session.isShadow || session.pulumi.previewWasShown()) return;
  // The check of the files reports a cluster or a Postfix that cannot be read.
  const planned = await readPlannedSetups(session, instance).catch(() => undefined);
  const missing = [...(planned?.setups ?? [])].flatMap(([node, { needs }]) =>
    Object.entries(needs)
      .filter(([, { isMet }]) => !isMet)
      .map(([what, { setting }]): [string, string] => [`${setting} needs ${what}`, node]),
  );
  for (const [need, nodes] of groupEntries(missing))
    session.reporter.warnOnce(
      resource,
      `${printable(session, need)}, which is missing on ${nodes.join(", ")}. Install it there, or the mail that depends on it fails.`,
    );
}
