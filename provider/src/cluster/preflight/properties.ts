import { PacemakerError } from "../../common/errors";
import {
  expectedOptionValue,
  parseClusterOptionMetadata,
  type AgentMetadata,
} from "../../model/metadata";
import { propertySets, unconditionalValues } from "../../model/settings";
import { sameValue } from "../../model/values";
import type { Member } from "../nodes/nodeSet";
import type { Observation } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

/** Pacemaker says it of itself from 2.1.8 on; before, each of its daemons did. */
const script = [
  "/usr/sbin/crm_attribute --list-options=cluster --all --output-as=xml 2>/dev/null ||",
  "for daemon in schedulerd controld based; do",
  "for folder in /usr/libexec/pacemaker /usr/lib/pacemaker; do",
  '[ -x "$folder/pacemaker-$daemon" ] && "$folder/pacemaker-$daemon" metadata;',
  "done; done; true",
].join(" ");

function clusterOptions(
  session: ClusterSession,
  member: Member,
): Promise<AgentMetadata> {
  return session.nodeCache.clusterOptions.get(member.node, async () => {
    const { stdout } = await member.host.exec(["/bin/sh", "-c", script], {
      reads: true,
    });
    return parseClusterOptionMetadata(stdout);
  });
}

/**
 * Compares properties with what Pacemaker says of its own on a node. Where it says nothing, pcs has the only word. What the cluster has
 * already is no mistake of the program's: Pacemaker ignores what it does not know, such as what an older version left.
 *
 * @throws PacemakerError (conflict) that names each one that is unknown, or has a value that it cannot have.
 */
export async function refuseUnknownProperties(
  session: ClusterSession,
  { member, cib }: Observation,
  what: string,
  properties: Readonly<Record<string, string>>,
): Promise<void> {
  const options = await clusterOptions(session, member);
  if (options.size === 0) return;
  const present = unconditionalValues(propertySets(cib));
  const mistakes = Object.entries(properties).flatMap(([name, value]) => {
    if (sameValue(name, present[name], value)) return [];
    const found = options.get(name);
    if (!found) return [`${name} is no property: check the spelling`];
    const expected = expectedOptionValue(name, found, value);
    return expected === undefined
      ? []
      : [`${name} is ${value}, but must be ${expected}`];
  });
  if (mistakes.length > 0)
    throw new PacemakerError(
      "conflict",
      `${what}: Pacemaker on ${member.node} does not take these properties:\n` +
        mistakes.map((line) => `- ${line}\n`).join("") +
        `Correct "properties" ("pcs property describe", before pcs 0.11.6 "pcs property --all", shows what there is). Nothing was changed.`,
    );
}
