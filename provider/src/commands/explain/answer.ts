/** Why is it not running? What a look at the cluster tells of each resource, as data. */
import { failureDiagnostic, findingsOf } from "../../diagnosis/explain";
import type { SmtpProbe } from "../../postfix/remote/greetings";
import { failureCauses } from "../../diagnosis/causes/capacity";
import {
  listed,
  partsOf,
  pcsFor,
  subjectsOf,
  usableNodes,
} from "../../diagnosis/causes/evidence";
import { preferencesFor } from "../../diagnosis/causes/location";
import { whyIdle, whyNotOn } from "../../diagnosis/causes/otherNodes";
import { lacksPromotion } from "../../diagnosis/causes/promotion";
import type { Situation } from "../../diagnosis/inspectCluster";
import { isClone } from "../../model/inherited";
import { chainOf, resolve } from "../../model/placement";
import { isUnderWay } from "../../model/status";
import {
  commandRemedy,
  diagnosticToJson,
  findingKey,
  formatDiagnostic,
  subjectIs,
  uniqueDiagnostics,
  type Diagnostic,
  type DiagnosticJson,
} from "../../diagnosis/diagnostic";
import { rankCauses, rankPromotionCauses } from "../../diagnosis/rootCauses";
import {
  listedFailuresOf,
  pastOperationsOf,
} from "../../diagnosis/operationHistory";
import { missingOn } from "../../diagnosis/missingAgent";
import { isUp, lostWith, placesOf } from "../../diagnosis/locations";
import {
  healthRemarks,
  healthVerdictsIn,
  smtpFault,
  smtpRemarks,
  type HealthVerdict,
} from "../../diagnosis/smtp";
import { atTime } from "../format/time";

/** Why a resource runs, or does not. */
export interface Answer<Cause = Diagnostic> {
  readonly id: string;
  /** "primitive", "group", "clone", ... */
  readonly kind: string;
  /** "runs" where it does what it is there for: a group as a whole, a promotable clone with an instance that is promoted. */
  readonly state:
    "runs" | "stopped" | "partly stopped" | "failed" | "not promoted";
  /** Whether Pacemaker is starting, stopping or moving it. */
  readonly isUnderWay: boolean;
  /** Where it is active. */
  readonly nodes: readonly string[];
  /** The primitives in it, or itself, that do not run as they should. */
  readonly wrong: readonly string[];
  /** The likeliest cause leading. */
  readonly causes: readonly Cause[];
  /** What else there is to see, which is no cause by itself. */
  readonly evidence: readonly string[];
  /** Where it was asked about by name: the nodes where it does not run, though it runs on others. */
  readonly elsewhere: readonly {
    readonly node: string;
    readonly why: readonly Cause[];
  }[];
}

/** The result of `explain`. By default the type describes the output of `explain --json`. */
export interface Answers<Cause = DiagnosticJson> {
  readonly answers: readonly Answer<Cause>[];
  /** Findings that are worth knowing even if every resource runs. */
  readonly remarks: readonly Cause[];
  /** The results of connecting to the address of each running Postfix stack. */
  readonly smtp: readonly SmtpProbe[];
  readonly healthChecks: readonly HealthVerdict[];
}

/** The result of `explain` with full diagnostics. `JSON.stringify` turns it into the output of `explain --json`. */
export interface Explanation extends Answers<Diagnostic> {
  toJSON(): Answers;
}

function answersToJson(result: Answers<Diagnostic>): Answers {
  return {
    ...result,
    answers: result.answers.map((answer) => ({
      ...answer,
      causes: answer.causes.map(diagnosticToJson),
      elsewhere: answer.elsewhere.map(({ node, why }) => ({
        node,
        why: why.map(diagnosticToJson),
      })),
    })),
    remarks: result.remarks.map(diagnosticToJson),
  };
}

/** The ids that can be asked about: whatever runs, or holds what runs, and the tags of these. */
export function askable({ evidence }: Situation): string[] {
  const { objects, tags } = evidence.placement;
  return [...objects.keys(), ...tags.keys()];
}

function idsAnswered(
  { evidence: { placement } }: Situation,
  asked: readonly string[],
): string[] {
  return asked.length > 0
    ? [...new Set(asked.flatMap((id) => resolve(placement, id)))]
    : [...placement.objects.values()]
        .filter(({ parent }) => parent === undefined)
        .map(({ id }) => id);
}

/** The primitives that the answers to these ids are about. */
export function primitivesAsked(
  situation: Situation,
  asked: readonly string[],
): Set<string> {
  return new Set(
    idsAnswered(situation, asked).flatMap((id) =>
      partsOf(situation.evidence, id),
    ),
  );
}

/**
 * @param asked the ids; none: all that stands by itself
 * @param smtp the probes of the Postfix stacks among these
 */
export function answersTo(
  situation: Situation,
  asked: readonly string[] = [],
  smtp: readonly SmtpProbe[] = [],
): Explanation {
  const answers = idsAnswered(situation, asked).map((id) =>
    answerTo(situation, id, asked.length > 0),
  );
  const primitives = primitivesAsked(situation, asked);
  const healthChecks = healthVerdictsIn(situation).filter(
    ({ check, service }) =>
      [
        check,
        service,
        situation.cib.primitives.get(check)?.options.address ?? "",
      ].some((id) => primitives.has(id)),
  );
  const causeKeys = new Set(
    answers.flatMap(({ causes }) => causes.map(findingKey)),
  );
  const running = answers
    .filter(({ state }) => state === "runs")
    .flatMap(({ id }) => partsOf(situation.evidence, id));
  const remarks = [
    ...aboutCluster(situation, running),
    ...healthRemarks(situation, healthChecks),
    ...smtp.flatMap(smtpRemarks),
    ...(asked.length > 0
      ? []
      : [
          ...idleNodes(situation),
          ...leftOvers(situation),
          ...bansLeft(situation, answers),
        ]),
    ...pastFailures(situation, running),
  ];
  const result = {
    answers: answers.map((answer) => withSmtpFaults(situation, answer, smtp)),
    remarks: uniqueDiagnostics(remarks, findingKey).filter(
      (remark) => !causeKeys.has(findingKey(remark)),
    ),
    smtp,
    healthChecks,
  };
  return { ...result, toJSON: () => answersToJson(result) };
}

/** A Postfix that does not answer has failed, and so has its address, whatever Pacemaker says of them. */
export function withSmtpFaults(
  situation: Situation,
  answer: Answer,
  smtp: readonly SmtpProbe[],
): Answer {
  const parts = partsOf(situation.evidence, answer.id);
  const faults = smtp.flatMap((probe) => {
    const ids = [probe.addressId, probe.service].filter((id) =>
      parts.includes(id),
    );
    const cause = ids.length > 0 && smtpFault(situation, probe);
    return cause ? [{ ids, cause }] : [];
  });
  if (faults.length === 0) return answer;
  return {
    ...answer,
    state: answer.state === "runs" ? "failed" : answer.state,
    wrong: [...new Set([...answer.wrong, ...faults.flatMap(({ ids }) => ids)])],
    causes: [...answer.causes, ...faults.map(({ cause }) => cause)],
    elsewhere: [],
  };
}

/** What holds for all that runs: maintenance, no fencing device, ... */
function aboutCluster(
  { status, cib, evidence }: Situation,
  running: readonly string[],
): Diagnostic[] {
  const { holds, cluster } = findingsOf(status, cib, running, evidence);
  return [...holds, ...cluster];
}

function idleNodes({ evidence }: Situation): Diagnostic[] {
  return evidence.simulated.nodes.flatMap(({ name }) =>
    whyIdle(evidence, name),
  );
}

/** A ban that "pcs resource ban" or "move" has left: by it a clone lacks an instance, and anything else a place to go to. */
function bansLeft(
  { evidence }: Situation,
  answers: readonly Answer[],
): Diagnostic[] {
  const isKnownClone = (id: string): boolean =>
    isClone(evidence.placement.objects.get(id)!);
  return answers
    .filter(({ state }) => state === "runs")
    .flatMap(({ id }) =>
      whyNotOn(evidence, id).flatMap(({ node, why }) => {
        const subjects = subjectsOf(
          evidence,
          partsOf(evidence, id).at(-1) ?? id,
        );
        const [liked] = isKnownClone(id)
          ? []
          : preferencesFor(evidence, subjects, node);
        return why
          .filter(({ constraint }) => constraint?.startsWith("cli-ban-"))
          .map((ban) => {
            if (!liked) return ban;
            const warning = `; it may move there at once when that is deleted (${liked.id} prefers it)`;
            return {
              ...ban,
              details: [...(ban.details ?? []), liked.id],
              text: ban.text + warning,
              shortText: (ban.shortText ?? ban.text) + warning,
            };
          });
      }),
    );
}

/** What was taken out of the configuration while it could not be stopped, and what an operator has Pacemaker leave running. */
function leftOvers({ status, evidence }: Situation): Diagnostic[] {
  return [...status.resources.values()]
    .filter(
      (found) =>
        found.orphaned &&
        found.active &&
        !isUnderWay(found) &&
        !evidence.placement.objects.has(found.id),
    )
    .map(({ id, nodes }) => ({
      code: "orphaned",
      nodes,
      ...subjectIs(
        id,
        `no longer in the configuration, and still active on ${listed(nodes)}: stop it there by hand, and then ` +
          `Pacemaker has to forget it`,
      ),
      remedy: commandRemedy(`pcs resource refresh ${id}`, ""),
    }));
}

/** What had failed, and runs again: until it is forgotten, it may be kept from a node. */
function pastFailures(
  situation: Situation,
  running: readonly string[],
): Diagnostic[] {
  const { status, cib, evidence } = situation;
  return listedFailuresOf(situation, running).map((failure) => {
    const { resource, node } = failure;
    const runsInstead = (node: string): boolean =>
      !chainOf(evidence.placement, resource).some(isClone) ||
      status.resources.get(resource)!.nodes.includes(node);
    const when = pastOperationsOf(situation, [resource]).findLast(
      (one) => one.isFailure && one.node === node,
    );
    // Its failures there may be all that keeps it where it runs.
    const isKeptOff =
      usableNodes(evidence).includes(node) &&
      !status.resources.get(resource)!.nodes.includes(node) &&
      failureCauses(evidence, [resource]).some(({ nodes }) =>
        nodes.includes(node),
      );
    const [liked] =
      isKeptOff && runsInstead(node)
        ? preferencesFor(evidence, subjectsOf(evidence, resource), node)
        : [];
    const back = liked
      ? `, and may move back to ${node} at once when that is forgotten (${liked.id} prefers it)`
      : "";
    const time = when ? `at ${atTime(when.began, evidence.now)} ` : "";
    const diagnostic = failureDiagnostic(failure, cib);
    return {
      ...diagnostic,
      code: "past-failure",
      text: `${time}${formatDiagnostic(diagnostic)}; ${runsInstead(node) ? `it runs again${back}` : "it does not run there now"}`,
      remedy: commandRemedy(
        `${pcsFor(evidence.placement, resource)} cleanup ${resource}`,
        "",
      ),
    };
  });
}

/** @param isAsked whether it was asked about by name: then all that bears on it is told */
export function answerTo(
  situation: Situation,
  id: string,
  isAsked: boolean,
): Answer {
  const { evidence, status } = situation;
  const { placement } = evidence;
  const primitives = partsOf(evidence, id);
  const wrong = primitives.filter((one) => !isUp(situation, one));
  const state = stateOf(situation, id, wrong);
  const common = {
    ...{ id, kind: placement.objects.get(id)!.kind, state, wrong },
    nodes: [
      ...new Set(primitives.flatMap((one) => placesOf(situation, one))),
    ].sort(),
    isUnderWay: primitives.some((one) => isUnderWay(status.resources.get(one))),
  };
  if (state === "runs")
    return {
      ...common,
      ...{ causes: [], evidence: [] },
      elsewhere: !isAsked
        ? []
        : whyNotOn(evidence, id).map(({ node, why }) => ({
            node,
            why: why.map((cause) =>
              cause.code === "unknown-reason"
                ? (primitives
                    .map((one) => missingOn(situation, one, [node]))
                    .find((one) => one !== undefined) ?? cause)
                : cause,
            ),
          })),
    };
  const affected = state === "not promoted" ? primitives : wrong;
  const findings = findingsOf(status, situation.cib, affected, evidence);
  const { causes, observations } =
    state === "not promoted"
      ? rankPromotionCauses(situation, id, affected, findings)
      : rankCauses(situation, affected, findings, isAsked);
  return {
    ...common,
    causes,
    evidence: [
      ...observations.map(formatDiagnostic),
      ...lastEvents(situation, wrong),
    ],
    elsewhere: [],
  };
}

function stateOf(
  situation: Situation,
  id: string,
  wrong: readonly string[],
): Answer["state"] {
  const { evidence, status } = situation;
  const stopped = wrong.filter(
    (one) =>
      !status.resources.get(one)?.active ||
      lostWith(situation, one) !== undefined,
  );
  if (stopped.length > 0)
    return stopped.length < partsOf(evidence, id).length
      ? "partly stopped"
      : "stopped";
  if (wrong.length > 0) return "failed";
  return lacksPromotion(evidence, id) ? "not promoted" : "runs";
}

/** How many of these are told of one resource. */
const eventsTold = 3;

/** When each failed, or else when it was stopped, as far as the nodes remember it. */
function lastEvents(
  situation: Situation,
  resources: readonly string[],
): string[] {
  const { evidence } = situation;
  return resources.flatMap((id) => {
    const own = pastOperationsOf(situation, [id]);
    const failures = own.filter(({ isFailure }) => isFailure);
    const events = failures.length
      ? failures
      : own.filter(({ task, exitCode }) => task === "stop" && exitCode === 0);
    return events.slice(-eventsTold).map(({ isFailure, task, node, began }) => {
      const what = isFailure ? `failed to ${task}` : "was stopped";
      return `${id} ${what} on ${node} at ${atTime(began, evidence.now)}`;
    });
  });
}
