/** Lists the accounts, authorities and next hops by which nodes are compared. A node that does not use one takes no part. */
import { groupEntries } from "../../../common/groups";
import { adviseOnAuthority, nameAuthority, nameNextHop } from "./surroundings";
import type { PostfixSetup } from "./sync";

export interface SurroundingAspect {
  readonly subject: string;
  /** How to end a difference, which no input of the program does. */
  readonly advice: string;
  readonly concerns: (setup: PostfixSetup) => boolean;
  readonly isSame: (a: PostfixSetup, b: PostfixSetup) => boolean;
  readonly describe: (setup: PostfixSetup) => string;
}

/** Describes what a node has. Undefined means that the node takes no part. */
type StateOf = (setup: PostfixSetup) => string | undefined;

const maxAccountsShown = 20;

export const listSurroundingAspects = (setups: readonly PostfixSetup[]): SurroundingAspect[] =>
  [listAccounts, listAuthorities, listNextHops].flatMap((list) =>
    list(setups).sort((a, b) => a.subject.localeCompare(b.subject, "en")),
  );

const aspect = (subject: string, advice: string, stateOf: StateOf): SurroundingAspect => ({
  subject,
  advice,
  concerns: (setup) => stateOf(setup) !== undefined,
  isSame: (a, b) => stateOf(a) === stateOf(b),
  describe: (setup) => stateOf(setup) ?? "",
});

/** The accounts that the same nodes lack share one line, because a server may have hundreds. */
function listAccounts(setups: readonly PostfixSetup[]): SurroundingAspect[] {
  const stateOf =
    (key: string): StateOf =>
    ({ surroundings }) => {
      const account = surroundings?.accounts[key];
      if (account === undefined) return undefined;
      return account ? "present" : "missing";
    };
  const names = new Map(
    setups.flatMap(({ surroundings }) =>
      Object.entries(surroundings?.accounts ?? {}).flatMap(([key, one]) => (one ? [[key, one.name] as const] : [])),
    ),
  );
  const lacked = [...names.keys()].filter((key) => setups.map(stateOf(key)).includes("missing"));
  const groups = groupEntries(lacked.map((key) => [setups.map(stateOf(key)).join(), key] as const));
  return [...groups.values()].map((keys) => {
    const all = keys.map((key) => names.get(key)!).sort();
    const rest = all.length > maxAccountsShown ? ` and ${all.length - maxAccountsShown} more` : "";
    return aspect(
      `the account${all.length > 1 ? "s" : ""} ${all.slice(0, maxAccountsShown).join(", ")}${rest}`,
      `Mail is delivered there. Create each account on every node with "useradd", or lead its mail elsewhere`,
      stateOf(keys[0]!),
    );
  });
}

function listAuthorities(setups: readonly PostfixSetup[]): SurroundingAspect[] {
  const own = setups.flatMap(({ surroundings }) =>
    Object.entries(surroundings?.authorities ?? {}).flatMap(([program, trust]) =>
      Object.entries(trust.own).map(([key, authority]) => ({ program, key, authority })),
    ),
  );
  const aspects = own.flatMap(({ program, key, authority }) => {
    const trustOf = ({ surroundings }: PostfixSetup) => surroundings?.authorities[program];
    const lacking = setups.map(trustOf).find((trust) => trust && !trust.trusted.includes(key));
    if (!lacking) return [];
    const advice = `Postfix verifies because of ${lacking.setting}. ${adviseOnAuthority(authority, lacking)}`;
    const stateOf: StateOf = (setup) => {
      const trust = trustOf(setup);
      return trust && (trust.trusted.includes(key) ? "trusted" : "not trusted");
    };
    return [[key, aspect(nameAuthority(authority), advice, stateOf)] as const];
  });
  return [...new Map(aspects).values()];
}

function listNextHops(setups: readonly PostfixSetup[]): SurroundingAspect[] {
  const names = new Map(
    setups.flatMap(({ surroundings }) =>
      Object.entries(surroundings?.hosts ?? {}).flatMap(([key, { name }]) => (name ? [[key, name] as const] : [])),
    ),
  );
  return [...names].map(([key, name]) =>
    aspect(
      nameNextHop(name),
      "Give it the same line in /etc/hosts on every node, and restart Postfix where it runs",
      ({ surroundings }) => {
        const hop = surroundings?.hosts[key];
        return hop && (hop.addresses.join(" and ") || "nothing");
      },
    ),
  );
}
