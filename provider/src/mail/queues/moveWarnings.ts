/** Warns of what clients would notice in a move of Postfix: no listener, another greeting, or a port that refuses them. */
import type { Cib } from "../../pacemaker/model/cib";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import type { TransitionDiff } from "../../pacemaker/model/simulation";
import { onlineNodesOf, type ClusterStatus } from "../../pacemaker/model/status";
import { smtpBannerOf, greetingParameters, findListeningProblems, findSmtpPorts } from "../model/listening";
import { postfixInstanceOfUnit } from "../model/instance";
import { editMasterCf, type MasterChanges } from "../configuration/model/syntax";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { asPacemakerError, findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { readPostfixSettings } from "../service/instance";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

/** A move of Postfix, or of its address, to another node. */
export interface PostfixMove {
  readonly service: string;
  readonly instance: string;
  /** The IP addresses at which the service accepts connections. */
  readonly addresses: readonly string[];
  readonly from: string;
  readonly to: string;
}

/**
 * Returns the moves of Postfix that a change causes. Moves that the cluster would make without the change are left out.
 */
export function findPostfixMoves(cib: Cib, { before, after }: TransitionDiff): PostfixMove[] {
  return [...cib.primitives.values()].flatMap(({ id, group }) => {
    const instance = postfixInstanceOfUnit(findSystemdUnitName(cib, id) ?? "");
    if (instance === undefined) return [];
    const members = cib.groups.get(group ?? "")?.members ?? findHotStandby(cib, id)?.addresses ?? [id];
    const addresses = members.flatMap((member) => {
      const primitive = cib.primitives.get(member);
      return primitive?.agent === "ocf:heartbeat:IPaddr2" ? (primitive.options.ip ?? []) : [];
    });
    const isMove = (scheduled: (typeof after)[number]): boolean =>
      members.includes(scheduled.resource) && scheduled.action === "move";
    const moveWithoutChange = before.find(isMove);
    const { source: from, target: to } = after.find(isMove) ?? {};
    if (from === undefined || to === undefined || from === to) return [];
    if (moveWithoutChange?.target === to) return [];
    return [{ service: id, instance, addresses, from, to }];
  });
}

/**
 * Compares the Postfix settings of the source and target node of each move that the change causes. Reports if Postfix
 * would not listen at its address on the target, or would send another SMTP banner. Never throws.
 */
export async function warnOfPostfixMoves(session: NodeClient, cib: Cib, transitionDiff: TransitionDiff): Promise<void> {
  await Promise.all(
    findPostfixMoves(cib, transitionDiff).map(async (move) => {
      try {
        await warnOfMove(session, move);
      } catch (error) {
        warnMoveUnchecked(session, move, asPacemakerError(error).message);
      }
    }),
  );
}

async function warnOfMove(session: NodeClient, move: PostfixMove): Promise<void> {
  const { service, instance, addresses, from, to } = move;
  const readSettings = async (node: string) => {
    const clusterNode = await findNodeByName(session, node);
    return clusterNode && readPostfixSettings(clusterNode, instance, greetingParameters);
  };
  const [sourceSettings, targetSettings] = await Promise.all([readSettings(from), readSettings(to)]);
  if (!targetSettings) return warnMoveUnchecked(session, move, "the node cannot be reached by ssh");
  const reasons = addresses.flatMap((ip) => findListeningProblems(targetSettings, ip).map(({ text }) => text));
  if (reasons.length > 0)
    session.reporter.warn(
      service,
      `moves to ${to} with this change, and would not accept connections there: ${reasons.join("; ")}. Fix the configuration on that node first, or declare it ` +
        `with the "postfix" input.`,
    );
  const [sourceBanner, targetBanner] = [sourceSettings && smtpBannerOf(sourceSettings), smtpBannerOf(targetSettings)];
  if (sourceBanner !== undefined && sourceBanner !== targetBanner)
    session.reporter.preview(
      service,
      `the SMTP banner is "${targetBanner}" on ${to}, but "${sourceBanner}" on ${from}.`,
    );
}

function warnMoveUnchecked(session: NodeClient, { service, from, to }: PostfixMove, reason: string): void {
  session.reporter.warn(
    service,
    `moves to ${to} with this change; could not check whether Postfix would respond there as it does on ${from}: ${reason}`,
  );
}

/** What the program declares for a Postfix with `gracePeriod`. */
export interface PausedPostfix extends Pick<PostfixMove, "service" | "instance" | "addresses"> {
  readonly ports: readonly number[];
  readonly master: MasterChanges;
}

/** Warns of the SMTP ports that are not paused. For a node that cannot read its master.cf, only the program counts. */
export async function warnOfUnpausedPorts(
  session: NodeClient,
  status: ClusterStatus,
  { service, instance, addresses, ports, master }: PausedPostfix,
): Promise<void> {
  const byNode = await queryNodes(session, onlineNodesOf(status), async (clusterNode) => {
    const settings = await readPostfixSettings(clusterNode, instance, ["inet_interfaces"]).catch(() => undefined);
    return findSmtpPorts(editMasterCf(settings?.services.join("\n") ?? "", master), addresses);
  });
  const missing = [...new Set([...byNode.values()].flat())]
    .filter((port) => !ports.includes(port))
    .sort((a, b) => a - b);
  if (missing.length === 0) return;
  session.reporter.warn(
    service,
    `gracePeriod does not cover the SMTP ${missing.length > 1 ? "ports" : "port"} ${missing.join(", ")} of master.cf, so a planned move breaks sessions ` +
      `and can refuse clients there. Set listeningPorts to [${[...ports, ...missing].join(", ")}].`,
  );
}
