/**
 * In `pulumi preview`, Pulumi asks about one resource after the other. Once it has asked about the last one, what comes of all of them
 * is found by one rehearsal: what becomes of each is told, and what disturbs more than a resource lets it is refused.
 */
import { isDeepStrictEqual } from "node:util";
import { whyForbidden, type Bound } from "../cluster/preflight/preflight";
import { expectRehearsal } from "./warmUp";
import { observeShared } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { PacemakerError } from "../common/errors";
import { withoutHiddenInputs } from "../lifecycle/boundary";
import { beyondGate, type Excess } from "./disruption/error";
import { holdsUnknown } from "../lifecycle/schema";
import { excessesOf } from "./disruption/violations";
import { tellTaken } from "./lintFindings";
import {
  effectsIn,
  effectsOfProgram,
  effectsToTell,
  rehearseProgram,
  type Operation,
} from "./dryRun";
import { changesCluster, isNew, tellLosses, tellPlan } from "./messages";
import type { Properties, ResourceType } from "../lifecycle/resourceType";
import { type HandlerContext, sessionIfKnown } from "../lifecycle/context";
import { resourceInfoOf } from "../manifest/codec";
import type { Deployment } from "../session/deployment";
import type { ClusterSession } from "../session/clusterSession";
import { describeResource } from "../manifest/manifest";
import { neededFile } from "../lifecycle/providedFiles";

/** A resource that Pulumi has asked about. */
export interface CheckedResource {
  readonly name: string;
  readonly type: ResourceType;
  readonly urn: string;
  readonly inputs: Properties;
  /** Undefined until Pulumi has compared it with what is in the state. */
  outcome?: {
    readonly verb: "create" | "update" | "replace" | "same";
    readonly previous?: Properties;
  };
}

/** The look at the whole program has several steps, each with a bound of its own. */
const bound: Bound = {
  milliseconds: 120_000,
  late: (seconds) =>
    new PacemakerError(
      "timeout",
      `the simulation of the whole program has not ended within ${seconds} s. Run "npx pulumi-pacemaker preview", which has no such limit.`,
    ),
};

/**
 * Notes what the program declares, as Pulumi asks about it.
 *
 * @returns why the whole of the program is refused, where this was the last one and it is.
 */
export async function recordCheck(
  { deployment, type, urn }: HandlerContext,
  olds: Properties,
  given: Properties,
  inputs: Properties,
): Promise<PacemakerError | undefined> {
  const { resourceCount = 0, displayName } = resourceInfoOf(given);
  // With `ignoreChanges: ["*"]`, Pulumi sends the stored inputs, which have no name. Fall back to the URN, then to the id.
  const name = `${type.name} ${String(displayName ?? urn ?? inputs.resourceId)}`;
  const before = deployment.checkedResources.get(name);
  // What is replaced is asked about twice.
  if (before?.outcome) return undefined;
  deployment.expectedResourceCount = Math.max(
    deployment.expectedResourceCount,
    resourceCount,
  );
  const isNew = Object.keys(withoutHiddenInputs(olds)).length === 0;
  const asked: CheckedResource = { name, type, urn: urn ?? name, inputs };
  if (isNew)
    asked.outcome =
      before || deployment.pulumi.replaces(type.name, urn)
        ? { verb: "replace", previous: before?.inputs ?? inputs }
        : { verb: "create" };
  deployment.checkedResources.set(name, asked);
  if (isNew) expectWork(deployment, asked);
  return isNew ? lookAtWhole(deployment) : undefined;
}

/** Notes what becomes of a resource that is in the state; see `recordCheck`. */
export async function recordDiff(
  { deployment, type }: HandlerContext,
  previous: Properties,
  inputs: Properties,
  { changes, replaces }: { changes: boolean; replaces: readonly string[] },
): Promise<PacemakerError | undefined> {
  const alike = [...deployment.checkedResources.values()].filter(
    (one) =>
      !one.outcome &&
      one.type === type &&
      one.inputs.resourceId === inputs.resourceId,
  );
  // Another cluster may have the same id.
  const asked =
    alike.find((one) =>
      isDeepStrictEqual(one.inputs.connection, inputs.connection),
    ) ?? alike[0];
  if (!asked) return undefined;
  asked.outcome = {
    verb: replaces.length > 0 ? "replace" : changes ? "update" : "same",
    previous: withoutHiddenInputs(previous),
  };
  expectWork(deployment, asked);
  return lookAtWhole(deployment);
}

function expectWork(deployment: Deployment, asked: CheckedResource): void {
  const { connection } = asked.inputs;
  const isWork = operationsOf([asked]).some(changesCluster);
  if (
    deployment.expectedResourceCount > 0 &&
    isWork &&
    !holdsUnknown(connection) &&
    !deployment.pulumi.isForCliPreview()
  )
    expectRehearsal(deployment.session(connection as Connection));
}

async function lookAtWhole(
  deployment: Deployment,
): Promise<PacemakerError | undefined> {
  const asked = [...deployment.checkedResources.values()];
  // The number is told in preview alone.
  if (
    deployment.expectedResourceCount === 0 ||
    deployment.pulumi.isForCliPreview() ||
    asked.length < deployment.expectedResourceCount ||
    asked.some(({ outcome }) => !outcome)
  )
    return undefined;
  // Resources with different credentials for the same nodes are simulated together, through the session of the last one.
  const clusters = new Map<
    string,
    { session: ClusterSession; here: CheckedResource[] }
  >();
  for (const resource of asked) {
    const session = sessionIfKnown(deployment, resource.inputs);
    if (!session) continue;
    const here = clusters.get(session.nodes.key)?.here ?? [];
    here.push(resource);
    clusters.set(session.nodes.key, { session, here });
  }
  for (const { session, here } of clusters.values()) {
    const refused = await lookAtCluster(
      session,
      operationsOf(here),
      clusters.size > 1
        ? ` in the cluster of ${session.connection.hosts.join(", ")}`
        : "",
    ).catch((error: unknown) => {
      if (error instanceof PacemakerError) return error;
      throw error;
    });
    if (refused) return refused;
  }
  return undefined;
}

/** What Pulumi is going to do, in an order that it may take. */
function operationsOf(asked: readonly CheckedResource[]): Operation[] {
  const urns = new Map(
    asked
      // Others may have the same id.
      .filter(({ type }) => type.hasCibId !== false)
      .map(({ inputs, urn }) => [inputs.resourceId, urn]),
  );
  const bringing = asked.filter(({ type }) => type.providedFiles);
  return asked.flatMap(({ name, type, urn, inputs, outcome }): Operation[] => {
    const { verb, previous } = outcome!;
    const after = describeResource(type, inputs).references.flatMap(
      (id) => urns.get(id) ?? [],
    );
    // Pulumi does not tell what a resource depends on.
    for (const one of bringing)
      if (neededFile(one, { type, inputs }) !== undefined) after.push(one.urn);
    const common = { urn, name, type, inputs, after };
    if (verb !== "replace")
      return [
        {
          ...common,
          verb,
          isReplacement: false,
          ...(previous ? { previous } : {}),
        },
      ];
    return [
      {
        ...common,
        verb: "delete",
        inputs: previous!,
        after: [],
        isReplacement: true,
      },
      { ...common, verb: "create", isReplacement: true },
    ];
  });
}

/**
 * The groups that go: in preview, Pulumi tells nobody what it will delete. But where the program has all members of a group stand alone, or
 * in other ones, and does not declare the group any more, that is what it does.
 */
async function dissolvedBy(
  session: ClusterSession,
  operations: readonly Operation[],
): Promise<Operation[]> {
  const left = new Set(
    operations.flatMap(({ verb, previous, inputs }) =>
      verb === "update" && previous?.group !== inputs.group
        ? (previous?.group ?? [])
        : [],
    ),
  );
  if (left.size === 0) return [];
  const { connection, deployment } = session;
  const type = [...deployment.resourceTypes.values()].find(
    ({ traits }) => traits.container === "group",
  )!;
  const seen = await observeShared(session).catch(() => undefined);
  return [...left].flatMap((id): Operation[] => {
    const members = seen?.cib.groups.get(String(id))?.members ?? [];
    const named = [id, ...members].map((one) =>
      operations.find(({ inputs }) => inputs.resourceId === one),
    );
    const [group, ...moved] = named;
    const areGone = moved.every((one) => one && one.inputs.group !== id);
    if (group || members.length === 0 || !areGone) return [];
    return [
      {
        ...{ urn: `group ${String(id)}`, name: String(id) },
        ...{ type, verb: "delete", isReplacement: false },
        ...{ inputs: { connection, resourceId: id, members }, after: [] },
      },
    ];
  });
}

/**
 * Asks the cluster only where there is something to say of it.
 *
 * @param where which cluster it is, where the program has several
 */
async function lookAtCluster(
  session: ClusterSession,
  asked: readonly Operation[],
  where: string,
): Promise<PacemakerError | undefined> {
  const operations = [...asked, ...(await dissolvedBy(session, asked))];
  const changes = operations.filter(({ verb }) => verb !== "same");
  const isAsked = changes.length > 0 || session.pulumi.isPreviewCommand();
  const surviving = isAsked
    ? operations.filter(
        ({ verb, inputs: { survives, members } }) =>
          verb !== "delete" &&
          survives !== undefined &&
          !holdsUnknown([survives, members]),
      )
    : [];
  if (!changes.some(changesCluster) && surviving.length === 0) return undefined;
  return whyForbidden(
    session,
    async () => {
      // Who does not answer is waited for: meanwhile, the program is tried.
      const telling = tellTaken(session, newAddresses(changes));
      const excesses = await lookAtAll(
        session,
        operations,
        surviving,
        where,
      ).catch((error: unknown) => {
        // A tool that fails on a copy of the cluster forbids nothing; why no node answers is said once, by who asked.
        if (!(error instanceof PacemakerError) || error.kind !== "cluster")
          throw error;
        session.reporter.warn(
          "preview",
          `what comes of the whole program cannot be foreseen: ${error.message}`,
        );
        return [];
      });
      await telling;
      if (excesses.length > 0) throw beyondGate(excesses);
    },
    bound,
  );
}

/** By address: the new resource that is to hold it.  */
function newAddresses(changes: readonly Operation[]): Map<string, string> {
  return new Map(
    changes.filter(isNew).flatMap(({ type, inputs }) => {
      const address = type.networkAddress?.(inputs);
      return address === undefined
        ? []
        : [[address, String(inputs.resourceId)]];
    }),
  );
}

async function lookAtAll(
  session: ClusterSession,
  operations: readonly Operation[],
  surviving: readonly Operation[],
  where: string,
): Promise<readonly Excess[]> {
  const rehearsal = await rehearseProgram(session, operations, {
    isMuted: true,
  });
  const effects = effectsIn(rehearsal.paper);
  if (operations.some(changesCluster))
    await tellPlan(
      session,
      rehearsal,
      await effectsToTell(rehearsal.paper),
      where,
    );
  const excesses = await excessesOf(operations, effects, (some) =>
    effectsOfProgram(session, some),
  );
  // What is refused need not survive anything.
  if (excesses.length === 0 && surviving.length > 0)
    await tellLosses(session, rehearsal, surviving);
  return excesses;
}
