/** Translates the names of wanted packages into those that a machine's package manager has. */
import { distributions } from "../../common/distributions";
import type { MachineFacts } from "../../model/machine";

const splitPackages: ReadonlyMap<string, readonly string[]> = new Map(
  distributions.flatMap((family) => Object.entries(family.splitPackages)),
);

/** Returns the names that a machine has to be inspected for, so that `missingPackages` can decide about these. */
export function namesToInspect(packages: readonly string[]): string[] {
  return [...new Set(packages.flatMap((name) => [name, ...(splitPackages.get(name) ?? [])]))];
}

/** Returns what has to be installed on the machine so that it has these packages. */
export function missingPackages({ facts }: { readonly facts: MachineFacts }, packages: readonly string[]): string[] {
  const { installedPackages: installed, offeredPackages: offered, providedPackages: provided } = facts;
  const localNames = (name: string): readonly string[] => {
    const parts = splitPackages.get(name) ?? [];
    const isSplit = parts.some((part) => offered.has(part) || installed.has(part));
    return isSplit && !installed.has(name) ? parts : [name];
  };
  // A virtual package is never installed under its own name.
  const isPresent = (name: string): boolean => installed.has(name) || (provided.has(name) && !offered.has(name));
  return [...new Set(packages.flatMap(localNames))].filter((name) => !isPresent(name));
}
