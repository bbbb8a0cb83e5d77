/** Diagnoses what keeps clients from a floating address although Pacemaker reports it as started. */
import { quoteArgv } from "../../common/quote";
import { isUnannounced } from "../../pacemaker/model/addresses";
import { isHealthCheck, standingOf } from "../../pacemaker/model/healthCheck";
import { addressKey } from "../../pacemaker/model/network";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { Attachment, NetworkFault } from "../intake/model/network";
import { stableNodesOf } from "../intake/intake";
import type { FailedConnection, NetworkView, SurveyedAddress } from "../intake/network";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { diagnoseOtherNodes } from "../../inspect/diagnosis/causes/otherNodes";
import { commandRemedy, type Diagnostic, type DiagnosticCode } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { isUndecided } from "../../inspect/diagnosis/safeAdvice";

/** One node's part in the survey of one address. */
type Site = Attachment & { readonly node: string; readonly isHolding: boolean };

/** These causes keep a resource off a node on purpose, so the node may well lack its network. */
const exclusions: readonly DiagnosticCode[] = ["location-ban", "opt-in-cluster", "exclusive-discovery", "node-standby"];

const hasNoLink = ({ fault }: Site): boolean => fault === "down" || fault === "no-carrier";
const hears = (site: Site): boolean => !hasNoLink(site) && site.fault !== "silent" && !site.is_untested;

/** Whether a gateway of a route answers. Returns undefined if the interface has no such route. */
function reachesGateway({ routes = [], vias = {}, gateways = [], mute = [] }: Site, route = ""): boolean | undefined {
  return routes.includes(route) ? (vias[route] ?? gateways).some((gateway) => !mute.includes(gateway)) : undefined;
}

const reachesDefaultGateway = (site: Site): boolean | undefined =>
  reachesGateway(
    site,
    site.routes?.find((destination) => destination.endsWith("/0")),
  );

/** Whether the route's gateways answer on none of the nodes that have it. Such a route is not reported as missing. */
function isDeadRoute(route: string, sites: readonly Site[]): boolean {
  const answers = sites.map((site) => reachesGateway(site, route));
  return answers.includes(false) && !answers.includes(true);
}

/**
 * Whether the node's fault proves that remote clients cannot reach it. A silent link or gateway proves that only if
 * another node gets answers.
 */
function isCutOffAt({ cib, evidence }: ClusterInspection, site: Site, sites: readonly Site[]): boolean {
  if (site.fault === "silent") return sites.some(hears);
  if (site.fault === "no-gateway")
    return reachesDefaultGateway(site) === false && sites.filter(hears).some(reachesDefaultGateway);
  if (site.fault !== "no-default-route") return hasNoLink(site);
  // A default route that the node has never had is no outage. The health check then grades the node as doubted.
  const checks = [...cib.primitives.values()].filter(isHealthCheck);
  return !checks.some(({ id }) => standingOf(evidence.placement, id, site.node).isDoubted);
}

/** Returns the text of a fault, and the subcommand of `ip` that shows it. */
function describeFault(fault: NetworkFault, { interface: nic, mute = [], lost = [] }: Site): [string, string] {
  const texts: Record<NetworkFault, [string, string]> = {
    down: [`the interface ${nic} is down or missing`, "link"],
    "no-carrier": [`${nic} has no carrier`, "link"],
    silent: [`no gateway or neighbour answers on ${nic}`, "neighbour"],
    "no-gateway": [`the gateway ${mute.join(" or ")} does not answer on ${nic}`, "neighbour"],
    "no-default-route": [`${nic} lacks the default route that other nodes have`, "route"],
    "no-route": [`the route to ${joinWithAnd(lost)} is missing`, "route"],
    "no-address": [`${nic} has no address of its own`, "address"],
  };
  return texts[fault];
}

/** A finding with the code "network-outage" makes its subject count as failed. */
export function diagnoseNetwork(inspection: ClusterInspection, view: NetworkView): Diagnostic[] {
  const { addresses, surveys } = view;
  return [
    ...[...surveys].flatMap(([node, survey]): Diagnostic[] =>
      "error" in survey
        ? [
            {
              code: "network-fault",
              subject: node,
              text: `the network of ${node} could not be tested: ${survey.error}`,
            },
          ]
        : [],
    ),
    ...addresses.flatMap((address) => {
      const sites = [...surveys].flatMap(([node, survey]) =>
        "error" in survey ? [] : { ...survey.report[address.ip], node, isHolding: survey.held.includes(address.ip) },
      );
      return [
        ...sites.flatMap((site) => diagnoseSite(inspection, address, site, sites)),
        ...diagnoseHolders(inspection, address, sites),
        ...diagnoseClaimants(address, surveys),
      ];
    }),
  ];
}

function diagnoseSite(
  inspection: ClusterInspection,
  { id, ip }: SurveyedAddress,
  site: Site,
  sites: readonly Site[],
): Diagnostic[] {
  const { status, evidence } = inspection;
  const { node, fault } = site;
  if (fault === undefined || (fault === "no-route" && site.lost?.every((route) => isDeadRoute(route, sites))))
    return [];
  const isActive = stableNodesOf(status, id).includes(node);
  const causes = isActive ? [] : diagnoseOtherNodes(evidence, id).find((one) => one.node === node)?.why;
  if (causes?.some(({ code }) => exclusions.includes(code))) return [];
  const isCutOff = isCutOffAt(inspection, site, sites);
  const [text, object] = describeFault(fault, site);
  const verb = !isCutOff ? "may not" : isActive ? "cannot" : "could not";
  return [
    {
      code: isActive && isCutOff ? "network-outage" : "network-fault",
      subject: id,
      nodes: [node],
      details: [fault],
      text: `on ${node}, ${text}, so clients ${verb} reach ${ip} there`,
      remedy: commandRemedy(`ip ${ip.includes(":") ? "-6 " : ""}${object}`, `on ${node}`),
    },
  ];
}

function diagnoseHolders(
  inspection: ClusterInspection,
  address: SurveyedAddress,
  sites: readonly Site[],
): Diagnostic[] {
  const { id, ip } = address;
  const activeNodes = stableNodesOf(inspection.status, id);
  const active = sites.find(({ node }) => activeNodes.includes(node));
  const holders = [
    ...sites.filter(({ isHolding }) => isHolding).map(({ node }) => node),
    ...findUnsurveyedHolders(inspection, address, sites),
  ];
  if (active && !active.isHolding) {
    const text = `${active.node} does not have ${ip}, although Pacemaker has started ${id} there`;
    const remedy = commandRemedy(`pcs resource restart ${id}`, "");
    return [{ code: "network-outage", subject: id, nodes: [active.node], text, remedy }];
  }
  if (holders.length < 2) return [];
  const linked = holders.filter((node) => !sites.some((site) => site.node === node && hasNoLink(site)));
  const finding = {
    code: linked.length > 1 ? "network-outage" : "network-fault",
    subject: id,
    nodes: holders,
    text: `${ip} is on ${joinWithAnd(holders)} at once`,
  } as const;
  // The Pacemaker of the other side would add the address again.
  if (inspection.view?.disagreements.some(({ kind, subject }) => kind === "split" && holders.includes(subject)))
    return [{ ...finding, text: `${finding.text}, because the cluster is split` }];
  if (isUndecided(inspection)) return [finding];
  const strays = joinWithAnd(findStrayHolders(inspection.status, holders, activeNodes));
  const remedy = commandRemedy(quoteArgv(["ip", "address", "flush", "to", ip]), "");
  return [{ ...finding, text: `${finding.text}. Remove it on ${strays}`, remedy }];
}

/**
 * Returns the hosts that have the address although the survey has not reached them, as when Pacemaker is stopped there.
 * If one of them is outside the cluster, an active node that could not be asked at all is taken to have it too.
 */
function findUnsurveyedHolders(
  { status, view }: ClusterInspection,
  { id, ip }: SurveyedAddress,
  sites: readonly Site[],
): string[] {
  if (!view) return [];
  const holders = [...view.addressesByNode]
    .filter(([, held]) => held.some((one) => addressKey(one.ip) === ip && !isUnannounced(one.nic)))
    .map(([node]) => node);
  const hasOutsider = holders.some((node) => !isMember(status, node));
  const unasked = hasOutsider ? stableNodesOf(status, id).filter((node) => !view.addressesByNode.has(node)) : [];
  return [...holders, ...unasked].filter((node) => !sites.some((site) => site.node === node));
}

const isMember = ({ nodes }: ClusterStatus, node: string): boolean =>
  nodes.some(({ name, online, pending, unclean }) => name === node && online && !pending && !unclean);

/** Returns the holders that should give the address up. One always keeps it. */
function findStrayHolders(status: ClusterStatus, holders: readonly string[], active: readonly string[]): string[] {
  // While its start is under way, the node that takes over is not yet the active one.
  const members = holders.filter((node) => isMember(status, node));
  const keeper = members.find((node) => active.includes(node)) ?? members.at(-1) ?? holders.at(-1);
  return holders.filter((node) => node !== keeper);
}

function diagnoseClaimants({ id, ip }: SurveyedAddress, surveys: NetworkView["surveys"]): Diagnostic[] {
  return [...surveys].flatMap(([node, survey]): Diagnostic[] => {
    const macs = "error" in survey ? [] : (survey.claimants?.[ip] ?? []);
    if (macs.length === 0) return [];
    const text =
      `another machine has ${ip} too, so clients may not reach ${node}: ${joinWithAnd(macs)} answers for it on the ` +
      `network. Remove the address from that machine`;
    return [{ code: "network-outage", subject: id, nodes: [node], details: ["claimed"], text }];
  });
}

/** The way to the node is only to blame if Postfix has answered the node's own test. */
export function diagnoseFailedConnection(failed: FailedConnection): Diagnostic {
  const { addressId, address, port, node, reason } = failed;
  const advice = ["answered", "declined"].includes(failed.outcome)
    ? `Look at the firewall of ${node}, and at the routing to it`
    : `The test on ${failed.from} has not passed either`;
  return {
    code: "network-outage",
    subject: addressId,
    nodes: [node],
    details: [port],
    text: `this machine cannot connect to ${address}, port ${port} (${reason}). ${advice}`,
  };
}
