/** Diagnoses the next hops that would not take mail from a node. */
import type { Cib } from "../../pacemaker/model/cib";
import { healthCheckOf } from "../../pacemaker/model/healthCheck";
import type { Placement } from "../../pacemaker/model/placement";
import { admissions, type HopTrial } from "../intake/model/nextHops";
import { describeAge } from "../queues/model/queues";
import type { StackTrials } from "../intake/nextHops";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";

const admissionOf = ({ outcome }: HopTrial): number =>
  admissions.findLastIndex((one, rank) => rank === 0 || one === outcome);

/** Returns one finding for each next hop and node, or for all nodes that have got the same answer. */
export function diagnoseNextHops({ service, byNode }: StackTrials): Diagnostic[] {
  const trials = [...byNode]
    .flatMap(([node, found = []]) => found.map((trial) => ({ node, ...trial })))
    .filter(({ outcome }) => outcome !== "untested")
    .sort((left, right) => left.node.localeCompare(right.node));
  const faults = trials.flatMap((trial) => {
    const served = trials.filter((one) => one.route === trial.route && admissionOf(one) > admissionOf(trial));
    const isNotable = served.length > 0 || trial.isCertain || trial.outcome === "unreachable";
    return isNotable ? [{ ...trial, served: served.map(({ node }) => node) }] : [];
  });
  // Several routes may lead to one next hop.
  const distinct = faults.filter((one) => one === faults.find(({ node, hop }) => node === one.node && hop === one.hop));
  return distinct.flatMap((fault): Diagnostic[] => {
    const { hop, outcome, reason, served, heldSeconds } = fault;
    const alike = distinct.filter(
      (one) => one.hop === hop && one.outcome === outcome && one.served.join() === served.join(),
    );
    if (fault !== alike[0]) return [];
    const nodes = alike.map(({ node }) => node);
    const isFault = alike.some(({ isCertain }) => isCertain);
    const text = [
      hop === undefined ? "a next hop" : `the next hop ${hop}`,
      ` ${outcome === "unreachable" ? "does not answer" : "refuses"} ${joinWithAnd(nodes)}`,
      served.length > 0 ? `, although it serves ${joinWithAnd(served)}` : "",
      reason && ` (${reason})`,
      heldSeconds > 0
        ? `. The login is tried again in ${describeAge(Math.ceil(heldSeconds / 60) * 60)}, or when the table of passwords changes`
        : "",
    ].join("");
    const code = served.length > 0 ? "node-refused" : isFault ? "hop-refuses" : "smtp-remark";
    return [{ code, subject: service, nodes, details: [hop ?? "", outcome], text }];
  });
}

/** Fills in what the health check has published for each node that could not be asked. check/hops.py has the format. */
export function withPublishedTrials(cib: Cib, placement: Placement, { service, byNode }: StackTrials): StackTrials {
  const attribute = `${healthCheckOf(cib, service)?.id}_hops`;
  const published = (node: string): HopTrial[] => {
    const text = placement.nodes.find(({ name }) => name === node)?.attributes.get(attribute)?.value ?? "";
    return [...text.matchAll(/"([\w-]+)":\[([012]),(true|false)/g)].map(([, route, admission, isCertain]) => ({
      route: route!,
      outcome: admissions[Number(admission)]!,
      reason: "",
      isCertain: isCertain === "true",
      heldSeconds: 0,
    }));
  };
  return { service, byNode: new Map([...byNode].map(([node, trials]) => [node, trials ?? published(node)])) };
}
