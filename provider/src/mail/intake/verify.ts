/** The tests of a mail service after a start and in a refresh: the `verify` input, and the intake test. */
import { checkFromOutside, recheckFromOutside, type MailService, type Verification } from "./outsideCheck";
import { checkIntake } from "./awaitIntake";
import { warnOfRefusingHops } from "./refusingHops";
import type { StartedResources } from "../../engine/waits/start";
import type { Cib } from "../../pacemaker/model/cib";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import type { Verify } from "../../engine/sdk/args";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { VerifiedInputs } from "../../resources/hooks";

/** The number of days for which a certificate must remain valid, unless `certificate.days` is set. */
const defaultCertificateDays = 7;

function toVerification({ certificate, ...others }: Verify): Verification {
  return { port: 25, ...others, ...(certificate && { certificate: { days: defaultCertificateDays, ...certificate } }) };
}

export async function verifyStarted(
  session: ClusterSession,
  inputs: VerifiedInputs,
  started: StartedResources | undefined,
): Promise<void> {
  if (!started) return;
  if (inputs.verify) {
    const service = serviceToVerify(started.cib, inputs, started.node);
    await checkFromOutside(session, started.status, service, toVerification(inputs.verify));
  }
  await Promise.all([
    checkIntake(session, started, inputs),
    warnOfRefusingHops(session, [inputs.resourceId, ...(inputs.members ?? [])], started),
  ]);
}

export async function verifyOnRefresh(
  session: ClusterSession,
  inputs: VerifiedInputs,
  { node, cib, status }: Omit<StartedResources, "node"> & { node?: string | undefined },
): Promise<boolean> {
  if (!inputs.verify || node === undefined) return true;
  const service = serviceToVerify(cib, inputs, node);
  return recheckFromOutside(session, status, service, toVerification(inputs.verify));
}

/**
 * Returns the service to check. Its addresses are those of the resource's group, in hot or cold standby, or the
 * resource's own address.
 */
function serviceToVerify(
  cib: Cib,
  { resourceId, group, members: declaredMembers }: VerifiedInputs,
  node: string,
): MailService {
  const members = cib.groups.get(group ?? resourceId)?.members ??
    declaredMembers ?? [resourceId, ...(findHotStandby(cib, resourceId)?.addresses ?? [])];
  const addresses = [...new Set(members)].flatMap((id) => {
    const primitive = cib.primitives.get(id);
    return primitive?.agent === "ocf:heartbeat:IPaddr2" ? (primitive.options.ip ?? []) : [];
  });
  return { resource: resourceId, node, addresses };
}
