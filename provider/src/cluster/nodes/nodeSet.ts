import type { Connection } from "../../common/connection";
import { PacemakerError, type ErrorKind } from "../../common/errors";
import {
  parseStatus,
  findCrmMonError,
  type ClusterStatus,
} from "../../model/status";
import { XmlDepthError } from "../../model/xml";
import {
  AllFailedError,
  firstSuccessful,
  type ExecOptions,
  type Host,
} from "../../ssh";
import { refusal, refuseHidden } from "./refusal";
import { checkPacemakerVersion } from "./version";
import type { ClusterSession } from "../../session/clusterSession";

/** A cluster node that answers over ssh. */
export interface Member {
  readonly host: Host;
  /** Pacemaker's name for it. */
  readonly node: string;
}

/** How a host of the connection was reached, or why it was not. */
export type Reach =
  | { readonly address: string; readonly member: Member }
  | {
      readonly address: string;
      readonly error: PacemakerError;
      /** Where the login worked: its Pacemaker did not answer. */
      readonly host?: Host;
    };

export type OpenHost = (
  connection: Connection,
  address: string,
) => Promise<Host>;

/** The hosts of a connection, and which of them is used for commands. */
export class NodeSet {
  /** Equal for all connections to the same nodes. */
  readonly key: string;
  /** Hosts that were lost during a command. They are tried last for the rest of the run. */
  readonly setBack = new Set<string>();
  /** The cluster's node names, as the first host reported them. Every other host must belong to the same cluster. */
  nodeNames?: readonly string[];
  /** The node that runs commands, once a choice has been started. */
  chosen?: Promise<Chosen>;
  /** The node that was chosen last. */
  member?: Member;
  /** Whether a login to any host has succeeded. */
  isReached = false;

  constructor(
    readonly connection: Connection,
    readonly open: OpenHost,
    /** By address: the name of the node behind it. */
    readonly names = new Map<string, Promise<string>>(),
    /** By node and name: the real name of a systemd unit, if the unit exists. */
    readonly unitNames = new Map<string, Promise<string | undefined>>(),
  ) {
    this.key = clusterKey(connection);
  }

  /** Returns the same hosts behind another transport. The names that were looked up are shared. */
  withTransport(open: OpenHost): NodeSet {
    return new NodeSet(this.connection, open, this.names, this.unitNames);
  }
}

/** The member that does the work, and the status by which it was chosen. */
interface Chosen {
  readonly member: Member;
  readonly status: ClusterStatus;
}

const crmMon = "/usr/sbin/crm_mon";
const crmNode = "/usr/sbin/crm_node";

/** How long a host may keep us waiting before the next one is asked as well, in milliseconds. */
const longestHeadStart = 2500;

/** All hosts are asked within this time, however many there are, in milliseconds: a dead cluster is known in half a minute. */
const allAsked = 10_000;

/** How long a member that answered before may take to read, in milliseconds, before another one is asked as well. */
const patience = 4000;

/** Behind another jump host, the same private addresses are other nodes. */
function wayTo({ hosts, port = 22, proxy }: Connection): unknown[] {
  return [[...hosts].sort(), port, ...(proxy ? [wayTo(proxy)] : [])];
}

/**
 * Reaches every host of the connection at once, and learns its node's name. None of the promises is rejected: each host
 * has its own outcome, as soon as it is known.
 */
export function reachEach(session: ClusterSession): Promise<Reach>[] {
  return session.connection.hosts.map(async (address): Promise<Reach> => {
    let host: Host | undefined;
    try {
      host = await session.nodes.open(session.connection, address);
      return { address, member: await memberAt(session, address, host) };
    } catch (error) {
      return {
        address,
        error: asPacemakerError(error),
        ...(host ? { host } : {}),
      };
    }
  });
}

/**
 * The member with that node name, where the connection's hosts include it. Hosts that are down are not waited for.
 *
 * @param reached the hosts, where somebody has begun to reach them
 */
export async function memberOn(
  session: ClusterSession,
  node: string,
  reached = reachEach(session),
): Promise<Member | undefined> {
  return new Promise((resolve) => {
    const reaching = reached.map(async (one) => {
      const reach = await one;
      if ("member" in reach && reach.member.node === node)
        resolve(reach.member);
    });
    void Promise.all(reaching).then(() => resolve(undefined));
  });
}

/**
 * Runs work that only reads on the chosen member. On another one as well where that one keeps us waiting, and then the
 * first answer counts; on another one instead where it is lost or fell out of the partition.
 *
 * @param work is given the status as well where that was just read, to choose the member.
 */
export async function onMember<Result>(
  session: ClusterSession,
  work: (member: Member, seen?: ClusterStatus) => Promise<Result>,
  membersLeft = session.connection.hosts.length,
): Promise<Result> {
  const isNew = session.nodes.chosen === undefined;
  const { member, status } = await chosenMember(session);
  const reading = work(member, isNew ? status : undefined);
  const others = (): Promise<Result> => {
    loseMember(session, member);
    return onMember(session, work, membersLeft - 1);
  };
  if (membersLeft <= 1) return reading;
  if (await endsWithin(reading, patience))
    return reading.catch((error: unknown) => {
      if (isLost(error)) return others();
      throw error;
    });
  return Promise.any([reading, others()]).catch(
    ({ errors }: AggregateError) => {
      throw errors[0];
    },
  );
}

/** Whether it ends, in whatever way, within so many milliseconds. */
async function endsWithin(
  work: Promise<unknown>,
  milliseconds: number,
): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), milliseconds);
  });
  const ended = work.then(
    () => true,
    () => true,
  );
  try {
    return await Promise.race([ended, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Whether the host was lost or is no member just now, and not the work refused. */
export function isLost(error: unknown): boolean {
  return (
    error instanceof PacemakerError &&
    ["connect", "unknown-outcome", "quorum", "timeout"].includes(error.kind)
  );
}

/** The next time, another member is chosen where there is one. */
export function loseMember(session: ClusterSession, member: Member): void {
  session.nodes.setBack.add(member.host.address);
  // Somebody else may have lost it before, and another one is chosen already.
  if (session.nodes.member === member) delete session.nodes.chosen;
}

function chosenMember(session: ClusterSession): Promise<Chosen> {
  if (session.nodes.chosen) return session.nodes.chosen;
  const chosen = chooseMember(session);
  session.nodes.chosen = chosen;
  chosen.then(
    ({ member }) => (session.nodes.member = member),
    () => {
      if (session.nodes.chosen === chosen) delete session.nodes.chosen;
    },
  );
  return chosen;
}

/** The first host, in order of preference, that is a member of the quorate partition. A slow one is not waited for. */
async function chooseMember(session: ClusterSession): Promise<Chosen> {
  const { setBack } = session.nodes;
  const all = session.connection.hosts;
  const hosts = [
    ...all.filter((address) => !setBack.has(address)),
    ...all.filter((address) => setBack.has(address)),
  ];
  const headStart = Math.min(longestHeadStart, allAsked / hosts.length);
  try {
    return await firstSuccessful(
      hosts,
      headStart,
      (address) => probe(session, address),
      () => false,
    );
  } catch (error) {
    if (!(error instanceof AllFailedError)) throw error;
    const errors = new Map(
      hosts.map((address, index) => [
        address,
        asPacemakerError(error.errors[index]),
      ]),
    );
    throw noMember(all, errors);
  }
}

async function probe(
  session: ClusterSession,
  address: string,
): Promise<Chosen> {
  const host = await session.nodes.open(session.connection, address);
  session.nodes.isReached = true;
  const member = await memberAt(session, address, host);
  const status = await readStatus(member);
  refuseOtherCluster(session, member, status);
  return { member, status };
}

/** A host by mistake in the list must not have done to its cluster what is meant for ours. */
function refuseOtherCluster(
  session: ClusterSession,
  { host }: Member,
  { nodes }: ClusterStatus,
): void {
  const names = nodes.map((node) => node.name);
  const known = (session.nodes.nodeNames ??= names);
  if (!names.some((name) => known.includes(name)))
    throw new PacemakerError(
      "configuration",
      `${host.label} belongs to another cluster (${names.join(", ")}) than the other hosts (${known.join(", ")}). ` +
        `connection.hosts must name the nodes of one cluster.`,
      host.address,
    );
}

async function memberAt(
  session: ClusterSession,
  address: string,
  host: Host,
): Promise<Member> {
  let name = session.nodes.names.get(address);
  if (!name) {
    name = nodeName(host);
    session.nodes.names.set(address, name);
    name.catch(() => session.nodes.names.delete(address));
  }
  return { host, node: await name };
}

async function nodeName(host: Host): Promise<string> {
  const result = await host.exec([crmNode, "--name"], {
    rights: "cluster",
    reads: true,
  });
  const text = result.stdout.trim();
  if (result.code === 0 && text !== "") return text;
  throw await refusal({ host, node: host.address }, "crm_node --name", result);
}

/** The status as the member sees it, also where its partition has no quorum. */
export async function readView(member: Member): Promise<ClusterStatus> {
  const text = await read(member, [
    crmMon,
    "--output-as=xml",
    "--inactive",
  ]).catch(async (error: unknown) => {
    if (error instanceof PacemakerError && error.kind === "cluster") {
      await checkPacemakerVersion(member.host, "");
      // Pacemaker 3.0's crm_mon crashes on a configuration of which an ACL hides a part.
      await refuseHidden(member);
    }
    throw error;
  });
  await checkPacemakerVersion(member.host, text);
  return parseWhole(member, text);
}

/** @throws PacemakerError (quorum) where it is not in the quorate partition. */
export async function readStatus(member: Member): Promise<ClusterStatus> {
  const status = await readView(member);
  const self = status.nodes.find((node) => node.name === member.node);
  const why =
    status.dc === undefined
      ? "no designated controller is elected there"
      : !status.quorate
        ? `its partition has no quorum${status.quorumPolicy === "ignore" ? noQuorumIgnored : ""}`
        : !self
          ? "the cluster does not list it as a node"
          : !self.online || self.pending
            ? "it is still joining the cluster"
            : undefined;
  if (why !== undefined)
    throw new PacemakerError(
      "quorum",
      `${member.node} (${member.host.label}) is not in the quorate partition: ${why}. ` +
        `See "pcs status" and "pcs quorum status" there.`,
      member.host.address,
    );
  return status;
}

/** Runs a command that only reads. */
export async function read(
  member: Member,
  argv: readonly string[],
  options: ExecOptions = {},
): Promise<string> {
  const result = await member.host.exec(argv, {
    rights: "cluster",
    reads: true,
    ...options,
  });
  if (result.code === 0) return result.stdout;
  throw await refusal(member, argv.join(" "), result);
}

const noQuorumIgnored =
  ", and yet it goes on (no-quorum-policy=ignore): what is changed there is lost or undone once the others are back";

/** Where ACLs hide the configuration from the user, crm_mon shows a cluster without nodes or controller, and succeeds. */
async function parseWhole(
  member: Member,
  text: string,
): Promise<ClusterStatus> {
  const hasController = /<current_dc [^>]*present="true"/.test(text);
  if (!hasController) await refuseHidden(member);
  const why = findCrmMonError(text);
  if (why !== undefined)
    throw new PacemakerError(
      "quorum",
      `Pacemaker does not answer on ${member.node} (${member.host.label}): ${why}. See "pcs status" there.`,
      member.host.address,
    );
  return parse(member, "crm_mon", text, parseStatus);
}

export function parse<Result>(
  member: Member,
  tool: string,
  text: string,
  parser: (text: string) => Result,
): Result {
  try {
    return parser(text);
  } catch (error) {
    if (error instanceof XmlDepthError)
      throw new PacemakerError(
        "cluster",
        `what ${tool} printed on ${member.node} (${member.host.label}) is refused: ${error.message}. ` +
          `Simplify or remove that element.`,
        member.host.address,
      );
    throw new PacemakerError(
      "cluster",
      `what ${tool} printed on ${member.node} (${member.host.label}) cannot be read: ${(error as Error).message}. ` +
        `Does the login shell there print something of its own?`,
      member.host.address,
    );
  }
}

export function noMember(
  hosts: readonly string[],
  errors: ReadonlyMap<string, PacemakerError>,
): PacemakerError {
  const causes = hosts.map((address) => errors.get(address)!);
  if (causes.length === 1) return causes[0]!;
  const kinds = new Set(causes.map((cause) => cause.kind));
  // What a person must mend weighs more than a host that is down.
  const order: ErrorKind[] = ["trust", "auth", "configuration", "rights"];
  const kind =
    order.find((candidate) => kinds.has(candidate)) ??
    (kinds.has("quorum") ? "quorum" : causes[0]!.kind);
  return new PacemakerError(
    kind,
    `none of the cluster's ${hosts.length} hosts can be used:\n` +
      hosts
        .map((address) => `- ${address}: ${errors.get(address)!.message}`)
        .join("\n"),
  );
}

export function asPacemakerError(error: unknown): PacemakerError {
  if (error instanceof PacemakerError) return error;
  return new PacemakerError(
    "cluster",
    error instanceof Error ? error.message : String(error),
  );
}

/** Identifies a cluster by its hosts, without the credentials. */
export const clusterKey = (connection: Connection): string =>
  JSON.stringify(wayTo(connection));
