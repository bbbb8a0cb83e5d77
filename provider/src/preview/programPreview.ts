/**
 * In `pulumi preview`, Pulumi asks about one resource after the other. Once it has asked about the last one, what comes of all of them
 * is found by one rehearsal: what becomes of each is told, and what disturbs more than a resource lets it is refused.
 */
import { isDeepStrictEqual } from "node:util";
import { clusterOf } from "../cluster/nodes/nodeSet";
import { whyForbidden, type Bound } from "../cluster/preflight/preflight";
import { expectQuestions, expectRehearsal } from "./warmUp";
import { warn, withoutWords } from "../common/reporter";
import { observeShared } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import {
  isAskedToReplace,
  isForCommand,
  isPreviewAlone,
} from "../pulumi/engine";
import { PacemakerError } from "../common/errors";
import {
  declaredUrn,
  messageOf,
  quiet,
  withoutProvider,
  type Handlers,
  type Properties,
} from "../lifecycle/boundary";
import { neededOf } from "../resources/files/providedFiles";
import { beyondGate, type Excess } from "./disruption/error";
import { holdsUnknown } from "../lifecycle/schema";
import { kindNamed } from "../lifecycle/registry";
import { excessesOf } from "./disruption/violations";
import { tellTaken } from "./lintFindings";
import {
  effectsIn,
  effectsOfProgram,
  effectsToTell,
  namedIn,
  rehearseProgram,
  type Operation,
} from "./dryRun";
import { changesCluster, isNew, tellLosses, tellPlan } from "./messages";
import type { ProviderName } from "../sdk/providerText";

/** A resource that Pulumi has asked about. */
interface Asked {
  readonly name: string;
  readonly kind: ProviderName;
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

/** By what the program calls them. */
const all = new Map<string, Asked>();

/** How many resources the program has declared, as far as it has said. */
let declared = 0;

/** The same handlers, which in preview look at the whole program when they are asked about its last resource. */
export function askedAboutAll(
  kind: ProviderName,
  handlers: Handlers,
): Handlers {
  return {
    ...handlers,
    async check(olds, given) {
      // The number is told in preview alone.
      if (given.__count !== undefined) expectQuestions();
      const answer = await handlers.check(olds, given);
      if (answer.failures.length > 0) return answer;
      const refused = await noteChecked(kind, olds, given, answer.inputs);
      return refused
        ? {
            ...answer,
            failures: [{ property: "", reason: messageOf(refused) }],
          }
        : answer;
    },
    async diff(id, olds, news) {
      const answer = await handlers.diff(id, olds, news);
      const refused = await noteCompared(kind, olds, news, answer);
      if (refused) throw quiet(messageOf(refused));
      return answer;
    },
  };
}

/**
 * Notes what the program declares, as Pulumi asks about it.
 *
 * @returns why the whole of the program is refused, where this was the last one and it is.
 */
async function noteChecked(
  kind: ProviderName,
  olds: Properties | undefined,
  given: Properties,
  inputs: Properties,
): Promise<PacemakerError | undefined> {
  const { __count: count, __called: called } = given;
  const urn = declaredUrn(given);
  // What ignores all changes keeps what its state has, and that has neither.
  const name = `${kind} ${String(called ?? urn ?? inputs.resourceId)}`;
  const before = all.get(name);
  // What is replaced is asked about twice.
  if (before?.outcome) return undefined;
  declared = Math.max(declared, Number(count ?? 0));
  const isNew = Object.keys(withoutProvider(olds ?? {})).length === 0;
  const asked: Asked = { name, kind, urn: urn ?? name, inputs };
  if (isNew)
    asked.outcome =
      before || isAskedToReplace(kind, urn)
        ? { verb: "replace", previous: before?.inputs ?? inputs }
        : { verb: "create" };
  all.set(name, asked);
  if (isNew) expectWork(asked);
  return isNew ? lookAtWhole() : undefined;
}

/** Notes what becomes of a resource that is in the state; see `noteChecked`. */
async function noteCompared(
  kind: ProviderName,
  previous: Properties,
  inputs: Properties,
  { changes, replaces }: { changes: boolean; replaces: readonly string[] },
): Promise<PacemakerError | undefined> {
  const alike = [...all.values()].filter(
    (one) =>
      !one.outcome &&
      one.kind === kind &&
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
    previous: withoutProvider(previous),
  };
  expectWork(asked);
  return lookAtWhole();
}

function expectWork(asked: Asked): void {
  const { connection } = asked.inputs;
  const isWork = operationsOf([asked]).some(changesCluster);
  if (declared > 0 && isWork && !holdsUnknown(connection) && !isForCommand())
    expectRehearsal(clusterOf(connection as Connection));
}

async function lookAtWhole(): Promise<PacemakerError | undefined> {
  const asked = [...all.values()];
  // The number is told in preview alone.
  if (
    declared === 0 ||
    isForCommand() ||
    asked.length < declared ||
    asked.some(({ outcome }) => !outcome)
  )
    return undefined;
  const clusters = new Map<string, Connection>();
  for (const { inputs } of asked) {
    const { connection } = inputs;
    if (!holdsUnknown(connection))
      clusters.set(
        clusterOf(connection as Connection).key,
        connection as Connection,
      );
  }
  for (const [key, connection] of clusters) {
    const here = asked.filter(
      ({ inputs }) =>
        !holdsUnknown(inputs.connection) &&
        clusterOf(inputs.connection as Connection).key === key,
    );
    const refused = await lookAtCluster(
      connection,
      operationsOf(here),
      clusters.size > 1
        ? ` in the cluster of ${connection.hosts.join(", ")}`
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
function operationsOf(asked: readonly Asked[]): Operation[] {
  const urns = new Map(
    asked
      // Others may have the same id.
      .filter(({ kind }) => !kindNamed(kind)?.isOutside)
      .map(({ inputs, urn }) => [inputs.resourceId, urn]),
  );
  const bringing = asked.filter(({ kind }) => kind === "synchronizedFiles");
  return asked.flatMap(({ name, kind, urn, inputs, outcome }): Operation[] => {
    const { verb, previous } = outcome!;
    const after = namedIn(kind, inputs).flatMap((id) => urns.get(id) ?? []);
    // Pulumi does not tell what a resource depends on.
    for (const one of bringing)
      if (neededOf(one.inputs.files, kind, inputs) !== undefined)
        after.push(one.urn);
    const common = { urn, name, kind, inputs, after };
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
  connection: Connection,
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
  const seen = await observeShared(clusterOf(connection)).catch(
    () => undefined,
  );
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
        ...{ kind: "resourceGroup", verb: "delete", isReplacement: false },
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
  connection: Connection,
  asked: readonly Operation[],
  where: string,
): Promise<PacemakerError | undefined> {
  const operations = [...asked, ...(await dissolvedBy(connection, asked))];
  const changes = operations.filter(({ verb }) => verb !== "same");
  const isAsked = changes.length > 0 || isPreviewAlone();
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
    clusterOf(connection),
    async () => {
      // Who does not answer is waited for: meanwhile, the program is tried.
      const telling = tellTaken(clusterOf(connection), newAddresses(changes));
      const excesses = await lookAtAll(
        connection,
        operations,
        surviving,
        where,
      ).catch((error: unknown) => {
        // A tool that fails on a copy of the cluster forbids nothing; why no node answers is said once, by who asked.
        if (!(error instanceof PacemakerError) || error.kind !== "cluster")
          throw error;
        warn(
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

/** By address: the new resource that is to hold it. Behind a balancer, which has the address as well, it is on the loopback. */
function newAddresses(changes: readonly Operation[]): Map<string, string> {
  return new Map(
    changes
      .filter((one) => one.kind === "floatingIp" && isNew(one))
      .map(({ inputs }) => inputs as Record<string, string>)
      .filter(
        ({ ip, nic = "" }) => !holdsUnknown(ip) && !/^(lo|dummy)/.test(nic),
      )
      .map(({ ip, resourceId }) => [ip!, resourceId!]),
  );
}

async function lookAtAll(
  connection: Connection,
  operations: readonly Operation[],
  surviving: readonly Operation[],
  where: string,
): Promise<readonly Excess[]> {
  const rehearsal = await withoutWords(() =>
    rehearseProgram(connection, operations),
  );
  const effects = effectsIn(rehearsal.paper);
  if (operations.some(changesCluster))
    await tellPlan(
      clusterOf(connection),
      rehearsal,
      await effectsToTell(rehearsal.paper),
      where,
    );
  const excesses = await withoutWords(() =>
    excessesOf(operations, effects, (some) =>
      effectsOfProgram(connection, some),
    ),
  );
  // What is refused need not survive anything.
  if (excesses.length === 0 && surviving.length > 0)
    await tellLosses(rehearsal, surviving);
  return excesses;
}
