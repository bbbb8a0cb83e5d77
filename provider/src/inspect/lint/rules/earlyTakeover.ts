/** Lint rules for the addresses that have `waitForFencing: false`. */
import {
  lacksStartupMark,
  markedAddresses,
  startupMarkId,
  unthrottledPercent,
} from "../../../pacemaker/marks/earlyTakeover";
import { isFencingDevice, type Primitive } from "../../../pacemaker/model/cib";
import { parseDuration } from "../../../pacemaker/model/values";
import {
  describeOpenSplit,
  describeStorage,
  detectsDuplicate,
  isStorage,
} from "../../../pacemaker/model/earlyTakeover";
import { enabledFencingDevices, isFencingEnabled } from "../../../pacemaker/model/fencing";
import { isPackageAgent } from "../../../pacemaker/model/healthCheck";
import { commandToRemoveMeta, resolveMeta } from "../../../pacemaker/model/inherited";
import { isFalse } from "../../../pacemaker/model/placement";
import { findResourcesThatNeedFencing } from "../../../pacemaker/model/startupFencing";
import { votingNodeNames, type LintEvidence, type LintProblem, type LintRule } from "../evidence";
import { fixCommand } from "../../../common/finding";
import { findTiedIds } from "../../../pacemaker/model/ties";

export const earlyTakeoverRules = {
  "unsafe-takeover": (evidence) => [
    ...earlyAddresses(evidence).flatMap((address) => {
      const { quorumFlags = [], placement } = evidence;
      const storage = tiedPrimitives(evidence, address).find(isStorage);
      const reason = storage
        ? describeStorage(storage.id)
        : describeOpenSplit(votingNodeNames(evidence).length, quorumFlags, placement.properties["no-quorum-policy"]);
      if (reason === undefined) return [];
      return {
        subject: address.id,
        text: `It moves before a lost node is fenced, but ${reason}.`,
        advice: `Remove "waitForFencing: false" from the program.`,
      };
    }),
    ...findUnfencedStarts(evidence),
  ],

  "delayed-takeover": (evidence) => {
    const addresses = earlyAddresses(evidence);
    if (addresses.length === 0) return [];
    return [
      ...addresses.flatMap((address) => findWaitingMembers(evidence, address)),
      ...findThrottle(evidence),
      ...findDelayedStart(evidence),
      ...findRetriedDevices(evidence),
    ];
  },
} satisfies Record<string, LintRule>;

const waits = ({ placement, now }: LintEvidence, { id }: Primitive): boolean =>
  !["quorum", "nothing"].includes(resolveMeta(placement, id, "requires", now)?.value ?? "");

function earlyAddresses(evidence: LintEvidence): Primitive[] {
  return markedAddresses(evidence.cib)
    .flatMap((id) => evidence.cib.primitives.get(id) ?? [])
    .filter((address) => !waits(evidence, address));
}

function tiedPrimitives({ cib }: LintEvidence, { id }: Primitive): Primitive[] {
  return [...findTiedIds(cib, id)].sort().flatMap((one) => cib.primitives.get(one) ?? []);
}

/** A resource that starts after the address also stops before it, and its stop on a lost node is the fencing. */
function findWaitingMembers(evidence: LintEvidence, address: Primitive): LintProblem[] {
  const ordered = new Set(evidence.cib.constraints.flatMap(({ attributes }) => [attributes.first, attributes.then]));
  return tiedPrimitives(evidence, address)
    .filter((one) => one.group !== undefined || (one.isAlone && ordered.has(one.id)))
    .filter((one) => waits(evidence, one) && !isStorage(one) && !isFencingDevice(one) && !isPackageAgent(one))
    .map((one) => ({
      subject: one.id,
      text: `It waits for the fencing of a lost node, and can make ${address.id} wait too.`,
      advice: !one.agent.endsWith(":IPaddr2")
        ? `If it may run on two nodes for a while, give it the meta attribute requires=quorum.`
        : `Give its FloatingIp "waitForFencing: false"${detectsDuplicate(one.options) ? `, and the option "nodad: true", which restarts it` : ""}.`,
    }));
}

function findThrottle({ placement }: LintEvidence): LintProblem[] {
  const threshold = placement.properties["load-threshold"] ?? "";
  const percent = Number.parseFloat(threshold);
  // Pacemaker ignores the load with a threshold of 0.
  if (percent === 0 || percent >= unthrottledPercent / 10) return [];
  return [
    {
      subject: "cluster",
      text: `With load-threshold=${threshold}, a busy cluster runs one action at a time, so a takeover waits for the fencing.`,
      remedy: fixCommand("pcs property unset load-threshold"),
    },
  ];
}

function findRetriedDevices({ cib, placement, now }: LintEvidence): LintProblem[] {
  return enabledFencingDevices(cib, placement, now).flatMap(({ id }): LintProblem[] => {
    const timeout = resolveMeta(placement, id, "failure-timeout", now);
    if (!timeout || !parseDuration(timeout.value)) return [];
    return [
      {
        subject: id,
        text: `While it is out of reach, Pacemaker tries to start it after each failure-timeout, and any failover waits for that start.`,
        ...(timeout.by === "itself" && { remedy: fixCommand(commandToRemoveMeta(timeout, "failure-timeout")) }),
        advice: `In a program, give it no failure-timeout, or one of 0. A stopped device still fences.`,
      },
    ];
  });
}

/** A transaction removes the mark together with such a change, so this resource was made by hand or by an older version. */
function findUnfencedStarts({ cib, placement }: LintEvidence): LintProblem[] {
  if (!cib.ids.has(startupMarkId) || !isFalse(placement.properties["startup-fencing"]) || !isFencingEnabled(placement))
    return [];
  return findResourcesThatNeedFencing(cib).map((id) => ({
    subject: id,
    text: `It needs fencing, but "waitForFencing: false" has turned off the fencing of a node that is missing when the cluster starts.`,
    remedy: fixCommand(`cibadmin --delete --xpath '//nvpair[@id="${startupMarkId}"]'`),
  }));
}

function findDelayedStart({ cib, placement }: LintEvidence): LintProblem[] {
  if (!lacksStartupMark(cib) || placement.properties["startup-fencing"] !== undefined) return [];
  return [
    {
      subject: "cluster",
      text: `If it starts while a node is missing, it waits for the fencing of that node, although no resource needs that.`,
      advice: `Run "pulumi up --refresh".`,
    },
  ];
}
