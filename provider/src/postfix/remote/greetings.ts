/** Tests the SMTP greeting at the address of each running Postfix stack, by connecting from a cluster node. */
import { withTimeoutFallback } from "../../common/deferred";
import { scaleLimit } from "../../common/timeoutFactor";
import { managedIpAddress, isInNetworkNamespace } from "../../model/addresses";
import type { Primitive } from "../../model/cib";
import { healthCheckOf } from "../../model/healthCheck";
import { isLinkLocal } from "../../model/network";
import { hasOperationInProgress } from "../../model/status";
import { greetingCommand, greetingTimeoutSeconds, type Greeting, type GreetingRequest } from "../greeting";
import { findPostfixStacks } from "../stacks";
import { asPacemakerError, findNodeByName, parseToolOutput, type ClusterNode } from "../../cluster/nodes/nodeSet";
import type { ClusterInspection } from "../../diagnosis/inspectCluster";
import type { ClusterSession } from "../../session/clusterSession";

/** An address at which Postfix is running, according to Pacemaker. */
export interface SmtpTarget extends Omit<GreetingRequest, "isLocal"> {
  /** The id of the Postfix resource. */
  readonly service: string;
  /** The id of the IP address resource. */
  readonly addressId: string;
  /** The node that runs both resources. */
  readonly node: string;
}

export type SmtpProbe = Omit<SmtpTarget, "port" | "instance"> & {
  /** The node from which the connection was made. */
  readonly from: string;
} & Greeting;

const smtpPort = 25;

/** How long the SSH login to the node with the address may take before the test runs from another node instead. */
const loginTimeoutMs = 5000;

/**
 * Returns the addresses to test. Stacks that have failed or are moving are left out, because the cluster status already
 * reports them.
 */
export function findSmtpTargets({ cib, status }: ClusterInspection): SmtpTarget[] {
  const online = status.nodes.filter((node) => node.online);
  const stableNodesOf = ({ id }: Primitive): readonly string[] => {
    const resource = status.resources.get(id);
    return (resource?.instances ?? (resource ? [resource] : []))
      .filter((instance) => instance.active && !instance.failed && !hasOperationInProgress(instance))
      .flatMap(({ nodes }) => nodes);
  };
  return findPostfixStacks(cib).flatMap(({ service, instance, addresses }) =>
    addresses.flatMap((address) => {
      const node = online.find(({ name }) =>
        [address, service].every((primitive) => stableNodesOf(primitive).includes(name)),
      )?.name;
      if (node === undefined || isInNetworkNamespace(address)) return [];
      const port = healthCheckOf(cib, service.id)?.options.port;
      return {
        service: service.id,
        addressId: address.id,
        address: ipWithZone(address),
        node,
        instance,
        port: Number(port ?? smtpPort),
      };
    }),
  );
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
 * Tests the greeting of all targets in parallel, with one command each. Never throws: a test that could not run has the
 * outcome "unknown".
 */
export function probeSmtp(
  session: ClusterSession,
  inspection: ClusterInspection,
  targets: readonly SmtpTarget[],
): Promise<SmtpProbe[]> {
  const connectTo = (node: string): Promise<ClusterNode | undefined> =>
    session.nodes.member?.node === node
      ? Promise.resolve(session.nodes.member)
      : withTimeoutFallback(
          scaleLimit(session.connection, loginTimeoutMs),
          findNodeByName(session, node),
          () => undefined,
        );
  return Promise.all(
    targets.map(async ({ port, instance, ...target }): Promise<SmtpProbe> => {
      const { address, node } = target;
      const member = (await connectTo(node)) ?? (await connectTo(inspection.from));
      const from = member?.node ?? inspection.from;
      const request = { address, instance, port, isLocal: from === node };
      const greeting: Greeting = member
        ? await readGreeting(member, request)
        : { outcome: "unknown", error: `${from} does not answer over ssh` };
      return { ...target, from, ...greeting };
    }),
  );
}

async function readGreeting(member: ClusterNode, request: GreetingRequest): Promise<Greeting> {
  const { argv, stdin } = greetingCommand(request, member.host);
  try {
    const { code, stdout, stderr } = await member.host.exec(argv, {
      stdin,
      reads: true,
      timeoutSeconds: greetingTimeoutSeconds,
    });
    if (code === 0)
      return parseToolOutput(member, "the SMTP greeting test", stdout, (text) => JSON.parse(text) as Greeting);
    const error = stderr.trim().split("\n").at(-1) || `exit code ${code}`;
    return { outcome: "unknown", error };
  } catch (error) {
    return { outcome: "unknown", error: asPacemakerError(error).message };
  }
}
