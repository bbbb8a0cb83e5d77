/** Finds the differences between a stack's state and the cluster, using the `read` handler of each resource type. */
import { isDeepStrictEqual } from "node:util";
import { withoutHiddenInputs, toJson } from "../../engine/lifecycle/boundary";
import { isUnfinished } from "../../engine/lifecycle/changedInputs";
import { Deployment } from "../../engine/lifecycle/deployment";
import { findUnmarkedSecrets } from "../../engine/lifecycle/stateSecrets";
import type { Properties } from "../../engine/manifest/inputs";
import { resourceTypes, service } from "../../registry";
import { asInputs } from "../../engine/lifecycle/context";
import type { SessionOwner } from "../../engine/session/clusterSession";
import type { MissingFiles } from "../../mail/diagnosis/outdatedNodes";

/** A resource from the stack's state, with its secrets in plaintext. */
export interface StackResource {
  readonly name: string;
  /** The name of its resource type. */
  readonly kind: string;
  /** Inputs and outputs. */
  readonly state: Properties;
  /** The names of the inputs that contain a secret. Their values are never reported. */
  readonly secrets: readonly string[];
}

/** How one resource differs from the state. These properties appear in the output of `status --json`. */
export interface Drift {
  /** The resource's name in Pulumi. */
  readonly name: string;
  readonly resourceId: string;
  /** The reason why the resource could not be compared. */
  readonly problem?: string;
  /** Set if the resource no longer exists in the cluster. */
  readonly isGone?: true;
  /** Set if the state records unfinished work for the next update. It lists the affected nodes, and may be empty. */
  readonly unfinishedOn?: readonly string[];
  readonly inputs: readonly {
    readonly input: string;
    /** The value in the state. Both values are omitted for a secret input. */
    readonly declared?: unknown;
    readonly found?: unknown;
  }[];
}

/**
 * Returns the drift of each resource that differs from the cluster. All are compared concurrently, so they share one
 * CIB read.
 */
export async function detectDrift(owner: SessionOwner, declared: readonly StackResource[]): Promise<Drift[]> {
  const muted = mutedSessions(owner);
  const compared = await Promise.all(declared.map((resource) => compareResource(muted, resource)));
  return compared.flat();
}

/** Compares the files on the nodes with the state. If they cannot be read, as without root, the state's own record counts. */
export async function findMissingFiles(
  owner: SessionOwner,
  declared: readonly StackResource[],
): Promise<MissingFiles[]> {
  const muted = mutedSessions(owner);
  const lists = declared.map(async ({ kind, state }) => {
    const type = resourceTypes.get(kind);
    if (!type?.traits.managesFiles) return [];
    const stored = asInputs(toJson(withoutHiddenInputs(state)));
    const read = await type.read({ session: muted(stored.connection), state: stored }).catch(() => undefined);
    return unfinishedNodes(read ?? stored).map((node): MissingFiles => [node, stored.resourceId]);
  });
  return (await Promise.all(lists)).flat();
}

/**
 * Returns sessions that discard the messages which the `read` handlers log during a refresh, because these do not belong
 * in a report. They read from the same node as the owner's sessions, and use the CIB that those have just read.
 */
function mutedSessions(owner: SessionOwner): SessionOwner["session"] {
  const muted = new Deployment({ transport: owner.transport, resourceTypes, service, sink: async () => undefined });
  muted.secrets.add(() => owner.secrets.list());
  return (connection) => {
    const session = muted.session(connection);
    const { nodes, cibCache } = owner.session(connection);
    session.nodes.followChoiceOf(nodes);
    session.cibCache.snapshot ??= cibCache.snapshot;
    return session;
  };
}

async function compareResource(
  sessionOf: SessionOwner["session"],
  { name, kind, state, secrets }: StackResource,
): Promise<Drift[]> {
  const resourceType = resourceTypes.get(kind);
  if (!resourceType) return [];
  const stored = asInputs(toJson(withoutHiddenInputs(state)));
  const hasUnfinishedWork = isUnfinished(resourceType, stored);
  const summary = {
    name,
    resourceId: String(stored.resourceId),
    ...(hasUnfinishedWork ? { unfinishedOn: unfinishedNodes(stored) } : {}),
  };
  // Files and machines are compared by `pulumi refresh`, which records the differences in the state.
  if (resourceType.outsideCib) return hasUnfinishedWork ? [{ ...summary, inputs: [] }] : [];
  try {
    const read = await resourceType.read({ session: sessionOf(stored.connection), state: stored, isInputsOnly: true });
    if (!read) return [{ ...summary, isGone: true, inputs: [] }];
    const current = toJson(read);
    const unmarked = [stored, current].flatMap((one) => findUnmarkedSecrets(resourceType, one));
    const hidden = [...secrets, ...unmarked.map(([input]) => input)];
    const inputs = resourceType.inputNames
      .filter((input) => !isDeepStrictEqual(stored[input], current[input]))
      .map((input) => (hidden.includes(input) ? { input } : { input, declared: stored[input], found: current[input] }));
    return inputs.length > 0 || hasUnfinishedWork ? [{ ...summary, inputs }] : [];
  } catch (error) {
    const [problem = ""] = (error as Error).message.split("\n");
    return [{ ...summary, problem, inputs: [] }];
  }
}

/** Returns the nodes for which the state records pending work or changed files. */
function unfinishedNodes({ pendingNodes, drift }: Properties): string[] {
  const nodes = [...((pendingNodes ?? []) as string[]), ...Object.keys((drift ?? {}) as object)];
  return [...new Set(nodes)];
}
