/** Runs the intake test on the nodes of each Postfix stack. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { withTimeoutFallback } from "../../common/promises";
import { scaleLimit } from "../../common/timeoutFactor";
import { managedIpAddress, isInNetworkNamespace } from "../../pacemaker/model/addresses";
import type { Cib, Primitive } from "../../pacemaker/model/cib";
import { healthCheckOf, listeningPortsIn } from "../../pacemaker/model/healthCheck";
import { isLinkLocal } from "../../pacemaker/model/network";
import { hasOperationInProgress, type ClusterStatus } from "../../pacemaker/model/status";
import { intakeProgram, type Intake, type IntakeRequest } from "./model/intake";
import { mountDirectoryOf } from "../../pacemaker/model/mounts";
import { findPostfixStacks, type PostfixStack } from "../model/stacks";
import { tryCallNode } from "../../pacemaker/nodes/runProgram";

/** An address of a Postfix stack, and a node to test for it. */
export interface SmtpTarget extends Pick<IntakeRequest, "address" | "instance" | "port" | "ports"> {
  /** The id of the Postfix resource. */
  readonly service: string;
  /** The id of the IP address resource. */
  readonly addressId: string;
  readonly node: string;
  /** Set if `node` is outside the inspected side of the cluster. It is then tested from that side, like a client. */
  readonly isOutside?: true | undefined;
}

export type SmtpProbe = Omit<SmtpTarget, "port" | "ports" | "instance"> & {
  /** The node on which the test ran. */
  readonly from: string;
} & Intake;

export interface ClusterView {
  readonly cib: Cib;
  readonly status: ClusterStatus;
}

const smtpPort = 25;

/** How long the SSH login to a node may take before the test goes on without that node. */
const loginTimeoutMs = 5000;

/** Returns the online nodes on which a primitive is active, has not failed, and is neither starting nor stopping. */
export function stableNodesOf({ resources, nodes }: ClusterStatus, id: string): string[] {
  const resource = resources.get(id);
  return (resource?.instances ?? (resource ? [resource] : []))
    .filter((instance) => instance.active && !instance.failed && !hasOperationInProgress(instance))
    .flatMap((instance) => instance.nodes)
    .filter((node) => nodes.some(({ name, online }) => name === node && online));
}

/**
 * Returns each address with the node that runs it together with Postfix. Stacks that have failed or are moving are left
 * out, because the cluster status already reports them.
 */
export function findSmtpTargets({ cib, status }: ClusterView): SmtpTarget[] {
  return findPostfixStacks(cib).flatMap((stack) =>
    stack.addresses.flatMap((address) => {
      const { service } = stack;
      const node = stableNodesOf(status, address.id).find((name) => stableNodesOf(status, service.id).includes(name));
      return node === undefined || isInNetworkNamespace(address) ? [] : smtpTargetOf(cib, stack, address, node);
    }),
  );
}

export function smtpTargetOf(
  cib: Cib,
  { service, instance }: PostfixStack,
  address: Primitive,
  node: string,
): SmtpTarget {
  const port = Number(healthCheckOf(cib, service.id)?.options.port ?? smtpPort);
  return { service: service.id, addressId: address.id, address: ipWithZone(address), node, instance, port };
}

/**
 * Returns the targets of `findSmtpTargets` with the ports that must be open, for each stack that has a health check.
 * `pulumi up` does not use this, because it may declare a port before Postfix listens on it.
 */
export function findSmtpTargetsWithPorts(view: ClusterView): SmtpTarget[] {
  return findSmtpTargets(view).map((target) => {
    const check = healthCheckOf(view.cib, target.service);
    return check ? { ...target, ports: listeningPortsIn(check.meta) ?? [target.port] } : target;
  });
}

/**
 * Returns the resource's IP address. A link-local IPv6 address gets its interface as a zone, because it is unreachable
 * without one.
 */
function ipWithZone(address: Primitive): string {
  const ip = managedIpAddress(address)!;
  const nic = address.options.nic?.split(":")[0];
  return isLinkLocal(ip) && ip.includes(":") && nic ? `${ip}%${nic}` : ip;
}

/**
 * Tests all targets in parallel. Never throws: a test that could not run has the outcome "unknown".
 *
 * @param view Its `from` is the node that holds the dialogue with a target whose own node does not answer over ssh.
 */
export function probeSmtp(
  session: NodeClient,
  view: ClusterView & { readonly from?: string },
  targets: readonly SmtpTarget[],
): Promise<SmtpProbe[]> {
  const connectTo = async (node: string | undefined): Promise<ClusterNode | undefined> => {
    if (node === undefined) return undefined;
    if (session.nodes.clusterNode?.node === node) return session.nodes.clusterNode;
    const limitMs = scaleLimit(session.connection, loginTimeoutMs);
    return withTimeoutFallback(limitMs, findNodeByName(session, node), () => undefined);
  };
  return Promise.all(
    targets.map(async ({ port, ports, instance, ...target }): Promise<SmtpProbe> => {
      const { address, node, service } = target;
      const clusterNode = (await connectTo(target.isOutside ? undefined : node)) ?? (await connectTo(view.from));
      const from = clusterNode?.node ?? view.from ?? node;
      const ownRole = stableNodesOf(view.status, service).includes(node) ? "running" : "stopped";
      const role = from === node ? ownRole : "remote";
      const request = {
        address,
        instance,
        port,
        ...(ports && { ports }),
        role,
        mounts: mountsOf(view.cib, service),
      } as const;
      const result = clusterNode
        ? await tryCallNode(session, clusterNode, intakeProgram, request)
        : { error: `${from} does not answer over ssh` };
      return { ...target, from, ...("output" in result ? result.output : { outcome: "unknown", ...result }) };
    }),
  );
}

/** Tests the other nodes that are online, and neither in standby nor unclean, once for each service among the targets. */
export function probeStandbys(
  session: NodeClient,
  { cib, status }: ClusterView,
  targets: readonly SmtpTarget[],
): Promise<SmtpProbe[]> {
  const standbys = targets
    .filter((target) => target === targets.find(({ service }) => service === target.service))
    .flatMap((target) =>
      status.nodes
        .filter(({ name, online, standby, unclean }) => online && !standby && !unclean && name !== target.node)
        .map(({ name: node }) => ({ ...target, node, ...(target.isOutside && { isOutside: undefined }) })),
    );
  return probeSmtp(session, { cib, status }, standbys);
}

function mountsOf(cib: Cib, service: string): string[] {
  const { members = [] } = cib.groups.get(cib.primitives.get(service)?.group ?? "") ?? {};
  return members.flatMap((id) => cib.primitives.get(id) ?? []).flatMap((member) => mountDirectoryOf(member) ?? []);
}
