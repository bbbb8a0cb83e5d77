/** Recognizes the CIB objects of `gracePeriod` and `autoDrain`, and converts them to these inputs of an SmtpStack. */
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import type { Lookup } from "../../pacemaker/model/lookup";
import {
  drainInputs,
  drainMeta,
  graceConstraintIds,
  graceInputs,
  maxGraceSeconds,
  noresetInputs,
  stackAgentId,
  graceConstraints,
  type StackAgentInputs,
} from "../../pacemaker/model/stackAgents";
import { findAgentObjects } from "./agentObjects";
import type { Declaration, Inputs } from "./declaration";

export interface AdoptedAgents {
  /** `gracePeriod` and `autoDrain`, as far as they differ from the defaults. */
  readonly inputs: Inputs;
  /** The `listeningPorts` that `gracePeriod` has been declared with. */
  readonly ports?: readonly number[];
  /** The declarations that the inputs replace. */
  readonly parts: readonly Declaration[];
}

export interface AgentsOwner {
  readonly address: string;
  readonly service: string;
  readonly isHot: boolean;
  readonly waitForFencing: boolean;
  /** The ids in the stack's input `members`. */
  readonly furtherMembers: readonly string[];
  /** Those among them that start next to the address. */
  readonly network: readonly string[];
}

/** An input is set only if all its objects are exactly what an SmtpStack would declare. */
export function asStackAgents(owner: AgentsOwner, lookUpById: Lookup<Declaration>): AdoptedAgents {
  const { service, isHot } = owner;
  const findAll = (expected: Record<string, object>) => findAgentObjects(expected, lookUpById);
  const meta = drainMeta(owner.network);
  const drain = isHot
    ? undefined
    : findAll(cloned(stackAgentId(service, "drain"), { ...drainInputs(service), ...(meta && { meta }) }));
  const [primitive] = lookUpById([stackAgentId(service, "grace")]);
  const options = (primitive?.inputs.options ?? {}) as { seconds?: number; ports?: string | number };
  const seconds = options.seconds ?? 0;
  const ports = String(options.ports).split(",").map(Number);
  const isValid = Number.isInteger(seconds) && seconds >= 1 && seconds <= maxGraceSeconds;
  const grace = isValid ? findAll(graceObjects(owner, seconds, ports)) : undefined;
  return {
    inputs: { ...(grace && { gracePeriod: `${seconds}s` }), ...(!drain && !isHot && { autoDrain: false }) },
    ...(grace && { ports }),
    parts: [...(grace ?? []), ...(drain ?? [])],
  };
}

function cloned(id: string, inputs: StackAgentInputs): Record<string, object> {
  return { [id]: inputs, [hotStandbyCloneId(id)]: { resource: id } };
}

function graceObjects(
  { address, service, isHot, furtherMembers, waitForFencing }: AgentsOwner,
  seconds: number,
  ports: readonly number[],
): Record<string, object> {
  const id = stackAgentId(service, "grace");
  const noreset = stackAgentId(service, "noreset");
  const ids = graceConstraintIds(service);
  const parts = { grace: id, noreset: hotStandbyCloneId(noreset), address, last: isHot ? address : service };
  const constraints = graceConstraints(parts, [address, ...furtherMembers.toSorted()]);
  return {
    [id]: graceInputs(service, { seconds, ports, waitForFencing }),
    ...cloned(noreset, noresetInputs(service, { seconds, ports })),
    [ids.colocation]: constraints.colocation,
    [ids.order]: constraints.order,
    [ids.noreset]: constraints.noreset,
    ...(furtherMembers.length > 0 && { [ids.members]: constraints.members }),
  };
}
