/** Lists the accounts, authorities and entries of /etc/hosts that the server's Postfix uses, and that each node needs. */
import { debian } from "../../../common/distributions";
import { adviseOnAuthority, nameAuthority, nameNextHop } from "../../../mail/comparison/model/surroundings";
import { existingAccounts } from "./debian";
import { note, type Note } from "./note";
import type { ServerSurroundings } from "./server";

const unread = "They could not be read. The comparison of the nodes reports them if the server becomes a node.";

export function describeSurroundings(found: ServerSurroundings | undefined): Note[] {
  if (!found) return [note("check", "the accounts, authorities and entries of /etc/hosts that Postfix uses", unread)];
  return [...describeAccounts(found), ...describeAuthorities(found), ...describeNextHops(found)];
}

function describeAccounts({ accounts, mailboxOwners }: ServerSurroundings): Note[] {
  const named = Object.values(accounts).flatMap((account) => account ?? []);
  const owners = mailboxOwners.filter((owner) => !named.some(({ name }) => name === owner));
  const create = `Create it with "useradd"`;
  return [
    ...named.map(({ name, setting }) => [name, "other", `${setting} leads mail to it. ${create}.`] as const),
    ...owners.map((name) => [name, "check", `It has a mailbox. ${create} if it is still to get mail.`] as const),
  ]
    .filter(([name]) => !existingAccounts.includes(name))
    .sort(([a], [b]) => a.localeCompare(b, "en"))
    .map(([name, topic, text]) => note(topic, `the account ${name}`, text));
}

/** The module is for nodes with Debian, whatever the server has. */
function describeAuthorities({ authorities }: ServerSurroundings): Note[] {
  const target = { localFolder: debian.localAuthorityFolders[0], updateCommand: debian.updateAuthoritiesCommand };
  return Object.values(authorities).flatMap(({ setting, own }) =>
    Object.values(own).map((authority) => {
      const ending = authority.file?.endsWith(".crt") === false ? " The name of the copy must end with .crt." : "";
      const text = `Postfix verifies because of ${setting}. ${adviseOnAuthority(authority, target)}.${ending}`;
      return note("other", nameAuthority(authority), text);
    }),
  );
}

function describeNextHops({ hosts }: ServerSurroundings): Note[] {
  return Object.values(hosts).flatMap(({ name, setting, addresses }) => {
    if (!name || !setting) return [];
    const lines = addresses.map((address) => `"${address} ${name}"`).join(" and ");
    return [note("other", nameNextHop(name), `${setting} names it. Add ${lines}, unless DNS has the name.`)];
  });
}
