/** A unit or an address that one resource of a program gives up and another one takes, in whatever order Pulumi asks. */
import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../common/errors";
import type { Cib, Primitive } from "../model/cib";
import { indexBy, type Lookup } from "../model/lookup";
import { canonicalAddress, sameAddress } from "../model/network";
import { shortUnitName } from "../model/unit";
import { boundFor } from "../cluster/await/timeout";
import { diagnoseNotStopped } from "../diagnosis/explain";
import { waitFor } from "../cluster/await/wait";
import { stopSeconds } from "./stop";
import {
  observeRecent,
  observeShared,
  type Observation,
} from "../cluster/cibReader";
import type { ClusterSession } from "../session/clusterSession";

/** How long a resource waits for another one to give up what it takes, in seconds. */
const longest = 120;

/** A person is told after so many milliseconds, and each next time after twice as long. */
const firstTold = 10_000;

/** What a resource is about to take. */
export interface Taking {
  readonly resourceId: string;
  readonly unit?: string;
  readonly ip?: string;
}

/** The configuration without the resources that hold what is taken, and that this program changes away from it. */
export function withoutLeaving(
  session: ClusterSession,
  cib: Cib,
  taking: Taking,
): Cib {
  const leaving = holdersLeaving(session, cib, taking);
  return leaving.length === 0
    ? cib
    : {
        ...cib,
        primitives: new Map(
          [...cib.primitives].filter(([id]) => !leaving.includes(id)),
        ),
      };
}

/** Waits until they have changed, within bounds: after that, what is still held is refused. */
export async function awaitHandover(
  session: ClusterSession,
  taking: Taking,
): Promise<Observation> {
  const started = Date.now();
  let tellAfter = firstTold;
  const awaited = new Set<string>();
  // Where nothing is taken, nobody has to give it up: what was seen before this process has changed anything is enough.
  const takesNothing = taking.unit === undefined && taking.ip === undefined;
  for (;;) {
    const observation = await (takesNothing ? observeShared : observeRecent)(
      session,
    );
    const leaving = holdersLeaving(session, observation.cib, taking);
    const elapsed = Date.now() - started;
    if (leaving.length === 0 && awaited.size > 0) {
      await settled(session, observation.cib, [...awaited]);
      return observeRecent(session);
    }
    if (leaving.length === 0) return observation;
    for (const id of leaving) awaited.add(id);
    const { resourceId, unit, ip } = taking;
    // Who gives up a unit stops first.
    const bound = boundFor(observation.cib, leaving, longest, ["stop"]);
    if (elapsed > bound * 1000)
      throw new PacemakerError(
        "conflict",
        `${resourceId}: ${leaving.join(", ")} has not given up ${unit ?? ip} within ${bound} s. Where it depends on ` +
          `${resourceId} (dependsOn, with, after), or Pulumi runs with --parallel=1, each waits for the other: change ` +
          `${leaving.join(", ")} first, in a run of its own. Nothing was changed.`,
      );
    if (elapsed > tellAfter) {
      tellAfter *= 2;
      session.reporter.progress(
        `${leaving.join(", ")} to give up ${unit ?? ip}`,
        elapsed / 1000,
        bound,
        `${resourceId} takes it then`,
      );
    }
    await sleep(200);
  }
}

/** What was declared otherwise still runs as before, until Pacemaker has stopped it. */
async function settled(
  session: ClusterSession,
  cib: Cib,
  resources: readonly string[],
): Promise<void> {
  await waitFor(session, {
    what: `${resources.join(" and ")} to give up what it had`,
    resources,
    timeoutSeconds: boundFor(cib, resources, stopSeconds, ["stop"]),
    reached: () => true,
    untilSettled: true,
    explain: (status) => diagnoseNotStopped(status, cib, resources),
  });
}

function holdersLeaving(
  session: ClusterSession,
  cib: Cib,
  taking: Taking,
): string[] {
  const declared = session.program.exclusiveValues;
  const { resourceId, unit, ip } = taking;
  /** Whether what it is to have comes, perhaps by way of others, from the one that waits for it: nobody would begin. */
  const isCircle = (id: string, seen: readonly string[]): boolean =>
    (declared[id] ?? []).some((value) =>
      holdersOf(cib, value).some(
        (holder) =>
          !seen.includes(holder.id) &&
          (holder.id === resourceId ||
            isCircle(holder.id, [...seen, holder.id])),
      ),
    );
  return holdersOf(cib, unit ?? ip ?? "")
    .filter((other) => {
      const wanted = declared[other.id];
      return (
        other.id !== resourceId &&
        wanted !== undefined &&
        !session.program.unchanged.has(other.id) &&
        wanted.every((value) => !holds(other, value)) &&
        !isCircle(other.id, [other.id])
      );
    })
    .map(({ id }) => id);
}

/** The resources for which `holds` is true, in the order of the configuration. */
function holdersOf(cib: Cib, value: string): Primitive[] {
  const unit = shortUnitName(value);
  const template = templateOf(unit);
  const keys = [
    canonicalAddress(value),
    unit,
    unit.includes("@") ? template : `${template}@*`,
  ];
  return cib
    .memo(
      indexHolders,
      cib.primitives,
    )(keys)
    .filter((one) => holds(one, value));
}

function indexHolders(primitives: Cib["primitives"]): Lookup<Primitive> {
  return indexBy([...primitives.values()], ({ agent, options }) => {
    if (!agent.startsWith("systemd:"))
      return options.ip === undefined ? [] : [canonicalAddress(options.ip)];
    const unit = shortUnitName(agent.slice("systemd:".length));
    return [unit, `${templateOf(unit)}@*`];
  });
}

/** Whether a resource has the address, or manages the unit; a wrapper counts as each of its instances. */
function holds({ agent, options }: Primitive, value: string): boolean {
  if (agent === "ocf:heartbeat:IPaddr2")
    return options.ip !== undefined && sameAddress(options.ip, value);
  if (!agent.startsWith("systemd:")) return false;
  const [unit, other] = [agent.slice("systemd:".length), value].map(
    shortUnitName,
  );
  return unit!.includes("@") && other!.includes("@")
    ? unit === other
    : templateOf(unit!) === templateOf(other!);
}

function templateOf(unit: string): string {
  return unit.split("@")[0]!;
}
