/** What `pulumi-pacemaker lint` finds in the cluster's configuration about a resource of the program, said at its diff. */
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import { takenElsewhere } from "../cluster/preflight/addresses";
import { tellFinding, warnOnce } from "../common/reporter";
import { observeShared } from "../cluster/cibReader";
import { within } from "../common/deferred";
import { evidenceOf, outageIn } from "../lint/evidence";
import { takenRemark } from "../lint/rules/nodes";
import { findingsIn, rules, type Finding } from "../lint";
import type { CommonInputs } from "../lifecycle/handlers";

/** The names that the stack's configuration silences. */
const silenced = new WeakMap<Cluster, readonly string[]>();

/** Notes what is silenced; a name that is none is told once. */
export function noteIgnored(cluster: Cluster, names: readonly string[]): void {
  silenced.set(cluster, names);
  const warn = warnOnce(cluster);
  for (const name of names)
    if (!Object.hasOwn(rules, name))
      warn(
        "pacemaker:ignore",
        `there is no finding "${name}": "npx pulumi-pacemaker lint" shows the names.`,
      );
}

/** The longest outage that the stack promises, in milliseconds. */
const promised = new WeakMap<Cluster, number>();

/** Notes what is promised; a text that is no time is told once. */
export function notePromise(cluster: Cluster, text: string): void {
  const outage = outageIn(text);
  const warn = warnOnce(cluster);
  if (outage !== undefined) promised.set(cluster, outage);
  else
    warn(
      "pacemaker:longestOutage",
      `"${text}" is no time: "pulumi config set pacemaker:longestOutage 60s" is one.`,
    );
}

/** How long a cluster that does not answer holds up a preview for this, in milliseconds. */
const patience = 5000;

/** What one look has found, for all resources of the run. */
const found = new WeakMap<Cluster, Promise<readonly Finding[]>>();

const told = new WeakSet<Finding>();

/** Tells what is found about a resource that is there. It throws nothing. */
export async function tellFindings({
  connection,
  resourceId,
}: CommonInputs): Promise<void> {
  const cluster = clusterOf(connection);
  const looking = found.get(cluster) ?? look(cluster);
  found.set(cluster, looking);
  for (const finding of await looking) {
    // Pulumi asks again about what a replacement concerns.
    if (finding.object !== resourceId || told.has(finding)) continue;
    told.add(finding);
    tellFinding(finding);
  }
}

const elsewhere = "address-elsewhere";

/**
 * Tells which addresses another machine has already. It throws nothing.
 *
 * @param addresses by address: the new resource that is to hold it
 */
export async function tellTaken(
  cluster: Cluster,
  addresses: ReadonlyMap<string, string>,
): Promise<void> {
  if (addresses.size === 0 || silenced.get(cluster)?.includes(elsewhere))
    return;
  const taken = await takenElsewhere(cluster, [...addresses.keys()]).catch(
    // Why the cluster does not answer is said by who needs it.
    () => [],
  );
  for (const ip of taken)
    tellFinding({ name: elsewhere, ...takenRemark(addresses.get(ip)!, ip) });
}

async function look(cluster: Cluster): Promise<readonly Finding[]> {
  const seen = await within(
    patience,
    // Why the cluster does not answer is said by who needs it.
    observeShared(cluster).catch(() => undefined),
    () => undefined,
  );
  if (!seen) return [];
  const longestOutage = promised.get(cluster);
  return findingsIn(
    evidenceOf(seen.cib.text, seen.status, { longestOutage }),
    silenced.get(cluster),
  );
}
