import { withLaterGroupMembers, type Cib, type Primitive } from "../model/cib";
import {
  releaseHeldStoppedCommands,
  idsWaitingOnlyFor,
} from "../model/staging";
import { changeAgentType } from "../pcs/commands";
import { PacemakerError } from "../common/errors";
import {
  namesOf,
  restoreUnits,
  wayBack,
  type Touched,
} from "../cluster/systemd/restore";
import { disableUnit, straysOf } from "../cluster/systemd/disable";
import type { UnitOnNodes } from "../cluster/systemd/findUnit";
import { findOperatorHold } from "../diagnosis/explain";
import { explainNoEligibleNode } from "../diagnosis/noEligibleNode";
import { observe, observeRecent, type Observation } from "../cluster/cibReader";
import type { Preparation } from "../cluster/transaction/preCommit";
import { rehearse, transact } from "../cluster/transaction/transact";
import type { Plan } from "../cluster/transaction/changes";
import { sayingWhatStays, stopResources } from "./stop";
import type { ClusterSession } from "../session/clusterSession";

/** A service that is, or is to be, a resource of the cluster. */
interface Service {
  readonly resourceId: string;
  readonly group?: string;
}

/**
 * Why Pacemaker would not start the service, where that keeps it down: its unit runs on nodes where it would be stopped first.
 *
 * @returns undefined where nothing goes down that does not come up again
 * @throws PacemakerError (conflict) with the reasons, for a resource that is not in the cluster yet.
 */
export async function whyDown(
  observation: Observation,
  { resourceId: id, group }: Service,
  units: UnitOnNodes,
): Promise<string | undefined> {
  const { cib, status } = observation;
  const found = status.resources.get(id);
  const isKnown = cib.primitives.has(id);
  const strays = straysOf(units, new Set(found?.nodes ?? []));
  if (strays.size === 0) return undefined;
  const held = isKnown && findOperatorHold(status, cib, [id]);
  if (held) return held.why;
  const { unit } = units;
  const why = await explainNoEligibleNode(observation, { id, unit, group });
  if (why.length === 0) return undefined;
  if (isKnown) return why[0];
  throw new PacemakerError(
    "conflict",
    `${id}: Pacemaker would not start it as things stand, and the service would be down: it runs by itself (` +
      [...strays]
        .map(([name, nodes]) => `${name} on ${nodes.join(", ")}`)
        .join("; ") +
      `), and is stopped there first.\n${why.map((line) => `- ${line}`).join("\n")}\n` +
      `Fix that, or stop the service there yourself, and run this again. Nothing was changed.`,
  );
}

/**
 * What a unit needs before Pacemaker alone is to start it: it is stopped and disabled on every node, but for where Pacemaker
 * runs it already.
 */
export function unitOff(
  session: ClusterSession,
  service: Service,
  units: UnitOnNodes,
): Preparation {
  const { resourceId: id } = service;
  const touched: Touched[] = [];
  let running: Promise<void> | undefined;
  const run = async (): Promise<void> => {
    const before = await observeRecent(session);
    const isKnown = before.cib.primitives.has(id);
    // Where the cluster may have moved it since, what it runs is not to be stopped.
    const now = isKnown ? await observe(session) : before;
    const runsOn = new Set(now.status.resources.get(id)?.nodes ?? []);
    const held = await whyDown(now, service, units);
    await disableUnit(session, id, units, runsOn, held, touched);
  };
  return {
    run: () => (running ??= run()),
    async undo() {
      if (touched.length === 0) return "";
      const { cib } = await observe(session);
      const manager = managerOf(cib, units.unit);
      if (manager)
        return (
          `Stopped or disabled meanwhile, and left so, because ${manager.id} is to run it: ${namesOf(touched)}. ` +
          `To bring it back all the same: ${wayBack(touched)}.`
        );
      const failed = await restoreUnits(touched);
      return failed.length === 0
        ? `What was stopped or disabled for it is as it was before: ${namesOf(touched)}.`
        : `What was stopped or disabled for it could not be brought back everywhere. Run ${wayBack(failed)}.`;
    },
    describe: () =>
      touched.length === 0
        ? ""
        : `Stopped or disabled for it: ${namesOf(touched)}. Where Pacemaker is not to run it after all: ${wayBack(touched)}.`,
  };
}

function managerOf(cib: Cib, unit: string): Primitive | undefined {
  return [...cib.primitives.values()].find(
    ({ agent }) => /^systemd:(.+?)(\.service)?$/.exec(agent)?.[1] === unit,
  );
}

/**
 * Gives a systemd resource another unit where it stands: Pacemaker stops it and the members after it in order, and starts
 * them in order with the new one. What waits to be started by somebody else goes on waiting.
 *
 * @param then what else is to be done, given the configuration with the new unit
 * @param preparation what the new unit needs; it begins when the old one has stopped
 * @throws PacemakerError when one does not stop, and says what is left stopped; or when the change is refused: then what was
 *   stopped runs again as before.
 */
export async function changeUnit(
  session: ClusterSession,
  id: string,
  unit: string,
  then: Plan,
  preparation: Preparation,
): Promise<void> {
  const what = `${id} to systemd:${unit}`;
  const change: Plan = ({ cib }) => {
    const found = cib.primitives.get(id);
    if (!found || found.agent === `systemd:${unit}`) return [];
    return [
      changeAgentType(id, "systemd", unit),
      ...releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
    ];
  };
  // Whatever is refused must be known before anything stops.
  await rehearse(session, (observation, coming) => [
    ...change(observation, coming),
    ...then(
      { ...observation, cib: withUnit(observation.cib, id, unit) },
      coming,
    ),
  ]);
  const { cib: seen } = await observeRecent(session);
  await sayingWhatStays(session, withLaterGroupMembers(seen, id), async () => {
    await stopResources(
      session,
      id,
      (cib) => withLaterGroupMembers(cib, id),
      id,
    );
    try {
      await transact(session, what, change, { preparation });
    } catch (error) {
      await transact(session, `start ${id} again`, ({ cib }) =>
        releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
      ).catch(() => undefined);
      throw error;
    }
  });
}

function withUnit(cib: Cib, id: string, unit: string): Cib {
  const found = cib.primitives.get(id);
  if (!found) return cib;
  const changed = { ...found, agent: `systemd:${unit}` };
  return { ...cib, primitives: new Map(cib.primitives).set(id, changed) };
}
