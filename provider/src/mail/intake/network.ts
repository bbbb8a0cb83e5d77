/** Runs the survey of the network on the nodes, and connects to the floating addresses from this machine. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import {
  floatingAddressesOf,
  floatingAddressOf,
  isClusterManagedInterface,
  isUnannounced,
} from "../../pacemaker/model/addresses";
import type { Cib } from "../../pacemaker/model/cib";
import { addressKey, isLinkLocal } from "../../pacemaker/model/network";
import { surveyProgram, type Survey, type SurveyRequest } from "./model/network";
import { runLocalSmtpDialogue } from "./dialogue";
import type { ClusterView, SmtpProbe } from "./intake";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

export interface SurveyedAddress {
  readonly id: string;
  readonly ip: string;
  readonly nic: string;
}

export interface NetworkView {
  readonly addresses: readonly SurveyedAddress[];
  /** By node. A node that ssh does not reach, or whose Pacemaker does not answer, is missing. */
  readonly surveys: ReadonlyMap<string, Survey | { readonly error: string }>;
}

/** Returns the floating IPs to test: not cloned, not link-local, and not on a loopback, dummy or managed interface. */
function findAddresses({ primitives, groups }: Cib): SurveyedAddress[] {
  return [...primitives.values()].flatMap((primitive) => {
    const address = floatingAddressOf(primitive);
    const [nic = ""] = address?.nic?.split(":") ?? [];
    const isCloned = (primitive.parent ?? groups.get(primitive.group ?? "")?.parent) !== undefined;
    if (!address || isCloned || isLinkLocal(address.ip) || isUnannounced(nic)) return [];
    return nic && isClusterManagedInterface(primitives, nic)
      ? []
      : { id: primitive.id, ip: addressKey(address.ip), nic };
  });
}

/** Each node first describes itself. It then compares itself with the others, and asks their hosts too. */
export async function surveyNetwork(
  session: NodeClient,
  view: ClusterView,
  isRequested: (id: string) => boolean = () => true,
): Promise<NetworkView> {
  const { cib, status } = view;
  const addresses = findAddresses(cib).filter(({ id }) => isRequested(id));
  const routes = [...cib.primitives.values()].filter(({ agent }) => agent === "ocf:heartbeat:Route");
  const scope = {
    nics: Object.fromEntries(addresses.map(({ ip, nic }) => [ip, nic])),
    floating: floatingAddressesOf(cib).map(({ ip }) => addressKey(ip)),
    moving_routes: routes.flatMap(({ options }) => options.destination ?? []),
  };
  const survey = (nodes: string[], requestOf: (node: string) => SurveyRequest): Promise<NetworkView["surveys"]> =>
    queryNodes(session, nodes, async (clusterNode) => {
      const result = await runNodeProgram<Survey>(session, clusterNode, {
        name: "the survey of the network",
        source: surveyProgram(requestOf(clusterNode.node), clusterNode.host),
        timeoutSeconds: 60,
        shownFields: [],
      });
      return "output" in result ? result.output : result;
    });
  const described = await survey(addresses.length > 0 ? status.nodes.map(({ name }) => name) : [], () => ({ scope }));
  const surveys = await survey([...described.keys()], (node) => ({
    scope,
    peers: [...described].flatMap(([other, one]) => (other !== node && "report" in one ? [one.report] : [])),
    macs: [...described.values()].flatMap((one) => ("report" in one ? (one.macs ?? []) : [])),
  }));
  return { addresses, surveys };
}

export type FailedConnection = SmtpProbe & { readonly port: number; readonly reason: string };

/** Returns the probes whose address and port take no connection from this machine. */
export async function connectFromHere(session: NodeClient, probes: readonly SmtpProbe[]): Promise<FailedConnection[]> {
  const attempts = probes.map(async (probe) => {
    if (!("port" in probe) || isLinkLocal(probe.address)) return [];
    const { isConnected, error = "" } = await runLocalSmtpDialogue(
      probe.address,
      { port: probe.port },
      session.connection,
    );
    return isConnected ? [] : [{ ...probe, reason: error }];
  });
  return (await Promise.all(attempts)).flat();
}
