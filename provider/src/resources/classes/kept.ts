/** Tells a group or a clone which of its resources Pulumi does not delete with it. */
import * as pulumi from "@pulumi/pulumi";

/** The ids of resources, by the option that keeps them. */
export interface Kept {
  readonly retained: readonly string[];
  readonly protected: readonly string[];
}

type Options = Pick<pulumi.CustomResourceOptions, "retainOnDelete" | "protect">;

type Ids = readonly (string | undefined)[];

interface Registered {
  readonly contents: Ids;
  readonly options: Options | undefined;
}

/** By the root resource of a run and by id. With the Automation API, several programs run in one process. */
const runs = new WeakMap<object, Map<string, Registered[]>>();

function registeredInRun(): Map<string, Registered[]> {
  // Unit tests have no root resource.
  const root = pulumi.runtime.getStackResource() ?? runs;
  const found = runs.get(root) ?? new Map<string, Registered[]>();
  runs.set(root, found);
  return found;
}

/**
 * Records the options of a resource whose id is a plain string. If several clusters have the id, an option on one counts for all.
 *
 * @param contents the members of a group, or the resource of a clone
 */
export function registerKept(
  id: pulumi.Input<string>,
  contents: Ids,
  options: Options | undefined,
): void {
  if (typeof id !== "string") return;
  const all = registeredInRun();
  all.set(id, [...(all.get(id) ?? []), { contents, options }]);
}

/**
 * The input `__kept`. It is resolved in the next turn of the event loop, because members may be declared after their group.
 *
 * @param own the options of the group or the clone: if one keeps that too, nothing needs to be recorded for it
 */
export function keptInput(
  contents: Ids,
  own: Options | undefined,
): Promise<Kept> {
  const all = registeredInRun();
  const registered = (ids: Ids): Registered[] =>
    ids.flatMap((id) => (id === undefined ? [] : (all.get(id) ?? [])));
  const having = (option: keyof Options): string[] =>
    own?.[option] === true
      ? []
      : contents.filter((id): id is string => {
          const direct = registered([id]);
          // A cloned group is kept if one of its members is.
          const members = registered(direct.flatMap((one) => one.contents));
          return [...direct, ...members].some(
            ({ options }) => options?.[option] === true,
          );
        });
  return new Promise((resolve) =>
    setImmediate(() =>
      resolve({
        retained: having("retainOnDelete"),
        protected: having("protect"),
      }),
    ),
  );
}
