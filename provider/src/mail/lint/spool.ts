/** The lint rule for a Postfix whose queue is on a file system that the cluster moves. */
import { withLaterGroupMembers, type Primitive } from "../../pacemaker/model/cib";
import { isFalse } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { defaultQueueDirectory, findSpool } from "../spool/model/locate";
import { instanceRunBy } from "../model/stacks";
import { votingNodeNames, type LintEvidence, type LintProblem, type LintRule } from "../../inspect/lint/evidence";

export const spoolRules = {
  "unsafe-spool": (evidence) =>
    [...evidence.cib.primitives.values()].flatMap((service): LintProblem[] => {
      const spool = spoolOfService(evidence, service);
      if (!spool) return [];
      const fencing = findProperty(evidence.placement.properties, "stonith-enabled");
      const problems: LintProblem[] = [];
      if (isFalse(fencing.value) && votingNodeNames(evidence).length > 1)
        problems.push({
          object: spool.id,
          why:
            `It holds the queue of ${service.id}, and ${fencing.name} is false: a node that stops answering may still write ` +
            `to the queue while the next one mounts it, which destroys the queue.`,
          otherwise: `Define a fencing device for every node, and set ${fencing.name} to true.`,
        });
      if (withLaterGroupMembers(evidence.cib, service.id).includes(spool.id))
        problems.push({
          object: spool.id,
          why: `It holds the queue of ${service.id}, but starts after it: the mount hides the queue of the running Postfix.`,
          command: `pcs resource group add ${spool.group} ${spool.id} --before ${service.id}`,
          otherwise: `In a program, list it before ${service.id} in the members of the group.`,
        });
      return problems;
    }),
} satisfies Record<string, LintRule>;

/** Returns the spool of a primitive that runs Postfix. Without data from a node, the default queue directory counts. */
function spoolOfService({ cib, nodes }: LintEvidence, service: Primitive): Primitive | undefined {
  const instance = instanceRunBy(service);
  if (instance === undefined) return undefined;
  const [configured] = [...nodes.values()].flatMap(
    ({ postfix }) => postfix.get(instance)?.setup.main.queue_directory ?? [],
  );
  return findSpool(cib, configured ?? defaultQueueDirectory(instance));
}
