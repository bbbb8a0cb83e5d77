/** Warns about the set-up of a SystemdResource's Postfix on the nodes. An unreachable cluster is reported elsewhere. */
import { observeShared, type ClusterReader } from "../../cluster/cibReader";
import { stackAgentId } from "../../model/stackAgents";
import { defaultPostfixInstance } from "../../postfix/instance";
import type { MasterChanges } from "../../postfix/masterCf";
import { warnOfPostfixDifferences } from "../../remotePostfix/configDifferences";
import { warnOfExpiringCertificates } from "../../remotePostfix/delivery";
import { warnOfUnpausedPorts } from "../../remotePostfix/moveWarnings";
import type { ClusterSession } from "../../session/clusterSession";
import { postfixInstanceOfResource, type MailQueueState } from "./mailQueues";

type Service = MailQueueState & { readonly verifySync?: boolean | undefined };

/** If `verifySync` is set, warns about differences between the Postfix configurations of the nodes. */
export async function warnIfNodesDiffer(session: ClusterReader, service: Service): Promise<void> {
  if (service.verifySync !== true) return;
  const instance = postfixInstanceOfResource(service) ?? defaultPostfixInstance;
  const observation = await observeShared(session).catch(() => undefined);
  if (observation) await warnOfPostfixDifferences(session, observation.status, service.resourceId, instance);
}

async function warnOfCertificates(session: ClusterReader, service: Service): Promise<void> {
  const instance = postfixInstanceOfResource(service);
  if (instance === undefined || session.isShadow) return;
  const observation = await observeShared(session).catch(() => undefined);
  if (observation) await warnOfExpiringCertificates(session, observation.status, service.resourceId, instance);
}

/** The service depends on its configuration and on the task "noreset", so Pulumi has checked those before it. */
async function warnOfPorts(session: ClusterSession, service: Service): Promise<void> {
  const { program } = session;
  const instance = postfixInstanceOfResource(service);
  const task: { options?: { ports?: unknown } } | undefined = program.declaredAs(
    "primitive",
    stackAgentId(service.resourceId, "noreset"),
  );
  const ports = String(task?.options?.ports).split(",").map(Number);
  if (instance === undefined || session.isShadow || !ports.every(Number.isInteger)) return;
  const observation = await observeShared(session).catch(() => undefined);
  if (!observation) return;
  const configuration = program
    .checkedResources()
    .find(({ type, inputs }) => type.configuredPostfix?.(inputs) === instance);
  await warnOfUnpausedPorts(session, observation.status, {
    service: service.resourceId,
    instance,
    ports,
    addresses: program.allExclusiveValues().flatMap(([, values]) => values),
    master: (configuration?.inputs.master ?? {}) as MasterChanges,
  });
}

/** Warns about differences between the nodes, certificates that expire, and ports that `gracePeriod` does not cover. */
export async function warnOfPostfixSetup(session: ClusterSession, service: Service): Promise<void> {
  await Promise.all([
    warnIfNodesDiffer(session, service),
    warnOfCertificates(session, service),
    warnOfPorts(session, service),
  ]);
}
