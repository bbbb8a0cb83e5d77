/** Compares the parameters that main.cf does not set, on nodes whose Postfix has different defaults for them. */
import { compareVersions } from "../../configuration/model/expansion";
import { parseServiceOverrides } from "../../configuration/model/masterCf";
import type { PostfixSetup } from "./sync";
import {
  affectsMail,
  behaviourWithoutParameters,
  haveSameWords,
  isCipherParameter,
  securityDefaults,
} from "./versionDefaults";

/** Returns the expanded value of a parameter. If the node's Postfix lacks it, that is the value that it behaves like. */
export const effectiveValueOf = ({ effective, version }: PostfixSetup, name: string): string | undefined =>
  effective[name] ?? behaviourWithoutParameters(version).get(name);

const valuesOf = ({ effective, master }: PostfixSetup, name: string): string[] =>
  [effective[name], ...Object.values(master).map((line) => parseServiceOverrides(line).get(name))].map(
    (value) => value ?? "",
  );

/** The types of tables that postmap builds differ only in how they are stored. */
const withOneTableType = (value: string): string => value.replace(/\b(btree|cdb|lmdb)(?=:|$)/g, "hash");

/**
 * A default that is written alike is the same even if it refers to a parameter that differs, so that only the cause is
 * reported. Each node may negotiate TLS as its own release sees fit.
 */
export function isSameDefault(name: string, a: PostfixSetup, b: PostfixSetup): boolean {
  const [one, other] = [effectiveValueOf(a, name), effectiveValueOf(b, name)];
  return (
    one === undefined ||
    other === undefined ||
    one === other ||
    haveSameWords(withOneTableType(one), withOneTableType(other)) ||
    (name in a.computedDefaults && a.computedDefaults[name] === b.computedDefaults[name]) ||
    isCipherParameter(name) ||
    name.startsWith("tls_") ||
    ![a, b].some((setup) => affectsMail(name, (switchName) => valuesOf(setup, switchName)))
  );
}

/** Returns the parameters whose defaults make the nodes that do not set them treat mail differently. */
export function findDifferingDefaults(setups: readonly PostfixSetup[]): string[] {
  return [...new Set(setups.flatMap(({ effective }) => Object.keys(effective)))]
    .filter((name) => {
      const unset = setups.filter(({ main }) => !(name in main));
      return unset.some((a, at) => unset.slice(0, at).some((b) => !isSameDefault(name, a, b)));
    })
    .sort();
}

export function describeDefault(name: string, setup: PostfixSetup): string {
  const value = setup.computedDefaults[name] ?? effectiveValueOf(setup, name) ?? "";
  return `"${value}" ${name in setup.effective ? "by default" : "without the parameter"} in Postfix ${setup.version}`;
}

/** If the newest Postfix has its default for security, says so. Taking the older value would end the difference too. */
export function adviseOnDefault(name: string, setups: readonly PostfixSetup[]): string | undefined {
  const threat = securityDefaults.get(name);
  const unset = setups.filter(({ main }) => !(name in main));
  const [newest] = unset.sort((a, b) => compareVersions(b.version, a.version));
  return (
    threat && newest && `Set it to "${effectiveValueOf(newest, name)}" on every node, which defends against ${threat}`
  );
}
