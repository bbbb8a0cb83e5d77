/** What each kind of resource says of itself, by its name. */
import type { CommonInputs, Kind } from "./handlers";

const kinds = new Map<string, Kind<CommonInputs, object>>();

export function noteKind<Inputs extends CommonInputs, Outputs>(
  kind: Kind<Inputs, Outputs>,
): void {
  kinds.set(kind.name, kind as unknown as Kind<CommonInputs, object>);
}

/** The kind of that name, where its module is loaded. */
export function kindNamed(
  name: string,
): Kind<CommonInputs, object> | undefined {
  return kinds.get(name);
}

/** What no two resources of a program may both be: an id, with the kind where others may have the same. */
export function uniqueId(
  { name, isOutside }: { readonly name: string; readonly isOutside?: true },
  id: unknown,
): string {
  return isOutside ? `${name} ${String(id)}` : String(id);
}
