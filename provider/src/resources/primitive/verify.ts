/** The `verify` input, which checks a mail service over SMTP from another node or from the machine that runs Pulumi. */
import { z } from "zod";
import {
  checkFromOutside,
  recheckFromOutside,
  type MailService,
  type Verification,
} from "../../mail/intake/outsideCheck";
import { checkIntake } from "../../mail/intake/awaitIntake";
import { warnOfRefusingHops } from "../../mail/intake/refusingHops";
import type { StartedResources } from "../../engine/waits/start";
import type { Cib } from "../../pacemaker/model/cib";
import { findHotStandby } from "../../pacemaker/model/hotStandby";
import { flag, port, text, wrong, numeric, oneOf } from "../../engine/lifecycle/schema";
import type { Verify } from "../../engine/sdk/args";
import type { ClusterSession } from "../../engine/session/clusterSession";

const singleLine = text(
  `a single-line string, such as "mail.example.org"`,
  (value) => value.trim() !== "" && !/\p{Cc}/u.test(value),
);

const hostName = text(`a host name, such as "mail.example.org"`, (value) =>
  /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$/.test(value),
);

const expectedDays = `a non-negative number of days, such as 14`;

const days = numeric(expectedDays, (value) => value >= 0);

const expectedViewpoint = `"passive" (another node) or "pulumi" (the machine that runs Pulumi)`;

/** The schema of the `verify` input: what a mail service must offer to a client on another machine. */
export const verifySchema = z.strictObject(
  {
    port: port.optional(),
    banner: singleLine.optional(),
    ehlo: z
      .array(singleLine, { error: (issue) => wrong(issue.input, `a list of extensions, such as ["SIZE"]`) })
      .optional(),
    starttls: flag.optional(),
    certificate: z.strictObject({ name: hostName, days: days.optional() }).optional(),
    from: z
      .array(oneOf(["passive", "pulumi"], expectedViewpoint), {
        error: (issue) => wrong(issue.input, `a list of ${expectedViewpoint}`),
      })
      .min(1, `is empty: it must contain ${expectedViewpoint}, or be left out`)
      .optional(),
  },
  {
    error: (issue) =>
      issue.code === "unrecognized_keys"
        ? undefined
        : wrong(issue.input, `an object such as { banner: "mail.example.org", starttls: true }, or {}`),
  },
);

/** The number of days for which a certificate must remain valid, unless `certificate.days` is set. */
const defaultCertificateDays = 7;

function toVerification({ certificate, ...others }: Verify): Verification {
  return { port: 25, ...others, ...(certificate && { certificate: { days: defaultCertificateDays, ...certificate } }) };
}

interface Inputs {
  readonly resourceId: string;
  readonly group?: string;
  /** Set for a group. A group in hot standby has no group element in the CIB from which to read its members. */
  readonly members?: readonly string[];
  readonly verify?: Verify;
}

/** Runs the `verify` checks and the intake test after the resource has started, and throws if they fail. */
export async function verifyStarted(
  session: ClusterSession,
  inputs: Inputs,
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

/**
 * Runs the `verify` checks for a refresh, and returns whether they pass. A resource that is not running counts as
 * passing.
 */
export async function verifyOnRefresh(
  session: ClusterSession,
  inputs: Inputs,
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
function serviceToVerify(cib: Cib, { resourceId, group, members: declaredMembers }: Inputs, node: string): MailService {
  const members = cib.groups.get(group ?? resourceId)?.members ??
    declaredMembers ?? [resourceId, ...(findHotStandby(cib, resourceId)?.addresses ?? [])];
  const addresses = [...new Set(members)].flatMap((id) => {
    const primitive = cib.primitives.get(id);
    return primitive?.agent === "ocf:heartbeat:IPaddr2" ? (primitive.options.ip ?? []) : [];
  });
  return { resource: resourceId, node, addresses };
}
