/** Warns about the set-up of a SystemdResource's Postfix on the nodes. An unreachable cluster is reported elsewhere. */
import { observeShared, type ClusterReader } from "../../cluster/cibReader";
import { defaultPostfixInstance } from "../../postfix/instance";
import { warnOfPostfixDifferences } from "../../remotePostfix/configDifferences";
import { warnOfExpiringCertificates } from "../../remotePostfix/delivery";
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

/** Warns about differences between the nodes, and certificates that expire. */
export async function warnOfPostfixSetup(session: ClusterReader, service: Service): Promise<void> {
  await Promise.all([warnIfNodesDiffer(session, service), warnOfCertificates(session, service)]);
}
