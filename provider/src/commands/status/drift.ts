/** What of a stack's state the cluster has otherwise, found by the kinds' own reading. */
import { isDeepStrictEqual } from "node:util";
import { withoutHiddenInputs, toJson } from "../../lifecycle/boundary";
import { isUnfinished } from "../../lifecycle/changedInputs";
import type { Properties } from "../../lifecycle/resourceType";
import { Deployment } from "../../session/deployment";
import { resourceTypes } from "../../resources/registry";
import { asInputs } from "../../lifecycle/context";

/** A resource as the state has it, in plain text. */
export interface Declared {
  readonly name: string;
  readonly kind: string;
  /** Inputs and outputs. */
  readonly state: Properties;
  /** The inputs that hold a secret: what they hold is told to nobody. */
  readonly secrets: readonly string[];
}

export interface Drift {
  /** Pulumi's name of it. */
  readonly name: string;
  readonly resourceId: string;
  /** Why it could not be compared. */
  readonly problem?: string;
  readonly isGone?: true;
  /** By the state, the next update has something left to do: on these nodes, where it is theirs. */
  readonly unfinishedOn?: readonly string[];
  readonly inputs: readonly {
    readonly input: string;
    /** Left out where it is a secret. */
    readonly declared?: unknown;
    readonly found?: unknown;
  }[];
}

/** Compares at one time, so that one look at the cluster serves all; those that are the same are left out. */
export async function driftOf(
  { transport }: Deployment,
  declared: readonly Declared[],
): Promise<Drift[]> {
  // What a refresh would tell besides has no place in a report.
  const muted = new Deployment({
    transport,
    resourceTypes,
    sink: async () => undefined,
  });
  const compared = await Promise.all(
    declared.map((resource) => compare(muted, resource)),
  );
  return compared.flat();
}

async function compare(
  deployment: Deployment,
  { name, kind, state, secrets }: Declared,
): Promise<Drift[]> {
  const found = resourceTypes.get(kind);
  if (!found) return [];
  const before = asInputs(toJson(withoutHiddenInputs(state)));
  const isLeft = isUnfinished(found, before);
  const about = {
    ...{ name, resourceId: String(before.resourceId) },
    ...(isLeft ? { unfinishedOn: nodesLeft(before) } : {}),
  };
  // Files are compared by `pulumi refresh`, which records the differences in the state.
  if (found.traits.managesFiles)
    return isLeft ? [{ ...about, inputs: [] }] : [];
  try {
    const read = await found.read({
      session: deployment.session(before.connection),
      state: before,
    });
    if (!read) return [{ ...about, isGone: true, inputs: [] }];
    const now = toJson(read);
    const inputs = found.inputNames
      .filter((input) => !isDeepStrictEqual(before[input], now[input]))
      .map((input) =>
        secrets.includes(input)
          ? { input }
          : { input, declared: before[input], found: now[input] },
      );
    return inputs.length > 0 || isLeft ? [{ ...about, inputs }] : [];
  } catch (error) {
    const [problem = ""] = (error as Error).message.split("\n");
    return [{ ...about, problem, inputs: [] }];
  }
}

function nodesLeft({ pendingNodes, drift }: Properties): string[] {
  const nodes = [
    ...((pendingNodes ?? []) as string[]),
    ...Object.keys((drift ?? {}) as object),
  ];
  return [...new Set(nodes)];
}
