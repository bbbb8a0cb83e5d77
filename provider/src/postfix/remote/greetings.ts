/** Connects to the address of each running Postfix stack, from a node. */
import { withTimeoutFallback } from "../../common/deferred";
import { managedIpAddress, isInNetworkNamespace } from "../../model/addresses";
import type { Primitive } from "../../model/cib";
import { healthCheckOf } from "../../model/healthCheck";
import { isLinkLocal } from "../../model/network";
import { hasOperationInProgress } from "../../model/status";
import {
  greetingCommand,
  greetingTimeoutSeconds,
  type Greeting,
  type GreetingRequest,
} from "../greeting";
import { findPostfixStacks } from "../stacks";
import {
  asPacemakerError,
  memberOn,
  parse,
  type Member,
} from "../../cluster/nodes/nodeSet";
import type { ClusterInspection } from "../../diagnosis/inspectCluster";
import type { ClusterSession } from "../../session/clusterSession";

/** An address at which Pacemaker says that Postfix runs. */
export interface SmtpTarget extends Omit<GreetingRequest, "isLocal"> {
  /** The ids of the two resources. */
  readonly service: string;
  readonly addressId: string;
  /** The node that runs both. */
  readonly node: string;
}

export type SmtpProbe = Omit<SmtpTarget, "port" | "instance"> & {
  /** The node that connected. */
  readonly from: string;
} & Greeting;

const smtpPort = 25;

/** How long the node with the address may take to let us in before another node connects instead, in milliseconds. */
const loginPatience = 5000;

/** A stack that has failed or is moving is left out: Pacemaker already says what there is to say of it. */
export function smtpTargetsIn({
  cib,
  status,
}: ClusterInspection): SmtpTarget[] {
  const online = status.nodes.filter((one) => one.online);
  const settledOn = ({ id }: Primitive): readonly string[] => {
    const found = status.resources.get(id);
    return (found?.instances ?? (found ? [found] : []))
      .filter(
        (one) => one.active && !one.failed && !hasOperationInProgress(one),
      )
      .flatMap(({ nodes }) => nodes);
  };
  return findPostfixStacks(cib).flatMap(({ service, instance, addresses }) =>
    addresses.flatMap((address) => {
      const node = online.find(({ name }) =>
        [address, service].every((one) => settledOn(one).includes(name)),
      )?.name;
      if (node === undefined || isInNetworkNamespace(address)) return [];
      const port = healthCheckOf(cib, service.id)?.options.port;
      return {
        service: service.id,
        addressId: address.id,
        address: withZone(address),
        node,
        instance,
        port: Number(port ?? smtpPort),
      };
    }),
  );
}

/** A link-local address can be reached only through its interface. */
function withZone(address: Primitive): string {
  const ip = managedIpAddress(address)!;
  const nic = address.options.nic?.split(":")[0];
  return isLinkLocal(ip) && ip.includes(":") && nic ? `${ip}%${nic}` : ip;
}

/** Runs one command for each target, all at once. It throws nothing: a test that could not be made has the outcome "unknown". */
export function probeSmtp(
  session: ClusterSession,
  situation: ClusterInspection,
  targets: readonly SmtpTarget[],
): Promise<SmtpProbe[]> {
  const reach = (node: string): Promise<Member | undefined> =>
    session.nodes.member?.node === node
      ? Promise.resolve(session.nodes.member)
      : withTimeoutFallback(
          loginPatience,
          memberOn(session, node),
          () => undefined,
        );
  return Promise.all(
    targets.map(async ({ port, instance, ...target }): Promise<SmtpProbe> => {
      const { address, node } = target;
      const member = (await reach(node)) ?? (await reach(situation.from));
      const from = member?.node ?? situation.from;
      const request = { address, instance, port, isLocal: from === node };
      const greeting: Greeting = member
        ? await greetingFrom(member, request)
        : { outcome: "unknown", error: `${from} does not answer over ssh` };
      return { ...target, from, ...greeting };
    }),
  );
}

async function greetingFrom(
  member: Member,
  request: GreetingRequest,
): Promise<Greeting> {
  const { argv, stdin } = greetingCommand(request);
  try {
    const { code, stdout, stderr } = await member.host.exec(argv, {
      stdin,
      reads: true,
      timeoutSeconds: greetingTimeoutSeconds,
    });
    if (code === 0)
      return parse(
        member,
        "the test of the greeting",
        stdout,
        (text) => JSON.parse(text) as Greeting,
      );
    const error = stderr.trim().split("\n").at(-1) || `exit code ${code}`;
    return { outcome: "unknown", error };
  } catch (error) {
    return { outcome: "unknown", error: asPacemakerError(error).message };
  }
}
