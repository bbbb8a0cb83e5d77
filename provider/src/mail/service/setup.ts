/** Reports on the set-up of a SystemdResource's Postfix on the nodes. An unreachable cluster is reported elsewhere. */
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { refusedChange } from "../../common/errors";
import { indent } from "../../common/reporter";
import { quoteOutput } from "../../common/toolOutput";
import { defaultPostfixInstance } from "../model/instance";
import { adviseOnDifferences } from "../configuration/model/maintainedTables";
import { findSetupDifferences, listOmissions, type SetupDifference } from "../comparison/model/setupDifferences";
import { warnOfExpiringCertificates } from "../intake/delivery";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { readPlannedSetups, readPresentSetups, type PlannedSetups } from "../configuration/plannedPostfix";
import { postfixInstanceOfResource, type MailQueueState } from "./mailQueues";

type Service = MailQueueState & { readonly verifySync?: boolean | undefined };

/** Returns the differences, and warns of what cannot be compared. */
function compareNodes(
  session: ClusterSession,
  resource: string,
  planned: PlannedSetups | undefined,
  reference?: string,
): SetupDifference[] {
  if (!planned) {
    session.reporter.warn(
      resource,
      `the Postfix configuration of the nodes can be compared only in the update, because the declared settings are not known yet.`,
    );
    return [];
  }
  const { setups, unread, perNode } = planned;
  const reasons = [...unread].map(([node, reason]) => `${node}: ${reason}`);
  if (reasons.length > 0)
    session.reporter.warn(
      resource,
      `the Postfix configuration could not be compared on all nodes:\n${indent(reasons.join("\n"))}`,
    );
  const omissions = listOmissions(setups);
  if (omissions.length > 0)
    session.reporter.warn(
      resource,
      `these files of Postfix were not compared in full:\n${quoteOutput(session, omissions.join("\n"))}\nCheck whether Postfix is meant to use them, and compare them by hand.`,
    );
  return findSetupDifferences(setups, { reference, perNode });
}

const listDifferences = (session: ClusterSession, differences: readonly SetupDifference[]): string =>
  quoteOutput(session, differences.map(({ text }) => text).join("\n"));

/** Returns the instance whose nodes must agree, unless the service accepts differences. */
const comparedInstance = (session: ClusterSession, service: Service): string | undefined =>
  service.verifySync === false || session.isShadow ? undefined : postfixInstanceOfResource(service);

/** Whether the nodes of a new service differ, as far as the declarations that are known so far can tell. */
export async function nodesMayDiffer(session: ClusterSession, service: Service): Promise<boolean> {
  const instance = comparedInstance(session, service);
  const planned = instance === undefined ? undefined : await readPlannedSetups(session, instance);
  return planned !== undefined && findSetupDifferences(planned.setups, planned).length > 0;
}

/**
 * Compares the online nodes as they would be with the declared settings. A node that cannot be read causes only a warning.
 *
 * @param servingNode the node that serves today, if there is one. The others are compared with it.
 * @throws PacemakerError (conflict) if the nodes would treat mail differently, unless `verifySync` is false.
 */
export async function assertSamePostfix(
  session: ClusterSession,
  service: Service,
  servingNode?: string,
): Promise<void> {
  const instance = comparedInstance(session, service);
  if (instance === undefined) return;
  const all = compareNodes(session, service.resourceId, await readPlannedSetups(session, instance), servingNode);
  const differences = all.filter(({ nodes }) => servingNode === undefined || nodes.length > 0);
  if (differences.length === 0) return;
  const others = [...new Set(differences.flatMap(({ nodes }) => nodes))].sort();
  const finding =
    servingNode === undefined
      ? "the nodes would treat mail differently"
      : `${others.join(", ")} would treat mail differently from ${servingNode}, which serves now`;
  const usual =
    (differences.every(({ isOutside }) => isOutside)
      ? ""
      : `Declare these in the "postfix" input, which "pulumi-pacemaker adopt --postfix HOST" writes. `) +
    `To accept the differences, set "verifySync: false"`;
  throw refusedChange(
    `${service.resourceId}: ${finding}, even with the declared settings:\n${listDifferences(session, differences)}\n` +
      `${adviseOnDifferences(differences, usual)}.`,
  );
}

/** Warns about differences between the nodes if `verifySync` is true. An adopted Postfix gets the warning unless it is false. */
export async function warnIfNodesDiffer(session: ClusterSession, service: Service, isNew = false): Promise<void> {
  const { resourceId } = service;
  // A preview passes the state, and the program may have another value.
  const { verifySync } = (session.program.declaredAs("systemdResource", resourceId) as Service | undefined) ?? service;
  const instance = postfixInstanceOfResource(service);
  const isDefault = isNew && instance !== undefined && !session.pulumi.previewWasShown();
  if (!(verifySync ?? isDefault) || session.isShadow) return;
  const read = isNew ? readPlannedSetups : readPresentSetups;
  const differences = await read(session, instance ?? defaultPostfixInstance).then(
    (setups) => compareNodes(session, resourceId, setups),
    () => [],
  );
  if (differences.length > 0)
    session.reporter.warn(
      resourceId,
      `the Postfix configuration differs between the nodes, so a failover would change its behavior:\n${listDifferences(session, differences)}\n` +
        `${adviseOnDifferences(differences, `Make it identical by hand, declare it with the "postfix" input, or accept it with "verifySync: false"`)}.`,
    );
}

async function warnOfCertificates(session: ClusterReader, service: Service): Promise<void> {
  const instance = postfixInstanceOfResource(service);
  if (instance === undefined || session.isShadow) return;
  const observation = await observeShared(session).catch(() => undefined);
  if (observation) await warnOfExpiringCertificates(session, observation.status, service.resourceId, instance);
}

/** Warns about differences between the nodes, and certificates that expire. */
export async function warnOfPostfixSetup(session: ClusterSession, service: Service, isNew = false): Promise<void> {
  await Promise.all([warnIfNodesDiffer(session, service, isNew), warnOfCertificates(session, service)]);
}
