/** The expectations that follow from the inputs of a MailRelay. None depends on a single recipient. */
import { BlockList, isIPv6 } from "node:net";
import type { Expectation } from "../../configuration/model/policy";
import { formatNextHop, parseNetwork, parseNextHop, type Network } from "./addresses";
import type { GivenPostfix, RelayInputs } from "./inputs";
import { smarthostHop } from "./parts";

/** The first of `OUTSIDERS` in relaying.py. */
const outsider = "192.88.99.113";
const sender = "someone@client.example";
const foreignDomain = "elsewhere.example";
/** Each expectation takes time in every update, so a long list is represented by its first entries. */
const mostOfList = 3;

/** The parameters with which `postfix` can change who may send what, or where it goes. */
const ofPolicy =
  /restrictions$|transport|canonical_maps$|relayhost_maps$|_checks$|^(relay|virtual)_|^inet_|^mynetworks$|^master_service_disable$|^smtpd_(reject_|command_filter)/;

const hasOwnPolicy = ({ main = {}, master = {}, files = {} }: GivenPostfix): boolean =>
  Object.keys(main).some((name) => main[name] !== undefined && ofPolicy.test(name)) ||
  Object.keys(master).some((key) => master[key] !== undefined && /\/(inet|pass)$|^(cleanup|rewrite)\//.test(key)) ||
  Object.keys(files).some((name) => /(^|\/)(main|master)\.cf$/.test(name));

function hasOutsider({ ip, prefix }: Network): boolean {
  if (isIPv6(ip)) return false;
  const network = new BlockList();
  network.addSubnet(ip, prefix);
  return network.check(outsider);
}

/** A relay whose policy `postfix` changes has none, because only the program knows what it is meant to do. */
export function deriveExpectations(inputs: RelayInputs): Expectation[] {
  const { relayFrom = [], smarthost, submission, inbound = {}, transports = {}, postfix = {} } = inputs;
  if (hasOwnPolicy(postfix)) return [];
  const networks = relayFrom.map((text) => parseNetwork(text)!);
  const recipient = `someone@${foreignDomain}`;
  const accepted = { client: "127.0.0.1", sender, recipient, result: "accepted" } as const;
  const refused = { client: outsider, sender, recipient, result: "refused" } as const;
  const clients = networks.filter(({ ip, prefix }) => prefix >= 8 && !/^(0\.|::)/.test(ip)).map(({ ip }) => ip);
  // A file may have an entry for the whole domain.
  const closedDomains = Object.entries(inbound).flatMap(([name, { recipients }]) =>
    "path" in recipients || recipients.some((one) => one.startsWith("@")) ? [] : name,
  );
  const routes = Object.entries(transports).filter(([name]) => /^[^.@][^@]*$/.test(name));
  return [
    ...(networks.some(hasOutsider) ? [] : [refused]),
    ...clients.slice(0, mostOfList).map((client) => ({ ...accepted, client })),
    ...(smarthost ? [{ ...accepted, nextHop: smarthostHop(smarthost) }] : []),
    ...(submission ? [{ ...accepted, client: outsider, login: "someone" }] : []),
    ...closedDomains.slice(0, mostOfList).map((name) => ({ ...refused, recipient: `no-such-recipient@${name}` })),
    ...routes.slice(0, mostOfList).map(([name, hop]) => ({
      ...accepted,
      recipient: `any-recipient@${name}`,
      nextHop: formatNextHop(parseNextHop(hop)!),
    })),
  ];
}
