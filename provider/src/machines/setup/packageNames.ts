/** Translates the names of wanted packages into those that a machine's package manager has. */
import { debian, distributions, rhel } from "../../common/distributions";
import type { MachineFacts } from "../../pacemaker/model/machine";

const splitPackages: ReadonlyMap<string, readonly string[]> = new Map(
  distributions.flatMap((family) => Object.entries(family.splitPackages)),
);

/** The packages that a MailRelay asks for by Debian's name. */
const rhelNames: ReadonlyMap<string, string> = new Map([
  [debian.saslPackages.plain, rhel.saslPackages.plain],
  [debian.packages.dovecot, rhel.packages.dovecot],
]);

/** Returns the names that a machine has to be inspected for, so that `missingPackages` can decide about these. */
export function namesToInspect(packages: readonly string[]): string[] {
  return [
    ...new Set(packages.flatMap((name) => [name, rhelNames.get(name) ?? name, ...(splitPackages.get(name) ?? [])])),
  ];
}

/** Returns what has to be installed on the machine so that it has these packages. */
export function missingPackages({ facts }: { readonly facts: MachineFacts }, packages: readonly string[]): string[] {
  const { installedPackages: installed, offeredPackages: offered, providedPackages: provided } = facts;
  const localNames = (name: string): readonly string[] => {
    if (facts.packageManager === rhel.packageManager) return [rhelNames.get(name) ?? name];
    const parts = splitPackages.get(name) ?? [];
    const isSplit = parts.some((part) => offered.has(part) || installed.has(part));
    return isSplit && !installed.has(name) ? parts : [name];
  };
  // A virtual package is never installed under its own name.
  const isPresent = (name: string): boolean => installed.has(name) || (provided.has(name) && !offered.has(name));
  return [...new Set(packages.flatMap(localNames))].filter((name) => !isPresent(name));
}
