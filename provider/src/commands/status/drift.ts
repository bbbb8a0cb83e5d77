/** What of a stack's state the cluster has otherwise, found by the kinds' own reading. */
import { isDeepStrictEqual } from "node:util";
import { reportBy } from "../../common/reporter";
import {
  plain,
  withoutProvider,
  type Properties,
} from "../../lifecycle/boundary";
import { isUnfinished } from "../../lifecycle/changedInputs";
import { kindNamed } from "../../lifecycle/registry";
import type { CommonInputs } from "../../lifecycle/handlers";
import type { ProviderName } from "../../sdk/providerText";

/** A resource as the state has it, in plain text. */
export interface Declared {
  readonly name: string;
  readonly kind: ProviderName;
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

/** Kinds whose objects are files on every node: `pulumi refresh` compares these, and notes by node what it finds. */
const ofFiles: readonly string[] = [
  "synchronizedFiles",
  "postfixConfiguration",
];

/** Compares at one time, so that one look at the cluster serves all; those that are the same are left out. */
export async function driftOf(declared: readonly Declared[]): Promise<Drift[]> {
  // What a refresh would tell besides has no place in a report.
  reportBy(async () => undefined);
  const compared = await Promise.all(declared.map(compare));
  return compared.flat();
}

async function compare({
  name,
  kind,
  state,
  secrets,
}: Declared): Promise<Drift[]> {
  const found = kindNamed(kind);
  if (!found) return [];
  const before = plain(withoutProvider(state));
  const isLeft = isUnfinished(found, before);
  const about = {
    ...{ name, resourceId: String(before.resourceId) },
    ...(isLeft ? { unfinishedOn: nodesLeft(before) } : {}),
  };
  if (ofFiles.includes(kind)) return isLeft ? [{ ...about, inputs: [] }] : [];
  try {
    const read = await found.read(before as unknown as CommonInputs);
    if (!read) return [{ ...about, isGone: true, inputs: [] }];
    const now = plain(read);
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
