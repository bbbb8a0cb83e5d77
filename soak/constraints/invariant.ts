/**
 * The invariant: during a run, Pacemaker starts or promotes a resource only where the old or the new program allows it,
 * and never starts one that is being deleted.
 */
import { brokenRules, type Instance } from "./allowed";
import type { History, LoggedAction, LoggedChange } from "./log";
import { constraintId, generatedId, outermost, primitivesOf, serviceWith, type Program } from "./program";

export interface Run {
  readonly old: Program;
  /** The empty program, if the run is a destroy. */
  readonly next: Program;
  /** What ran when the run began. */
  readonly runningBefore: readonly Instance[];
  /** Whether the run creates and changes nothing. */
  readonly onlyDeletes: boolean;
  /** Whether a fault was injected that may cause failovers. */
  readonly hasFault: boolean;
}

export interface Violation {
  /** Such as "start p_1 on node-02". */
  readonly action: string;
  readonly reason: string;
  /** The evidence from the log. */
  readonly lines: readonly string[];
}

export function violations(run: Run, history: History): Violation[] {
  return history.actions
    .filter(({ id }) => generatedId.test(id))
    .flatMap((action) => {
      const earlier = history.changes.filter(({ at }) => at < action.decidedAt);
      const found = judge(run, action, earlier);
      if (!found) return [];
      return {
        action: `${action.task} ${action.id} on ${action.node}`,
        reason: found.reason,
        lines: [...(found.change ? [found.change.line] : []), ...action.lines],
      };
    });
}

function judge(
  run: Run,
  action: LoggedAction,
  changes: readonly LoggedChange[],
): { reason: string; change?: LoggedChange } | undefined {
  const { id, node, task, situation } = action;
  // Otherwise a new format of the log would make every run pass, or fail for a wrong reason.
  if (!situation.placed.some((one) => one.id === id && one.node === node))
    return { reason: "the scheduler's lines about it were not understood" };
  const owners = ownersOf(run, id, changes);
  const forbidden = owners.map((name) => ({
    name: name === "next" ? "new" : name,
    reasons: brokenRules(run[name], action, situation),
  }));
  if (forbidden.every(({ reasons }) => reasons.length > 0))
    return {
      reason: forbidden.map((one) => `the ${one.name} program forbids it: ${one.reasons.join(", ")}`).join("; "),
    };
  if (owners.includes("next")) return undefined;
  const reason = "it is being deleted";
  const change = beginningOfDelete(run, id, changes);
  if (change) return { reason, change };
  // Until its delete begins, the old program still governs it: it may fail over, or follow another resource. But deletes
  // alone must not bring up what was down.
  const wasUp = run.runningBefore.some((one) => one.id === id && (one.isPromoted || task === "start"));
  return run.onlyDeletes && !run.hasFault && !wasUp ? { reason } : undefined;
}

/** The programs that declare the primitive which has the id at this moment. With another agent it is another primitive. */
function ownersOf(run: Run, id: string, changes: readonly LoggedChange[]): ("old" | "next")[] {
  const [oldAgent, nextAgent] = [run.old, run.next].map(
    (program) => primitivesOf(program).find((one) => one.id === id)?.agent,
  );
  if (oldAgent === nextAgent) return ["old", "next"];
  const isReplaced = changes.some((one) => one.what === "primitive added" && one.id === id && one.agent === nextAgent);
  return oldAgent === undefined || isReplaced ? ["next"] : ["old"];
}

/**
 * The first change that belongs to the delete of a primitive: it is disabled, or so is a group or clone that is deleted
 * with it, or a constraint on one of these is removed. After a fault only the former counts, because a resource that has
 * not been stopped yet must fail over.
 */
function beginningOfDelete(
  { old, next, hasFault }: Run,
  id: string,
  changes: readonly LoggedChange[],
): LoggedChange | undefined {
  const service = serviceWith(old, id)!;
  const staying = next.services.flatMap(({ group, clone }) => [group?.id, clone?.id]);
  const deleted = [id, service.group?.id, service.clone?.id].filter(
    (one) => one !== undefined && !staying.includes(one),
  );
  const constraints =
    hasFault || !deleted.includes(outermost(service).id)
      ? []
      : old.constraints
          .filter(({ services }) => services.includes(service.name))
          .map((constraint) => constraintId(old, constraint));
  return changes.find((change) =>
    change.what === "disabled"
      ? deleted.includes(change.id)
      : change.what === "constraint removed" && constraints.includes(change.id),
  );
}
