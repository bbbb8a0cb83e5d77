/** Makes sure that the nodes will not relay for a client that the server refuses. */
import { ofAnyDistribution } from "../../../common/distributions";
import { expandParameter } from "../../../mail/configuration/model/expansion";
import { parseServiceOverrides } from "../../../mail/configuration/model/masterCf";
import { haveSameWords } from "../../../mail/comparison/model/versionDefaults";
import { defaultsOnNode, listSituations } from "./defaults";
import { rewritePaths, type Moves } from "./moves";
import { readNodeReleases } from "./nodeReleases";
import { note, type Note } from "./note";
import { wordsOf } from "./scopes";
import type { ServerSettings } from "./server";
import type { DeclaredSettings } from "./settings";

type Values = ReadonlyMap<string, string>;

const restrictionLists = ["client", "helo", "sender", "relay", "recipient", "data", "end_of_data"].map(
  (stage) => `smtpd_${stage}_restrictions`,
);

/** What the restrictions consult in order to tell a trusted client or an own destination. */
const consultedParameters = (
  "allow_untrusted_routing mydestination mynetworks parent_domain_matches_subdomains permit_mx_backup_networks " +
  "proxy_interfaces relay_clientcerts relay_domains smtpd_authorized_xclient_hosts smtpd_restriction_classes " +
  "smtpd_sasl_auth_enable smtpd_tls_fingerprint_digest virtual_alias_domains virtual_mailbox_domains"
).split(" ");

const restrictionsIn = (values: Values): string[] => [
  ...restrictionLists,
  ...wordsOf(expandParameter("smtpd_restriction_classes", values)),
];

/** Returns a note of the topic `missing` for each reason to doubt it. */
export function findRelayRisks(server: ServerSettings, declared: DeclaredSettings, moves: Moves): Note[] {
  const situations = listSituations(server);
  const risks = [
    ...findChangedValues(server, situations, declared, moves),
    ...findDerivedNetworks(server),
    ...situations.flatMap(findTrustInMachine),
  ];
  return risks.map(([subject, why]) =>
    note("missing", subject, `A node may relay mail that the server refuses. ${why}`),
  );
}

type Risk = readonly [subject: string, why: string];

/** Compares what the server's postconf has expanded with what the declared settings give on each release. */
function findChangedValues(
  server: ServerSettings,
  situations: readonly Values[],
  declared: DeclaredSettings,
  moves: Moves,
): Risk[] {
  const main = new Map([...declared.main].filter((setting): setting is [string, string] => setting[1] !== null));
  const master = new Map([...server.master].map(([key, fields]) => [key, declared.master.get(key) ?? fields]));
  const onNodes = readNodeReleases().map((release) =>
    listSituations({ main, master, defaults: defaultsOnNode(server.defaults, release) }),
  );
  return situations.flatMap((values, at) =>
    [...restrictionsIn(values), ...consultedParameters]
      .filter((name) => {
        if (!values.has(name)) return false;
        const value = (at === 0 ? server.effective.get(name) : undefined) ?? expandParameter(name, values);
        const isSame = (other: string): boolean =>
          haveSameWords(rewritePaths(value, moves), rewritePaths(other, moves));
        return !onNodes.every((node) => isSame(expandParameter(name, node[at]!)));
      })
      .map((name): Risk => [name, `It would have another value there. Declare what "postconf -x ${name}" prints.`]),
  );
}

/** Without a value of its own, mynetworks depends on the machine and on parameters that a service may override. */
function findDerivedNetworks({ main, master, derived }: ServerSettings): Risk[] {
  if (main.has("mynetworks")) return [];
  if (!derived.get("mynetworks"))
    return [["mynetworks", "The server's postconf cannot derive it, and each node would trust its own. Declare it."]];
  return [...master].flatMap(([key, fields]): Risk[] => {
    const options = parseServiceOverrides(fields);
    const cause = ["mynetworks_style", "inet_interfaces", "compatibility_level"].find((name) => options.has(name));
    return cause === undefined || options.has("mynetworks") || !/^(\S+ ){5}(smtpd|postscreen)\b/.test(fields)
      ? []
      : [[key, `The service derives its own mynetworks from ${cause}. Give it "-o mynetworks=" with these networks.`]];
  });
}

/** Finds the restrictions whose answer depends on the machine. */
function findTrustInMachine(values: Values): Risk[] {
  const valueOf = (name: string): string => expandParameter(name, values).trim();
  const restrictions = restrictionsIn(values).flatMap((name) => wordsOf(valueOf(name).toLowerCase()));
  const hasOwnAuthorities =
    valueOf("smtpd_tls_CApath") !== "" ||
    valueOf("tls_append_default_CA").toLowerCase() === "yes" ||
    ofAnyDistribution((family) => family.authorityBundles).includes(valueOf("smtpd_tls_CAfile"));
  const risks: Risk[] = [
    ["permit_mx_backup", "It permits every domain whose MX record names the node. List the domains in relay_domains."],
  ];
  if (hasOwnAuthorities)
    risks.push([
      "permit_tls_all_clientcerts",
      "It would trust the authorities that each node has installed. Name only your own, in smtpd_tls_CAfile.",
    ]);
  return risks.filter(([restriction]) => restrictions.includes(restriction));
}
