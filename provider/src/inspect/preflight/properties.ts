/** Checks declared cluster properties against the metadata of the Pacemaker that is installed. */
import type { ClusterReader, Observation } from "../../pacemaker/cib/cibReader";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { ofAnyDistribution } from "../../common/distributions";
import { refusedChange } from "../../common/errors";
import { expectedOptionValue, parseClusterOptionMetadata, type AgentMetadata } from "../../pacemaker/model/metadata";
import { propertySets, unconditionalValues } from "../../pacemaker/model/settings";
import { sameValue } from "../../pacemaker/model/values";

/**
 * Prints the metadata of the cluster properties. crm_attribute does that from Pacemaker 2.1.8 on. In earlier versions,
 * each daemon prints its own.
 */
const listOptionsScript = [
  "/usr/sbin/crm_attribute --list-options=cluster --all --output-as=xml 2>/dev/null ||",
  "for daemon in schedulerd controld based; do",
  `for folder in ${ofAnyDistribution(({ pacemakerDaemonFolder }) => pacemakerDaemonFolder).join(" ")}; do`,
  '[ -x "$folder/pacemaker-$daemon" ] && "$folder/pacemaker-$daemon" metadata;',
  "done; done; true",
].join(" ");

function readClusterOptions(session: ClusterReader, clusterNode: ClusterNode): Promise<AgentMetadata> {
  return session.nodeCache.clusterOptions.get(clusterNode.node, async () => {
    const { stdout } = await clusterNode.host.exec(["/bin/sh", "-c", listOptionsScript], { reads: true });
    return parseClusterOptionMetadata(stdout);
  });
}

/**
 * Checks cluster properties against Pacemaker's metadata on a node. If there is no metadata, validation is left to pcs.
 * A value that the cluster already has is accepted, because Pacemaker ignores unknown properties, such as those left by
 * an older version.
 *
 * @throws PacemakerError (conflict) that names each property that is unknown or has an invalid value.
 */
export async function assertValidClusterProperties(
  session: ClusterReader,
  { clusterNode, cib }: Observation,
  what: string,
  properties: Readonly<Record<string, string>>,
): Promise<void> {
  const options = await readClusterOptions(session, clusterNode);
  if (options.size === 0) return;
  const currentValues = unconditionalValues(propertySets(cib));
  const mistakes = Object.entries(properties).flatMap(([name, value]) => {
    if (sameValue(name, currentValues[name], value)) return [];
    const option = options.get(name);
    if (!option) return [`${name} is not a cluster property: check the spelling`];
    const expected = expectedOptionValue(name, option, value);
    return expected === undefined ? [] : [`${name} is ${value}, but must be ${expected}`];
  });
  if (mistakes.length > 0)
    throw refusedChange(
      `${what}: Pacemaker on ${clusterNode.node} does not accept these properties:\n` +
        mistakes.map((line) => `- ${line}\n`).join("") +
        `Correct "properties" (list the valid ones with "pcs property describe", or "pcs property --all" before pcs 0.11.6).`,
    );
}
